public import Crypto
public import Primitives

// The four forms of a transaction of Klaytn: what each party signs, what the sender hands on, and the whole.
extension KlaytnTransaction {
    /// What the sender signs.
    public var signingHash: Hash32 { keccak256(signedBytes(naming: nil)) }
    /// What the fee payer signs.
    public var feePayerSigningHash: Hash32 { keccak256(signedBytes(naming: feePayer ?? .zero)) }
    /// Klaytn's senderTxHash, which the sender knows before anybody has agreed to pay.
    public var senderHash: Hash32 { keccak256(senderEnvelope) }

    /// What the sender hands to a fee payer.
    public var senderEnvelope: Bytes { envelope(withFeePayer: false) }
    /// All of it.
    public var envelope: Bytes { envelope(withFeePayer: type.hasFeePayer) }

    /// V of one of its signatures (EIP-155).
    public func v(of signature: AccountSignature) -> UInt64 { 35 + 2 * chainID + (signature.yParity ? 1 : 0) }

    func signedBytes(naming feePayer: Address?) -> Bytes {
        var (inner, outer) = (RLPEncoder(capacity: 128 + input.count), RLPEncoder(capacity: 160 + input.count))
        inner.list { list in
            list.append(UInt64(type.rawValue))
            encodeBody(into: &list)
        }
        outer.list { list in
            list.append(inner.bytes)
            if let feePayer { list.append(feePayer) }
            for number in [chainID, 0, 0] { list.append(number) }
        }
        return outer.bytes
    }

    private func envelope(withFeePayer: Bool) -> Bytes {
        var encoder = RLPEncoder(capacity: 256 + input.count)
        encoder.append(UInt64(type.rawValue))
        encoder.list { list in
            encodeBody(into: &list)
            list.append(list: written(signatures))
            guard withFeePayer else { return }
            list.append(feePayer)
            list.append(list: written(feePayerSignatures))
        }
        return encoder.bytes
    }

    private func written(_ signatures: [AccountSignature]) -> [WrittenSignature] {
        signatures.isEmpty ? [.blank] : signatures.map { WrittenSignature(v: v(of: $0), r: $0.r, s: $0.s) }
    }

    private func encodeBody(into list: inout RLPEncoder) {
        list.append(nonce)
        list.append(gasPrice)
        list.append(gasLimit)
        for field in type.fields {
            switch field {
            case .to: list.append(to)
            case .value: list.append(value)
            case .from: list.append(from)
            case .input: list.append(input)
            case .key: list.append(key.encoding)
            case .humanReadable: list.append(isHumanReadable)
            case .feeRatio: list.append(feeRatio)
            case .codeFormat: list.append(codeFormat)
            }
        }
    }

    // MARK: Reading

    /// Decodes `envelope` or `senderEnvelope`. The sender has signed it: nothing else tells the chain.
    ///
    /// - Throws: A case of `TransactionError`'s first group, or `.wrongChain` where its signatures are for several.
    public init(envelope: Bytes) throws(TransactionError) {
        guard let first = envelope.first else { throw .empty }
        guard let type = KlaytnType(rawValue: first) else { throw .unknownKind(first) }
        self.init(type, chainID: 0, nonce: 0, gasPrice: 0, gasLimit: 0, from: .zero)
        let written: (sender: [WrittenSignature], feePayer: [WrittenSignature])
        do { written = try decode(envelope[1...]) } catch { throw .encoding(error) }
        guard let lead = written.sender.first, lead != .blank else { throw .unsigned(.sender) }
        chainID = try lead.chainID
        signatures = try WrittenSignature.read(written.sender, for: chainID)
        feePayerSignatures = try WrittenSignature.read(written.feePayer, for: chainID)
    }

    private mutating func decode(
        _ payload: ArraySlice<UInt8>
    ) throws(RLPError) -> ([WrittenSignature], [WrittenSignature]) {
        var decoder = RLPDecoder(payload)
        var list = try decoder.list()
        try decoder.finish()
        (nonce, gasPrice, gasLimit) = (try list.uint64(), try list.uint256(), try list.uint64())
        for field in type.fields {
            switch field {
            case .to: to = try type.purpose == .smartContractDeploy ? list.optionalAddress() : list.address()
            case .value: value = try list.uint256()
            case .from: from = try list.address()
            case .input: input = try list.bytes()
            case .key: key = try KlaytnKey(encoding: list.bytes())
            case .humanReadable: isHumanReadable = try list.bool()
            case .feeRatio: feeRatio = try list.uint64()
            case .codeFormat: codeFormat = try list.uint64()
            }
        }
        let senders = try list.array(of: WrittenSignature.self, max: WrittenSignature.decodedMax)
        var payers: [WrittenSignature] = []
        if type.hasFeePayer, !list.isAtEnd {
            feePayer = try list.optionalAddress()
            payers = try list.array(of: WrittenSignature.self, max: WrittenSignature.decodedMax)
        }
        try list.finish()
        return (senders, payers)
    }
}

/// [V, R, S]: a signature with the chain that it is for.
public struct WrittenSignature: Equatable, Sendable {
    private let v: UInt64
    private let r, s: UInt256

    public init(v: UInt64, r: UInt256, s: UInt256) { (self.v, self.r, self.s) = (v, r, s) }

    /// What Klaytn's libraries write for a party that has not signed yet.
    fileprivate static let blank = WrittenSignature(v: 1, r: 0, s: 0)
    /// More than are valid, so that some too many are refused in words of their own.
    fileprivate static let decodedMax = 100

    fileprivate var chainID: UInt64 {
        get throws(TransactionError) {
            guard v >= 35 else { throw .chainlessV(v) }
            guard (v - 35) / 2 <= Transaction.chainIDMax else { throw .chainIDTooLarge((v - 35) / 2) }
            return (v - 35) / 2
        }
    }

    /// The signatures of one party, which may have none yet.
    ///
    /// - Throws: Where they are too many, or not all for this chain.
    public static func read(
        _ written: [WrittenSignature], for chainID: UInt64
    ) throws(TransactionError) -> [AccountSignature] {
        guard written != [.blank] else { return [] }
        guard written.count <= KlaytnKey.keysMax else { throw .tooManySignatures(written.count) }
        return try written.map { (one) throws(TransactionError) in
            let found = try one.chainID
            guard found == chainID else { throw .wrongChain(expected: chainID, found: found) }
            return AccountSignature(r: one.r, s: one.s, yParity: one.v & 1 == 0)
        }
    }
}

extension WrittenSignature: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(v)
            list.append(r)
            list.append(s)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        self.init(v: try list.uint64(), r: try list.uint256(), s: try list.uint256())
        try list.finish()
    }
}
