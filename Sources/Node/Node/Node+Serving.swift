import Chain
package import Primitives
import Ranger

/// The last block below the fault at which a node has halted. The node serves no later block of that era.
package struct ServedLimit: Sendable, Hashable {
    private let era: Hash32
    private let lastGood: Height

    package init(era: Hash32, lastGood: Height) {
        self.era = era
        self.lastGood = lastGood
    }

    /// The latest block that clients get from a chain with this head in this era.
    ///
    /// A rollback changes the disk before the node, so the chain may be in a later era than the halt.
    package func servedHeight(head: Height, in era: Hash32) -> Height {
        era == self.era ? min(head, lastGood) : head
    }
}

// What a node serves follows from its halt and its era. Hosts and the simulator keep no such state of their own.
extension Node {
    /// Nil unless this node knows of a fork or an invalid sealed block in its chain.
    package var servedLimit: ServedLimit? {
        guard let stop = ranger.frozen else { return nil }
        return ServedLimit(era: eras.identity.genesis, lastGood: stop.lastGood(head: .max))
    }

    /// The latest block that clients get once all sealed blocks are on disk. After a fork, the node has later ones.
    package var servedHeight: Height {
        servedLimit?.servedHeight(head: tail.height, in: eras.identity.genesis) ?? tail.height
    }
}
