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

// Pending overrides between the node, its disk and its clients.
extension Host {
    /// After this long, a barrier finds out why a peer has not confirmed.
    private static let confirmationTime: Duration = .milliseconds(200)

    /// Makes the changes pending, and returns their ids, all peers, and those that have confirmed over their links.
    func submit(_ changes: [Override.Change]) async -> Result<
        (ids: [UInt64], peers: [Address], confirmed: [Address], eraID: Hash32), FaultRefusal
    > {
        if !changes.isEmpty, syncReport?.timeLeft ?? .zero > NetworkOperation.timeout {
            return .failure(
                FaultRefusal("this node is catching up with the chain: use another node, or `firetower wait`"))
        }
        if !changes.isEmpty, let reason = node.tokenObjection { return .failure(FaultRefusal(reason)) }
        if let reason = await objection(to: changes) { return .failure(FaultRefusal(reason)) }
        guard
            await self.changes.wait(
                atMost: NetworkOperation.timeout, until: { !node.isRollingBack || node.halted != nil })
        else {
            return .failure(FaultRefusal("this node is still rolling back: try again"))
        }
        if let reason = node.halted ?? node.standstill?.1.reason, !changes.isEmpty {
            return .failure(FaultRefusal("the chain has halted: \(reason)"))
        }
        guard changes.isEmpty || !gate.isClosed else { return .failure(FaultRefusal(WorkGate.refusal)) }
        // The ids order the cheat codes of different nodes by time, and an idle node knows only that of its last event.
        if !changes.isEmpty { readClock() }
        guard let overrides = node.numbered(changes) else {
            return .failure(FaultRefusal("too many cheat codes are waiting for a block: mine one first"))
        }
        handle(.overridden(overrides))
        let (era, serial) = (node.eras.identity, node.overrideSerial)
        // A request to mine returns only when its block is on disk.
        let failure = overrides.allSatisfy(\.isMining) ? nil : await BatchSync.perform(syncOverrides)
        let hasEnded: Bool = await waitForRunningPeers(atMost: Self.confirmationTime) {
            guard node.eras.identity == era else { return [] }
            return node.peers(expectedToConfirm: serial, at: uptime).filter { !cutLinks.contains($0) }
        }
        let confirmed: [Address] = hasEnded && node.eras.identity == era ? node.peers(confirming: serial) : []
        guard let failure else { return .success((overrides.map(\.id), peers.map(\.address), confirmed, era.genesis)) }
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

    /// Removes from the file what blocks have applied, or a rollback has discarded.
    func rewriteOverrides() { overrideJournal?.replace(with: records(of: node.pendingOverrides)) }

    private func records(of overrides: [Override]) -> [OverrideJournal.Record] {
        overrides.map { OverrideJournal.Record(era: node.eras.identity.genesis, head: node.tail.height, entry: $0) }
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
