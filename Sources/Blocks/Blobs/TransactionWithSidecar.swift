public import Chain
public import Primitives

/// A blob transaction as clients send it: the type byte, then [transaction, blobs, commitments, proofs] (EIP-4844) or
/// [transaction, 1, blobs, commitments, cell proofs] (EIP-7594).
///
/// The commitments are those that the transaction names. The proofs are not checked until `sidecar.verify()`.
public struct TransactionWithSidecar: Sendable {
    public static let envelopeBytesMax: Int = Transaction.envelopeBytesMax + BlobSidecar.encodedBytesMax
    private static let listItemsMax: Int = BlobSidecar.blobsMax * BlobSidecar.Version.cellProofs.proofsPerBlob

    public let transaction: Transaction
    public let sidecar: BlobSidecar

    public init(_ transaction: Transaction, sidecar: BlobSidecar) throws(SidecarError) {
        try sidecar.checkHashes(transaction.blobVersionedHashes)
        (self.transaction, self.sidecar) = (transaction, sidecar)
    }

    /// Whether the bytes start like a blob transaction with a sidecar, even if they are cut off.
    public static func isNetworkForm(_ envelope: Bytes) -> Bool {
        guard envelope.count > 2, envelope[0] == Transaction.Kind.blob.rawValue, envelope[1] >= 0xc0 else {
            return false
        }
        let firstItem: Int = 2 + max(0, Int(envelope[1]) - 0xf7)
        return firstItem < envelope.count && envelope[firstItem] >= 0xc0
    }

    public init(envelope: Bytes) throws(SidecarError) {
        guard envelope.count <= Self.envelopeBytesMax else {
            throw .tooLarge(limit: Self.envelopeBytesMax, found: envelope.count)
        }
        guard Self.isNetworkForm(envelope) else {
            _ = try Self.transaction(envelope)
            throw .missing
        }
        let (payload, version): (Bytes, UInt64?)
        let (blobs, commitments, proofs): ([Bytes], [Bytes], [Bytes])
        do throws(RLPError) {
            var decoder = RLPDecoder(envelope, in: 1..<envelope.count)
            var list: RLPDecoder = try decoder.list()
            try decoder.finish()
            payload = try list.rawItem()
            version = try list.nextIsList ? nil : list.uint64()
            blobs = try list.array(of: Bytes.self, max: Self.listItemsMax)
            commitments = try list.array(of: Bytes.self, max: Self.listItemsMax)
            proofs = try list.array(of: Bytes.self, max: Self.listItemsMax)
            try list.finish()
        } catch {
            throw .encoding(error)
        }
        if let version, version != BlobSidecar.Version.cellProofs.rawValue { throw .unknownVersion(version) }
        try self.init(
            Self.transaction([envelope[0]] + payload),
            sidecar: BlobSidecar(
                version: version == nil ? .blobProofs : .cellProofs, blobs: blobs, commitments: commitments,
                proofs: proofs))
    }

    private static func transaction(_ envelope: Bytes) throws(SidecarError) -> Transaction {
        do { return try Transaction(envelope: envelope) } catch { throw .transaction(error) }
    }

    public var envelope: Bytes {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.appendRaw(transaction.envelope[1...])
            if sidecar.version != .blobProofs { list.append(UInt64(sidecar.version.rawValue)) }
            list.append(list: sidecar.blobs.map(\.data))
            list.append(list: sidecar.commitments)
            list.append(list: sidecar.proofs)
        }
        return [Transaction.Kind.blob.rawValue] + encoder.bytes
    }
}
