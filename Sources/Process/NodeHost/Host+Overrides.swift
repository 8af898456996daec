import Chain
import Coordination
import Crypto
import EVM
import EthRPC
import NIOCore
import Node
import Primitives
import RPCServer
import Ranger
import Storage
import Validation
import Waiting

/// Entries that this node has added to its log of cheat codes.
struct Submission: Sendable {
    let ids: [UInt64]
    let peers: [Address]
    /// The peers that have confirmed over their links.
    let confirmed: [Address]
    let eraID: Hash32
    /// This node's head at that time.
    let height: Height
}

// Pending overrides and drops between the node, its disk and its clients.
extension Host {
    /// After this long, a barrier finds out why a peer has not confirmed.
    private static let confirmationTime: Duration = .milliseconds(200)
    /// How long a call waits for the validators, and for the block on which they have voted.
    private static let decisionTimeout: Duration = .seconds(20)

    /// Makes the changes pending.
    func submit(_ changes: [Override.Change]) async -> Result<Submission, FaultRefusal> {
        if !changes.isEmpty, syncReport?.timeLeft ?? .zero > NetworkOperation.timeout {
            return .failure(
                FaultRefusal("this node is catching up with the chain: use another node, or `firetower wait`"))
        }
        if !changes.isEmpty, let reason = node.tokenObjection { return .failure(FaultRefusal(reason)) }
        if let reason = await objection(to: changes) { return .failure(FaultRefusal(reason)) }
        if let refusal = await waitForRollback() { return .failure(refusal) }
        if let reason = node.halted ?? node.standstill?.1.reason, !changes.isEmpty {
            return .failure(FaultRefusal("the chain has halted: \(reason)"))
        }
        guard changes.isEmpty || !gate.isClosed else { return .failure(FaultRefusal(WorkGate.refusal)) }
        // The ids order the cheat codes of different nodes by time, and an idle node knows only that of its last event.
        if !changes.isEmpty { readClock() }
        guard let overrides = node.numbered(changes) else {
            return .failure(FaultRefusal("too many cheat codes are waiting for a block: mine one first"))
        }
        let height: Height = node.tail.height
        handle(.overridden(overrides))
        // A request to mine returns only when its block is on disk.
        return await submission(of: overrides.map(\.id), at: height) {
            overrides.allSatisfy(\.isMining) ? nil : await BatchSync.perform(self.syncOverrides)
        }
    }

    /// Removes the transactions here, and tells the other nodes.
    func submit(dropping hashes: [Hash32]) async -> Result<(DropTicket, Submission), FaultRefusal> {
        if let reason = node.tokenObjection { return .failure(FaultRefusal(reason)) }
        if let refusal = await waitForRollback() { return .failure(refusal) }
        readClock()
        let drops: [TransactionDrop] = node.numbered(dropping: hashes)
        handle(.dropped(drops))
        let ticket: DropTicket = node.ticket(for: drops)
        return await submission(of: drops.prefix(1).map(\.id), at: node.tail.height, savedBy: syncOverrides)
            .map { (ticket, $0) }
    }

    /// Returns why a block may still include the transactions. Nil once none can.
    func waitUntilFinal(_ ticket: DropTicket) async -> String? {
        _ = await changes.wait(atMost: Self.decisionTimeout) { node.status(of: ticket) != .open }
        switch node.status(of: ticket) {
        case .final: return nil
        case .failed(let reason): return reason
        case .open: return "too few validators have confirmed the drop before voting on the next block"
        }
    }

    /// Returns why the confirmed changes have no effect, or may have none.
    ///
    /// - Parameter height: `Submission.height`.
    func waitUntilEffective(_ entries: [Override], pendingAt height: Height) async -> String? {
        _ = await changes.wait(atMost: Self.decisionTimeout) {
            node.status(of: entries, pendingAt: height) != .contested
        }
        let race: String = "a call to another node has added to the same balance or clock at the same time"
        switch node.status(of: entries, pendingAt: height) {
        case .effective: return nil
        case .overtaken: return "the value was not set, because \(race): set it again"
        case .contested: return "the value may not be set, because \(race), and no block has decided their order"
        }
    }

    private func waitForRollback() async -> FaultRefusal? {
        await changes.wait(atMost: NetworkOperation.timeout, until: { !node.isRollingBack || node.halted != nil })
            ? nil : FaultRefusal("this node is still rolling back: try again")
    }

