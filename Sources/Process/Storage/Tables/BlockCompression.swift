internal import Chain
internal import Crypto
internal import Primitives

/// Stores the header, extension and certificate of a block as deltas. More than half of their bytes are constants,
/// addresses of validators, or hashes that follow from the rest of the row.
struct BlockCompression {
    /// What the rows of this chain are likely to repeat. It is stored in `meta` and never changes.
    let dictionary: Bytes

    /// Every row is encoded against the dictionary, so its size is a cost of each block.
    private static let dictionaryBytesMax = 8 << 10

    init(dictionary: Bytes) { self.dictionary = Bytes(dictionary.prefix(Self.dictionaryBytesMax)) }

    init(_ genesis: Genesis) {
        let encoding = genesis.block().encoding
        let members = genesis.council.members.flatMap { $0.publicKey.address.bytes + $0.rewardAddress.bytes }
        self.init(dictionary: encoding.header + genesis.council.hash.bytes + members + encoding.extension)
    }

    func compress(_ row: BlockTables.Row) -> BlockTables.Row {
        let encoder = DeltaEncoder(reference: reference(for: row))
        return BlockTables.Row(
            hash: row.hash, header: encoder.encode(row.header),
            extension: DeltaEncoder(reference: dictionary).encode(row.extension),
            certificate: row.certificate.map(encoder.encode))
    }

    /// Nil if the row is damaged.
    func decompress(_ stored: BlockTables.Row) -> BlockTables.Row? {
        guard let `extension` = Delta.decode(stored.extension, reference: dictionary) else { return nil }
        var row = BlockTables.Row(hash: stored.hash, header: [], extension: `extension`)
        let reference = reference(for: row)
        guard let header = Delta.decode(stored.header, reference: reference) else { return nil }
        row.header = header
        row.certificate = stored.certificate.flatMap { Delta.decode($0, reference: reference) }
        return (row.certificate == nil) == (stored.certificate == nil) ? row : nil
    }

    /// The header contains the hash of the extension, and the certificate that of the block.
    private func reference(for row: BlockTables.Row) -> Bytes {
        dictionary + keccak256(row.extension).bytes + row.hash.bytes
    }
}
