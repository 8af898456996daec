public import Chain
public import Primitives

// The blocks of an `EmptyRun` have no rows. They are derived from the sealed block before them.
extension StoreView {
    /// The sealed block from which block `height` is derived. Nil if that is a sealed block itself, or above the head.
    public func run(containing height: Height) throws(StorageError) -> ChainHead? {
        guard height <= headHeight, let first = try tables.blocks.height(through: height), first < height else {
            return nil
        }
        return try run(from: first).flatMap { height <= $0.height ? $0 : nil }
    }

    /// The sealed block that the chain ends with if `height` is its head. Nil inside a run, and above the head.
    public func head(endingAt height: Height) throws(StorageError) -> ChainHead? {
        var found = try head(at: height)
        if found == nil { found = try run(containing: height) }
        return found?.height == height ? found : nil
    }

    /// The overrides of the sealed block at `height`. None for any other height.
    public func overrides(at height: Height) throws(StorageError) -> [Override] {
        try head(at: height)?.extension.cheats.overrides ?? []
    }

    /// Nil unless the chain is a fork.
    func pin() throws(StorageError) -> Origin.Pin? {
        try row(at: 0).flatMap { try? BlockExtension(rlp: $0.extension) }?.pin
    }

    func height(ofDerivedBlock hash: Hash32) throws(StorageError) -> Height? {
        guard let first = try tables.blocks.height(ofHashNear: hash), let run = try run(from: first) else {
            return try pin().flatMap { $0.hash == hash ? $0.number : nil }
        }
        let distance = run.hash.word3 &- hash.word3
        return distance < run.extension.runLength ? run.height - distance : nil
    }

    private func run(from height: Height) throws(StorageError) -> ChainHead? {
        // The rows of a followed Ethereum chain hold something else than an extension.
        guard let row = try row(at: height), (try? BlockExtension(rlp: row.extension))?.runLength ?? 0 > 0 else {
            return nil
        }
        return try head(at: height)
    }
}
