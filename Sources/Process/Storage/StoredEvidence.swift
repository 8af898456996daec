package import Chain
package import Primitives

/// What another node's database shows of the chain's end and of one validator's votes.
///
/// Unlike a `StoreReader`, it also sees the blocks whose state the node has not written yet.
package struct StoredEvidence {
    package let era: UInt64
    package let head: Height
    /// The validator's votes, from the head's block on.
    package let votes: [SignedVote]
    /// Whether the validator's signature is on the head, or anywhere in the archive.
    package let hasSignature: Bool
    private let view: StoreView

    /// - Parameter path: A file that its node may be writing.
    package init(path: String, genesis: ChainIdentity, validator: Address) throws(StorageError) {
        let database: Database = try .init(path: path, mode: .reader)
        try database.execute(Schema.readerPragmas)
        let tables: Tables = .init(database)
        view = StoreView(tables: tables, recent: [], flushedHeight: 0, headHeight: .max)
        // First, so that a rollback at this moment cannot pair its era with the discarded head.
        era = try view.eras(of: genesis).latest?.era ?? 0
        let number: Height = try tables.blocks.headHeight() ?? 0
        let last: ChainHead? = try view.head(at: number)
        let own: [SignedVote] = try view.archivedVotes().filter { $0.validator == validator }
        head = last?.height ?? 0
        votes = own.filter { $0.vote.height >= number }
        hasSignature = !own.isEmpty || last?.certificate?.signers.contains(validator) == true
    }

    /// The last blocks above `height`, highest first.
    package func lastBlocks(above height: Height, countMax: Int) throws(StorageError) -> [CertifiedBlock] {
        var blocks: [CertifiedBlock] = []
        var end: Height = head
        while end > height, blocks.count < countMax, let last = try view.head(endingAt: end),
            let certificate = last.certificate, let block = try view.block(at: last.header.number)
        {
            blocks.append(CertifiedBlock(block: block, certificate: certificate))
            end = block.number - 1
        }
        return blocks
    }
}
