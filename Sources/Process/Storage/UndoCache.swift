internal import Primitives

/// The latest results of `Undo`, shared by the readers of one store.
///
/// An entry is the difference between two tries, and its key is their two roots. So it is valid on any chain, and a
/// rollback has nothing to invalidate.
struct UndoCache: Sendable {
    private struct Roots: Hashable {
        let checkpoint: Hash32
        let state: Hash32
    }

    /// The limit of each of the two generations: the nodes of about 90,000 undone slots.
    static let generationBytesMax: Int = 32 << 20

    private let entries: Memo<Roots, Undo.Tries> = Memo(generationMax: generationBytesMax) { $0.byteCount }

    /// The tries with `root`, as a difference from those at `checkpoint`. If `undo` gives another root, the history is
    /// damaged or the header is wrong, and its result is returned without being kept.
    func tries(
        withRoot root: Hash32, from checkpoint: TrieHistoryTables.Checkpoint,
        undo: () throws(StorageError) -> Undo.Tries
    ) throws(StorageError) -> Undo.Tries {
        let key: Roots = Roots(checkpoint: checkpoint.root, state: root)
        if let known = entries[key] { return known }
        let tries: Undo.Tries = try undo()
        if tries.root == root { entries.keep(tries, for: key) }
        return tries
    }
}

extension Undo.Tries {
    fileprivate var byteCount: Int {
        nodes.values.reduce(RecentBlock.nodeOverheadBytes) { $0 + RecentBlock.nodeOverheadBytes + ($1?.count ?? 0) }
    }
}
