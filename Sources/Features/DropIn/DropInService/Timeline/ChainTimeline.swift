import Chain
import ChainClient
package import Configuration
import EthRPC
package import JSON
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import StateFiles
import Synchronization
package import ToolProfiles
import Validation

/// What a reset and a load need from the fork feature.
package protocol ForkResetting: Sendable {
    /// Reads the options of `anvil_reset`. Nil if they ask for no fork.
    func settings(_ options: JSONValue, as tool: ToolProfile) throws(JSONMismatch) -> ForkSettings?

    /// The origin of the running chain, at its pinned block. Nil unless the chain is a fork.
    func currentOrigin() throws -> ForkSettings?

    /// Pins the wanted block. Nil if the chain can roll back, and is a fork of that block already.
    func nextOrigin(_ wanted: ForkSettings, canRollBack: Bool) async throws -> ForkSettings?
}

/// Snapshot, revert, reset and load. Each is a rollback or a cheat code if it can be, and otherwise replaces the genesis.
final class ChainTimeline: Sendable {
    /// Who asks for a revert.
    enum Caller: Sendable {
        /// It gets the ids and the mining mode of the tool that the network behaves like.
        case tool
        /// The same with the reusable ids.
        case ownClient
        /// A savepoint or the parent chain: reusable ids, and the snapshot's mining mode.
        case tree
    }

    let loading: StateLoading
    let session: DevelopmentSession = .init()
    let instance: ChainInstance
    /// Nil unless clients get anvil's consecutive ids.
    private let numbers: NumberedSnapshots?
    /// Nil if no load can replace the chain.
    private let earlier: EarlierChains?
    /// It starts at random, so that the ids of different nodes differ.
    private let serial: Atomic<UInt64> = .init(.random(in: 0..<1 << 16))

    var forks: (any ForkResetting)? { loading.forks }
    private var context: DevelopmentChain { loading.context }
    private var replacer: ChainReplacer { loading.replacer }
    private var node: NodeContext { replacer.node }
    private var children: ChildSnapshots { ChildSnapshots(of: node) }

    init(_ loading: StateLoading) {
        let node: NodeContext = loading.replacer.node
        (self.loading, instance) = (loading, ChainInstance(of: node))
        numbers =
            node.settings.emulation.profile.numbersSnapshots
            ? NumberedSnapshots(folder: node.network?.impersonationPath ?? node.settings.dataDirectory) : nil
        earlier = loading.lastingObstacle == nil ? loading.replacer.earlier : nil
    }

    /// - Parameter inDialect: False for Firetower's own clients, which always use the reusable ids.
    func snapshot(inDialect: Bool, by eras: any RollbackService) async throws(RPCError) -> UInt256 {
        // Another node may have confirmed a transaction in a block that this one is about to get.
        try await eras.prepareSnapshot()
        let moment: ChainMoment = try await context.takeSnapshot(serial: serial.add(1, ordering: .relaxed).newValue)
        await eras.holdState(at: moment.height)
        try await reportingErrors { try earlier?.addSnapshot(moment.id) }
        let id: UInt256 = try await children.take(after: moment.id)
        let shown: UInt256 = if inDialect, let numbers { try numbers.add(id) } else { ChainMoment.togglingMask(of: id) }
        if let block = try context.hash(at: moment.height) {
            session.addSnapshot(shown, height: moment.height, block: block)
        }
        return shown
    }

    /// Returns false if the snapshot is unknown or no longer valid. A revert that has failed can be tried again.
    func revert(to shown: UInt256, as caller: Caller, by eras: any RollbackService) async throws(RPCError) -> Bool {
        if caller != .tree { await context.miningCalls.waitForAll() }
        let numbers: NumberedSnapshots? = caller == .tool ? numbers : nil
        let id: UInt256? = if let numbers { try numbers.id(of: shown) } else { ChainMoment.togglingMask(of: shown) }
        guard let id, try await reportingErrors({ try await restore(id, as: caller, by: eras) }) else { return false }
        try numbers?.remove(from: shown)
        session.reverted(to: shown)
        return true
    }

