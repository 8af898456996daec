import Crypto
public import Primitives

extension Transaction {
    /// Decodes a whole envelope. Canonical input only, and nothing behind it.
    ///
    /// - Throws: A case of `TransactionError`'s first group.
    public init(envelope: Bytes) throws(TransactionError) {
        guard let first = envelope.first else { throw .empty }
        guard envelope.count <= Transaction.envelopeBytesMax else {
            throw .tooLarge(limit: Transaction.envelopeBytesMax, found: envelope.count)
        }
        if first >= 0xc0 {
            try self.init(legacy: envelope)
        } else if KlaytnType(rawValue: first) != nil {
            try self.init(klaytn: envelope)
        } else {
            guard first != 0, let kind = Kind(rawValue: first) else { throw .unknownKind(first) }
            try self.init(kind, typed: envelope)
        }
    }

    private init(legacy envelope: Bytes) throws(TransactionError) {
        var content = Content(kind: .legacy, chainID: nil, nonce: 0, maxFeePerGas: 0, to: nil)
        let tail = try content.decode(envelope, payloadAt: 0)
        let yParity = try content.readV(tail.parityOrV)
        let signature = AccountSignature(r: tail.r, s: tail.s, yParity: yParity)
        self.init(decoded: content, signature: signature, envelope: envelope)
    }

    private init(_ kind: Kind, typed envelope: Bytes) throws(TransactionError) {
        var content = Content(kind: kind, chainID: nil, nonce: 0, maxFeePerGas: 0, to: nil)
        if kind == .blob, Transaction.isNetworkForm(envelope) { throw .blobSidecar }
        let tail = try content.decode(envelope, payloadAt: 1)
        if let chainID = content.chainID, chainID > Transaction.chainIDMax { throw .chainIDTooLarge(chainID) }
        guard tail.parityOrV <= 1 else { throw .invalidParity(tail.parityOrV) }
        guard content.to != nil || kind.mayCreate else { throw .missingRecipient(kind) }
        let signature = AccountSignature(r: tail.r, s: tail.s, yParity: tail.parityOrV == 1)
        self.init(decoded: content, signature: signature, envelope: envelope)
    }

    /// Whether a blob transaction comes as [transaction, blobs, commitments, proofs] (EIP-4844).
    private static func isNetworkForm(_ envelope: Bytes) -> Bool {
        var decoder = RLPDecoder(envelope[1...])
        return (try? decoder.list().nextIsList) ?? false
    }
}

extension Transaction.Content {
    /// Takes the chain id out of the `v` of a legacy transaction, which is 27 or 28 by the parity, or
    /// 35 + 2 × chain id + parity (EIP-155).
    ///
    /// - Returns: The parity.
    public mutating func readV(_ v: UInt64) throws(TransactionError) -> Bool {
        switch v {
        case 27, 28:
            chainID = nil
            return v == 28
        case 35...:
            let number = (v - 35) / 2
            guard number <= Transaction.chainIDMax else { throw .chainIDTooLarge(number) }
            chainID = number
            return v & 1 == 0
        default: throw .invalidV(v)
        }
    }

    /// Reads the list of fields and signature that starts at `start` and fills the rest of `envelope`.
    fileprivate mutating func decode(
        _ envelope: Bytes, payloadAt start: Int
    ) throws(TransactionError) -> (parityOrV: UInt64, r: UInt256, s: UInt256) {
        do throws(RLPError) {
            var decoder = start == 0 ? RLPDecoder(envelope) : RLPDecoder(envelope[start...])
            var list = try decoder.list()
            try decoder.finish()
            if kind != .legacy { chainID = try list.uint64() }
            try decodeFields(from: &list)
            let tail = (try list.uint64(), try list.uint256(), try list.uint256())
            try list.finish()
            return tail
        } catch {
            throw .encoding(error)
        }
    }
}

/// Inside a block body: a legacy transaction is its list, a typed one the byte string of its envelope.
extension Transaction: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        if kind == .legacy { encoder.appendRaw(envelope) } else { encoder.append(envelope) }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        let isList = try decoder.nextIsList
        let envelope = try isList ? decoder.rawItem() : decoder.bytes(max: Transaction.envelopeBytesMax)
        if !isList, let first = envelope.first, first >= 0xc0 {
            throw .invalidValue(at: start, "a legacy transaction wrapped in a string")
        }
        do throws(TransactionError) {
            try self.init(envelope: envelope)
        } catch {
            guard case .encoding(let error) = error else { throw .invalidValue(at: start, error.revertText) }
            throw error
        }
    }
}
