package import Chain
package import Configuration
package import Coordination
package import Crypto
package import EthRPC
package import Health
package import Logging
import Node
package import NodeAPI
package import Primitives
package import RPCServer
import Storage
package import Validation
package import Waiting

/// What a feature adds to a running node. It is called once, when the node has started and before it serves JSON-RPC.
///
/// It returns an empty extension if the feature has nothing to do on this chain or this node.
package typealias NodeFeature = @Sendable (NodeContext) throws -> NodeExtension

/// A rollback to which a feature can still object.
package struct ProposedRollback: Sendable {
    /// The last block that is kept.
    package let height: Height
    /// Of this chain. A descendant keeps none.
    package let keepsTransactions: Bool
    /// The last block that a descendant would keep. Nil if descendants do not follow.
    package let keptHeight: @Sendable (LaunchedChain) async throws -> Height?
}

/// The JSON-RPC methods and background agents of one feature on one node.
package struct NodeExtension: Sendable {
    /// Nil if the feature has no methods.
    package var methods: (@Sendable (RPCContext) -> [RPCMethod])?
    /// Replaces the chain that JSON-RPC reads.
    package var chainAdapter: (@Sendable (any ChainReader) -> any ChainReader)?
    /// Replaces rows of the whole method table.
    package var methodAdapter: (@Sendable ([RPCMethod], RPCContext) -> [RPCMethod])?
    /// Each runs in a task of its own once JSON-RPC is served. It must return soon after that task is cancelled.
    package var agents: [@Sendable () async -> Void]
    /// Runs for `council_health` and `/metrics`, and must return within a few seconds. It never affects `/ready`.
    package var healthChecks: (@Sendable (RPCContext) async -> [HealthCheck])?
    /// What waits for blocks. It runs with the health checks, unless blocks come by the clock.
    package var blockWaits: (@Sendable (RPCContext) async throws -> [BlockWait])?
    /// Runs when this node is asked to roll the network back to a block. If that must not happen, it returns
    /// the rest of the sentence "a rollback to block 7 …". A recovery only logs that.
    package var rollbackObjection: (@Sendable (ProposedRollback) async -> String?)?
    /// The state that a load must not change. A feature that can object to a rollback needs this too. Nil while it has none.
    package var custody: (@Sendable () async throws -> Custody?)?
    /// The last block that a descendant would keep if this chain rolled back to the given one. For the feature that
    /// makes descendants follow.
    package var keptHeight: (@Sendable (LaunchedChain, Height) async throws -> Height)?
    /// The feature's processes, for the operations that this node coordinates.
    package var dependents: (@Sendable (BarrierPurpose) throws -> [Contact])?
    /// Answers a barrier for the feature's agent in this node.
    package var agentReport: (@Sendable (PositionRequest) async -> PositionReport)?

    package init(
        methods: (@Sendable (RPCContext) -> [RPCMethod])? = nil, agents: [@Sendable () async -> Void] = []
    ) {
        (self.methods, self.agents) = (methods, agents)
    }
}

/// What a feature may know of the node that it runs in, and do to it.
package struct NodeContext: Sendable {
    package let settings: NodeConfiguration
    package let chain: ChainSpec
    package let key: NodeKey
    package let log: Logger
    /// Nil if the node has no roster.
    package let network: (any LaunchedNetwork)?
    /// Nil unless the chain is a fork.
    package let origin: (any OriginConnection)?
    /// Nil if the node cannot be restarted within its process.
    package let runner: NodeRunner?
    let host: Host
    let stored: StoredChain

    /// How often the chain was rolled back since the node started.
    package var rollbackCount: Int { stored.rollbacks.count }

    /// Reads a storage slot after the latest block. It costs far less than a JSON-RPC request.
    package func storage(of contract: Address, _ slot: UInt256) throws -> UInt256 {
        try stored.storage(contract, slot, at: stored.headHeight)
    }

    /// The slots that a contract has or has had.
    package func slots(of contract: Address, countMax: Int) throws -> [UInt256] {
        try stored.slots(of: contract, at: stored.headHeight, countMax: countMax)
    }

    /// Zero unless the node has pruned the state of earlier blocks.
    package var oldestState: Height { stored.readers.history.oldest }

    /// Signals every new block, cheat code, rollback and proven fault.
    package var changes: ChangeSignal { host.board.events.heads }

    /// The same without empty blocks.
    package var stateChanges: ChangeSignal { host.board.events.stateChanges }

    package func position() async -> Position { await host.moment { $0.position }.answer }

    package func isMinedManually() async -> Bool { await host.moment { $0.clock.rhythm == .byHand }.answer }

    /// Rolls the chain back as `decision` says. The caller must have verified it.
    ///
    /// - Returns: Whether the node has entered that era or a later one in time.
    package func rollBack(by decision: Decision, within timeout: Duration) async -> Bool {
        await host.handle(.decided(decision))
        return await host.changes.wait(atMost: timeout) { await position().era >= decision.recovery.era }
    }

    /// - Parameter era: This node's era before the offset was read. After a rollback, the offset may be outdated.
    package func followRootClock(offset milliseconds: Int64, readIn era: Hash32) async {
        await host.followRootClock(offset: milliseconds, readIn: era)
    }

    /// Gives the node a sealed block that did not come from a peer. The node verifies it.
    package func offer(_ block: CertifiedBlock) async { await host.handle(.found(block)) }
}

extension [NodeExtension] {
    func custodies() async throws -> [Custody] {
        var found: [Custody] = []
        for custody in compactMap(\.custody) { if let custody = try await custody() { found.append(custody) } }
        return found
    }
}