    /// Throws if too few nodes of this chain or of a descendant can be reached.
    func canRevert(to shown: UInt256, by eras: any RollbackService) async throws(RPCError) -> Bool {
        let id: UInt256 = ChainMoment.togglingMask(of: shown)
        try await eras.prepareSnapshot()
        guard let moment = ChainMoment(id: ChildSnapshots.ownPart(of: id)), try await context.has(moment) else {
            return false
        }
        _ = try await children.checkedReverts(to: id)
        return true
    }

    /// - Parameter wanted: Nil for a chain that is no fork.
    func reset(forking wanted: ForkSettings?, by eras: any RollbackService) async throws(RPCError) {
        await context.miningCalls.waitForAll()
        try await reportingErrors {
            if try await !replaceGenesis(ifOtherThan: wanted) { try await rollBackToFirstBlock(by: eras) }
        }
        if context.isBeforeLondon { try context.cheatCodes.changedGasPrice?.set(nil) }
        try numbers?.remove(from: 0)
        session.reset()
        try instance.renew()
    }

    func load(_ dump: AnvilDump) async throws(RPCError) {
        await context.miningCalls.waitForAll()
        try await reportingErrors { try await loading.load(dump) }
    }

    private func restore(_ id: UInt256, as caller: Caller, by eras: any RollbackService) async throws -> Bool {
        let own: UInt256 = ChildSnapshots.ownPart(of: id)
        if let chain = try earlier?.chain(withSnapshot: own) {
            try await replacer.return(to: chain)
            let shown: UInt256 = ChainMoment.togglingMask(of: id)
            return try await replacer.call(
                caller == .tree ? RollbackAPI.treeRevert(shown, nil) : RollbackAPI.revert(shown))
        }
        guard let moment = ChainMoment(id: own) else { return false }
        let keepsMode: Bool = caller != .tree && context.cheatCodes.tool.revertKeepsMiningMode
        let isReverted: Bool = try await children.revert(to: id, with: context, by: eras) { prepare throws(RPCError) in
            try await context.revert(to: moment, keepingMiningMode: keepsMode, by: eras, after: prepare)
        }
        if isReverted { try earlier?.reverted(to: own) }
        return isReverted
    }

    private func rollBackToFirstBlock(by eras: any RollbackService) async throws {
        let followsRealTime: Bool = node.settings.clockOffset == 0 && node.chain.genesis.origin == nil
        _ = try await eras.rollBack { [context] () throws(RPCError) in
            var request: RollbackRequest = try context.request(keeping: context.firstHeight)
            let mode: ChainClock.Rhythm = try context.selectedMiningMode(at: context.chain.headHeight)
            if context.cheatCodes.overrides != nil, mode != context.cheatCodes.initialMining {
                request.restoring = [.miningMode(mode)]
            }
            if !followsRealTime { try context.restartClock(in: &request) }
            return request
        }
        try node.loadNotes.clear()
        try replacer.earlier.removeSnapshots()
    }

    /// Another origin, a pruned first block or a loaded state needs another genesis.
    ///
    /// - Returns: False if the genesis is the right one already.
    private func replaceGenesis(ifOtherThan wanted: ForkSettings?) async throws -> Bool {
        let genesis: Genesis = node.chain.genesis
        let canRollBack: Bool = node.oldestState <= genesis.height && genesis.start.stateFile == nil
        if let wanted {
            guard let next = try await forks?.nextOrigin(wanted, canRollBack: canRollBack) else { return false }
            try await replacer.replace(with: .genesis(fork: next))
            return true
        }
        let baseFee: UInt256? = try replacer.baseFeeAfterReset()
        if genesis.origin == nil, canRollBack, baseFee == nil || baseFee == genesis.baseFeePerGas { return false }
        try await replacer.replace(with: .genesis(baseFee: baseFee))
        return true
    }

    private func reportingErrors<Value>(_ work: () async throws -> Value) async throws(RPCError) -> Value {
        do { return try await work() } catch { throw error as? RPCError ?? .server(error.readableDescription) }
    }
}
