import Coordination
package import Primitives
package import Ranger

/// What all nodes of one chain have reported at one moment. `Surveyor` fills it on processes, and the simulator from its
/// machines. Only `Diagnosis` draws conclusions from it.
package struct Survey: Sendable {
    /// What is known about the process at the node's usual place.
    package enum Process: String, Sendable {
        case running, paused, stopped
        /// It has stopped, and its directory is gone.
        case lost
        /// No process id tells.
        case unknown
    }

    package struct Node: Sendable {
        package let name: String
        package let address: Address
        /// How it was set up. Votes may have changed that.
        package let isRanger: Bool
        package var process: Process
        package var status: WatchReport?
        /// Why it has not responded.
        package var failure: String?
        /// Whether it responds over its link to a peer. Only asked if it has not responded, and its process is unknown.
        package var respondsToPeer: Bool?
        /// The votes of the next height.
        package var records: [HeightRecord] = []
        /// The hashes of its blocks that `BranchSearch` has asked for.
        package var blocks: [Height: Hash32] = [:]

        package init(name: String, address: Address, isRanger: Bool, process: Process) {
            (self.name, self.address, self.isRanger, self.process) = (name, address, isRanger, process)
        }

        func hash(at height: Height) -> Hash32? {
            status?.headHeight == height ? status?.headHash : blocks[height]
        }
    }

    package var nodes: [Node]
    package var chainID: UInt64 = 0
    /// Nil if the caller does not know it.
    package var genesis: Hash32?
    /// The longest time between two blocks of a healthy chain.
    package var blockPeriod: Duration = .seconds(1)
    /// Unix time in seconds.
    package var now: UInt64 = 0
    /// The parent of a child chain decides on its recovery.
    package var hasParent: Bool = false
    /// Whether nodes may have been added since this list of nodes was written.
    package var isRosterCopy: Bool = false
    /// Makes a cluster reachable. Set only outside one.
    package var forwardCommand: String?

    package init(_ nodes: [Node]) { self.nodes = nodes }

    /// The network's genesis. After the chain was replaced, the roster is out of date, and that of most nodes counts.
    var presentGenesis: Hash32? {
        let all: [Hash32] = nodes.compactMap { $0.status?.genesisHash }
        if let genesis, all.contains(genesis) { return genesis }
        return all.distinct.max { one, other in all.count { $0 == one } < all.count { $0 == other } }
    }

    /// The nodes that have the network's genesis and are in the latest era. Only their blocks, halts and councils count.
    package var currentNodes: [Node] {
        let genesis: Hash32? = presentGenesis
        let own: [Node] = nodes.filter { $0.status != nil && $0.status?.genesisHash ?? genesis == genesis }
        let latest: Hash32? = own.compactMap(\.status?.position).max { $1.isInLaterEra(than: $0) }?.eraID
        return own.filter { $0.status?.eraID == latest }
    }
}
