internal import Chain
internal import Primitives

// Every flush leaves a checkpoint of the tries behind. Files that were converted are given theirs afterwards.
extension StateStore {
    /// Changes of accounts, and of words, that lie between two checkpoints which are added afterwards: about what
    /// waits in memory at most before a flush.
    static let checkpointChangesMax = 8_192

    /// Adds one checkpoint below the lowest, if that is not block 0 yet: some milliseconds of work. Killed in between,
    /// the store goes on where it was.
    func addCheckpoint() throws(StorageError) {
        guard lacksCheckpoints else { return }
        // Where the chain has gone back, what lies between is not known any more.
        guard let lowest = try tables.trieHistory.checkpoint(from: 0), lowest.height > 0,
            lowest.moment == lowest.height, recent.window.oldest == 0, try view(upTo: height).pin() == nil
        else {
            lacksCheckpoints = false
            return
        }
        let reach = lowest.height - min(lowest.height, Height(ChainStore.pendingBlocksMax))
        let affordable = try tables.history.height(below: lowest.height, changesMax: Self.checkpointChangesMax)
        let height = min(max(reach, affordable), lowest.height - 1)
        let undo = Undo(view: view(upTo: height), checkpoint: lowest, height: height)
        do {
            let tries = try database.reading { () throws(StorageError) in
                try undo.tries(changesMax: PastLedger.undoneChangesMax)
            }
            try database.transaction { () throws(StorageError) in
                let nodes = tries.nodes.map { (columns: $0.key.columns, node: $0.value) }
                    .sorted { $0.columns < $1.columns }
                for case (let columns, let node?) in nodes {
                    try tables.trieHistory.write(
                        node, at: columns, in: TrieHistoryTables.migratedSegment, below: lowest.height)
                }
                try tables.trieHistory.writeCheckpoint(at: height, root: tries.root)
            }
        } catch .corrupted, .tooMany {
            // No concern of new blocks. Whoever asks for the tries of those old ones is told.
            lacksCheckpoints = false
        }
    }
}