    /// Waits briefly for the peers to confirm the entries that the node has just taken.
    ///
    /// - Parameter save: Returns why the entries are not on the medium.
    private func submission(
        of ids: [UInt64], at height: Height, savedBy save: @Sendable () async -> String?
    ) async -> Result<Submission, FaultRefusal> {
        let era: ChainIdentity = node.eras.identity
        let serial: UInt64 = node.overrideSerial
        let failure: String? = await save()
        let hasEnded: Bool = await waitForRunningPeers(atMost: Self.confirmationTime) {
            guard node.eras.identity == era else { return [] }
            return node.peers(expectedToConfirm: serial, at: uptime).filter { !cutLinks.contains($0) }
        }
        let confirmed: [Address] = hasEnded && node.eras.identity == era ? node.peers(confirming: serial) : []
        guard let failure else {
            return .success(
                Submission(
                    ids: ids, peers: peers.map(\.address), confirmed: confirmed, eraID: era.genesis, height: height))
        }
        return .failure(FaultRefusal("the cheat code is in effect, but this node could not save it: \(failure)"))
    }

    /// Returns once the clock has passed these ids, so that a node which lacks them gives a later cheat code a higher one.
    func waitForClock(toPass ids: [UInt64]) async {
        let lead: Duration = node.lead(ofOverrides: ids, at: wallClockMilliseconds)
        // Only the clocks order the two sides of a partition, and no event marks the passing of time.
        if lead > .zero { await pause(lead) }
    }

    /// A later call of the batch may have replaced the chain, which ends this host and its threads.
    @Sendable private nonisolated func syncOverrides() async -> String? {
        hasStopped ? nil : await overrideJournal?.sync()
    }

    /// Why these cheat codes would have no effect, or would stop the chain.
    private func objection(to changes: [Override.Change]) async -> String? {
        let natives: NativeContracts = board.chain.inForce(after: node.tail.extension).natives
        let system: [Override.Change] = changes.filter {
            $0.fields.address.map { natives[$0] != nil || Precompiles.contains($0, of: node.rules.fork) } == true
        }
        for case .storage(SystemAddress.rewards, let slot, _) in system
        where node.rules.economy != nil && slot <= SupplySlots.burnt {
            return "this slot counts the supply, which every block must match: use anvil_setBalance to create KLAY"
        }
        guard !system.isEmpty, let added = node.numbered(system) else { return nil }
        var request: BuildRequest = node.buildRequest
        (request.candidates, request.overrides) = ([], request.overrides.filter { !$0.isMining })
        return await withCheckedContinuation { [request] in
            ledger.withHead({ $0.objection(to: added, in: request) }, then: $0)
        }
    }

    /// Carries out `Action.keepOverrides`.
    func keep(_ overrides: [Override]) {
        board.add(overrides)
        overrideJournal?.append(records(of: overrides))
    }

    /// Carries out `Action.keepDrops`.
    func keep(_ drops: [TransactionDrop]) {
        overrideJournal?.append(drops.map(\.rlp))
        dropsUntilRewrite -= drops.count
        guard dropsUntilRewrite < 0 else { return }
        dropsUntilRewrite = TransactionDrop.rememberedMax
        onceStored { $0.rewriteOverrides() }
    }

    /// Carries out `Action.discardOverrides`.
    func discardOverrides(_ ids: Set<UInt64>) {
        board.remove(ids)
        onceStored { $0.rewriteOverrides() }
    }

    /// Carries out `Action.sendOnceSynced`. A node that cannot store a drop does not confirm it.
    func sendOnceSynced(_ message: Message, to number: PeerNumber) {
        Task {
            guard await syncOverrides() == nil, !hasStopped else { return }
            onceStored { $0.send(message.encoded, to: [number]) }
        }
    }

    /// Removes from the file what blocks have applied, or a rollback has discarded.
    func rewriteOverrides() {
        overrideJournal?.replace(with: records(of: node.pendingOverrides) + node.drops.map(\.rlp))
    }

    private func records(of overrides: [Override]) -> [Bytes] {
        overrides.map { OverrideJournal.Record(era: node.eras.identity.genesis, head: node.tail.height, entry: $0).rlp }
    }
}

extension HostedChain {
    /// Builds the next block with these overrides of system accounts, and without them.
    fileprivate func objection(to added: [Override], in request: BuildRequest) -> String? {
        var changed: BuildRequest = request
        changed.overrides += added
        do {
            for case .code(let address, let code) in added.map(\.change)
            where try ledger.account(address)?.codeHash ?? keccak256([]) != keccak256(code) {
                return "\(address) is a built-in contract, so calls would not run the new code"
            }
            let before: Block = try block(for: request, by: RuleExecutor()) { _ in .zero }.get().block
            let after: Block = try block(for: changed, by: RuleExecutor()) { _ in .zero }.get().block
            return after.extension.nextCouncilHash == before.extension.nextCouncilHash
                ? nil : "it would change the council without a vote, which can stop the chain"
        } catch {
            return "no block could be built after this cheat code: \(error)"
        }
    }
}
