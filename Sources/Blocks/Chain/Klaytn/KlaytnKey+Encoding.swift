import Crypto
public import Primitives

extension KlaytnKey {
    /// The longest encoding that is read. The longest valid one, three multisigs of ten keys, has less than 1,400 bytes.
    public static let encodedBytesMax = 2_046

    /// The type, and behind it the RLP of the key.
    public var encoding: Bytes {
        var encoder = RLPEncoder()
        encoder.append(UInt64(typeNumber))
        switch self {
        case .unchanged: break
        case .legacy, .fail: encoder.list { _ in }
        case .publicKey(let key): encoder.append(key.compressed)
        case .multisig(let threshold, let keys):
            encoder.list { list in
                list.append(threshold)
                list.append(list: keys)
            }
        case .roles(let keys): encoder.append(list: keys.map(\.encoding))
        }
        return encoder.bytes
    }

    /// Canonical input only. Whether an account can have the key, `check` tells.
    public init(encoding: Bytes) throws(RLPError) {
        guard encoding.count <= Self.encodedBytesMax else {
            throw .invalidValue(at: 0, "an account key of \(encoding.count) bytes")
        }
        try self.init(encoding: encoding, isRole: false)
    }

    private init(encoding: Bytes, isRole: Bool) throws(RLPError) {
        var decoder = RLPDecoder(encoding)
        let type = try decoder.uint64()
        switch type {
        case 0: self = .unchanged
        case 1, 3:
            try decoder.list().finish()
            self = type == 1 ? .legacy : .fail
        case 2: self = .publicKey(try decoder.publicKey())
        case 4:
            var list = try decoder.list()
            self = .multisig(threshold: try list.uint64(), try list.array(of: Weighted.self, max: Self.encodedBytesMax))
            try list.finish()
        case 5:
            guard !isRole else { throw .invalidValue(at: 0, KlaytnKeyError.nestedRoles.revertText) }
            let roles = try decoder.array(of: Bytes.self, max: Self.encodedBytesMax)
            self = .roles(try roles.map { (role) throws(RLPError) in try KlaytnKey(encoding: role, isRole: true) })
        default: throw .invalidValue(at: 0, "an account key of type \(type)")
        }
        try decoder.finish()
    }
}

extension KlaytnKey.Weighted: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(weight)
            list.append(key.compressed)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        self.init(weight: try list.uint64(), key: try list.publicKey())
        try list.finish()
    }
}

extension RLPDecoder {
    fileprivate mutating func publicKey() throws(RLPError) -> AccountPublicKey {
        let start = position
        guard let key = AccountPublicKey(compressed: try bytes(exactly: AccountPublicKey.byteCount)) else {
            throw .invalidValue(at: start, "a public key that begins with neither 02 nor 03")
        }
        return key
    }
}
