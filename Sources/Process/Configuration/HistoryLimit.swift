package import Primitives

/// The setting `pruneHistory`: the number of blocks before the head whose state a node keeps.
package enum HistoryLimit {
    /// Services read the state of a block shortly after it was the head.
    package static let range: ClosedRange<Height> = 16...(1 << 53)
    /// For `--prune-history` without a number, as geth keeps.
    package static let usual: Height = 128

    /// Why such a chain needs all its history. Nil if it does not.
    package static func obstacle(hasEconomy: Bool, isChild: Bool, hasShards: Bool = false) -> String? {
        if hasEconomy { return "with an economy, rangers re-execute old blocks to answer their challenges" }
        if isChild { return "relayers and exits read a child chain's state at old checkpoints" }
        return hasShards ? "shards read the root's state at old checkpoints" : nil
    }
}
