import Chain
import Configuration
import Coordination
import Crypto
import EthRPC
import IncidentClient
import Incidents
import JSON
import Logging
import Node
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Storage
import Synchronization
import Validation
import Waiting

/// Plans and signs the rollbacks that this node coordinates.
struct NetworkRollbacks: RollbackService {
    let coordinator: Coordinator
    let readers: StoreReaderPool
    /// The key that the network's nodes trust.
    let key: NodeKey
    /// Nil unless the chain is a fork.
    var replayedBlock: ReplayedBlock?
    /// A child chain must be able to revert with its parent, so it keeps its council if the earlier one was deleted.
    var isOfChild: Bool = false

    private var host: Host { coordinator.host }

    /// For proofs against further signers of the block. A validator that is convicted later stays in the council.
    private static let recoveryDelay: Duration = .milliseconds(500)

    func prepareSnapshot() async throws(RPCError) {
        try await requireComparedNodes(except: [])
        try await coordinator.receiveTransactions(after: .snapshot, otherwise: "no snapshot was taken")
    }

    func holdState(at height: Height) async { await host.holdStateForSnapshot(at: height) }

    func rollBack(
        _ choose: @escaping @Sendable () async throws(RPCError) -> RollbackRequest?,
        after prepare: @escaping @Sendable () async throws(RPCError) -> Void
    ) async throws(RPCError) -> RollbackReceipt? {
        try await requireTrustedKey()
        // The signers are about to discard their state.
        await coordinator.forgeries.finish()
        let chosen: Mutex<Result<RecoveryRecord?, RPCError>?> = Mutex(nil)
        let result: OperationResult = await coordinator.run(.rollback, with: try coordinator.dependents(for: .rollback))
        { isRecovery in
            var planned: RollbackPlan?
            do throws(RPCError) {
                if let request = try await choose() {
                    let accepted: RollbackPlan = try await plan(request, isRecovery: isRecovery)
                    try await prepare()
                    planned = accepted
                }
                chosen.withLock { $0 = .success(planned?.decision.recovery) }
            } catch { chosen.withLock { $0 = .failure(error) } }
            return planned.map { .planned($0) } ?? .objected("there is no plan")
        }
        // The outer nil means that the operation has ended before its plan.
        let record: RecoveryRecord?? = try chosen.withLock { $0 }.map { outcome throws(RPCError) in try outcome.get() }
        if case .some(nil) = record { return nil }
        let done: OperationReceipt = try result.confirmed("the rollback has begun, and will spread")
        return record?.map { RollbackReceipt(era: $0.era, height: $0.height, hash: $0.block, absent: done.absent) }
    }

    /// The operation compares only the nodes that respond.
    private func requireComparedNodes(except lost: [Address]) async throws(RPCError) {
        let uncompared: [String] = await host.uncomparedNodes(except: lost)
        guard let fork = OpenFork(hasTwins: await host.hasTwins, uncompared: uncompared) else { return }
        throw RPCError(code: RPCError.serverCode, message: fork.description, data: .string("refused"))
    }

    /// A ranger that was set up by hand may have a key of its own. It would roll back alone, and never sync again.
    private func requireTrustedKey() async throws(RPCError) {
        guard coordinator.roster.isEmpty else { return }
        let (isRanger, peers): (Bool, [Peer]) = await host.moment { ($0.isRanger, $0.peers) }.answer
        guard isRanger, let peer = peers.first(where: \.isCouncil) ?? peers.first,
            let deciders = await host.askOverLink(peer.address, PositionRequest(), within: Coordinator.outsiderTimeout)?
                .node?.deciders,
            !deciders.contains(key.publicKey.address)
        else { return }
        throw .server(
            "nothing was rolled back, because the network does not accept this ranger's recovery records: send the request "
                + "to one of its own nodes, or add the key \(key.publicKey.bytes.hex) to \"deciders\" in their config.json"
        )
    }

    /// The request with this node's head in place of the last common block.
    private func keepingBranch(_ request: RollbackRequest) async throws(RPCError) -> RollbackRequest {
        let (stop, head): (Standstill?, ChainHead) = await host.moment { ($0.standstill?.1, $0.tail) }.answer
        guard let stop, stop.cause == .fork, stop.height == request.height + 1, head.height >= stop.height else {
            throw .server("this node has no branch of a proven fork after block \(request.height)")
        }
        // Any client can send this request, so the node does not rely on the checks of `recover`.
        if let invalid = try await coordinator.inquire({ try await $0.proofs() }).first(where: \.refutesSealedBlock) {
            throw .server("a block at height \(invalid.height) is proven invalid, so recover from the common block")
        }
        if let service = try coordinator.dependents(for: .rollback).first(where: { !$0.isRelay })?.participant.name {
            throw .server("\(service) may have acted on the other branch, so recover from the common block")
        }
        var kept: RollbackRequest = request
        (kept.height, kept.block) = (head.height, head.hash)
        return kept
    }

    private func plan(_ given: RollbackRequest, isRecovery: Bool) async throws(RPCError) -> RollbackPlan {
        let request: RollbackRequest = given.keepsBranch ? try await keepingBranch(given) : given
        do { try readers.history.forRollback.check(given.height) } catch { throw .server(error.description) }
        try requireEndOfRun(at: request.height)
        if !isRecovery { try await requireComparedNodes(except: request.without) }
        let proposal: ProposedRollback = ProposedRollback(
            height: request.height, keepsTransactions: request.keepsTransactions,
            keptHeight: { try await coordinator.extensions.compactMap(\.keptHeight).first?($0, request.height) })
        for objection in coordinator.extensions.compactMap(\.rollbackObjection) {
            guard let reason = await objection(proposal) else { continue }
            // A halted chain has no other way to continue.
            guard isRecovery else { throw .server("a rollback to block \(request.height) \(reason)") }
            host.log.warning("the recovery \(reason)")
        }
        // All nodes that respond may have missed a recovery. A second one would discard the valid blocks after it.
        if isRecovery,
            let name = coordinator.network?.absentNode(pastEra: await host.moment({ $0.eras.latest?.era ?? 0 }).answer)
        {
            throw .server(
                "\(name) has followed a rollback that the responding nodes have missed: start or resume it first")
        }
        let signedHeight: Height? = await host.firstInvalidHeight
        let (council, eras, peers, invalidHeight) = await host.moment {
            (
                $0.council(at: request.height + 1), $0.eras, $0.peers.map(\.address),
                signedHeight ?? $0.invalidHeight(above: request.height, isRecovery: isRecovery)
            )
        }.answer
        // The launcher may have deleted validators of that time, and the chain would wait for their votes.
        // A copy of the roster may only be out of date.
        let existing: [Address]? =
            coordinator.network?.directory == nil ? nil : coordinator.roster.map(\.address) + peers
        let staying: [CouncilMember] = council.members.filter {
            !request.without.contains($0.address) && existing?.contains($0.address) != false
        }
        let present: Council? = isOfChild ? await host.moment { $0.council(at: $0.tail.height + 1) }.answer : nil
        guard let next = (try? Council(staying, committeeSize: council.committeeSize)) ?? present else {
            throw .server("the council would be empty: use `recover --keep-validators` to keep all validators")
        }
        let record: RecoveryRecord = eras.next(
            from: request.height, request.block, next, decidedAt: request.decidedAt ?? WallClock.milliseconds,
            keepsTransactions: request.keepsTransactions, invalidHeight: invalidHeight,
            commonHeight: given.keepsBranch ? given.height : nil)
        let restoring: [Override.Change] = try replayedBlock?.changes(after: request, in: eras) ?? request.restoring
        return RollbackPlan(
            Decision(record, of: eras.genesis, by: [key]), of: eras.genesis, restoring: restoring,
            removing: request.without)
    }

    /// A run of derived blocks is sealed as a whole, so the chain cannot end inside it.
    private func requireEndOfRun(at height: Height) throws(RPCError) {
        guard let run = try read({ view throws(StorageError) in try view.run(containing: height + 1) }) else { return }
        guard run.extension.pin == nil else {
            throw .server("a fork or a loaded state cannot roll back past block \(run.height)")
        }
        throw .server(
            "blocks \(run.header.number) to \(run.height) were mined as one run, which cannot be split: roll back to "
                + "block \(run.header.number - 1) or block \(run.height)")
    }

    private func read<Value: Sendable>(_ body: @Sendable (StoreView) throws(StorageError) -> Value) throws(RPCError)
        -> Value
    {
        do { return try readers.read(body) } catch { throw .server("cannot read the chain: \(error)") }
    }

    /// For `recoverByItself`. All honest nodes sign the same record, unless one knows more guilty validators.
    func recover() async {
        // Further proofs may be on their way, and nothing says which is the last.
        await pause(Self.recoveryDelay)
        guard let lastGood = await host.moment({ $0.standstill?.lastGood }).answer else { return }
        do throws(RPCError) {
            _ = try await rollBack { () throws(RPCError) in
                guard let (height, stop) = await host.moment({ $0.standstill }).answer,
                    let head = try read({ view throws(StorageError) in try view.head(endingAt: height) })
                else { return nil }
                var request: RollbackRequest = RollbackRequest(
                    height: height, block: head.hash, without: stop.guilty, keepsTransactions: true)
                request.decidedAt = head.extension.timestampMilliseconds
                return request
            }
        } catch {
            // Another node may have been first.
            let isHalted: Bool = await host.moment { $0.standstill != nil && !$0.isRollingBack }.answer
            host.log.log(level: isHalted ? .error : .info, "automatic recovery: \(error.message)")
            if isHalted { return }
        }
        host.log.notice("the network recovered automatically from block \(lastGood)")
    }
}

extension NetworkRollbacks {
    /// Nil unless the parent's registry accepts this node's recovery records. A shard rolls back by its root's registry.
    init?(
        ofChild settings: NodeConfiguration, _ rules: ChainRules, _ coordinator: Coordinator, _ readers: StoreReaderPool
    ) {
        guard settings.allowFaultInjection, settings.parentNode != nil, rules.shard == nil, let key = settings.decider,
            key.publicKey == rules.tree?.recoveryKey
        else { return nil }
        self.init(coordinator: coordinator, readers: readers, key: key, isOfChild: true)
    }
}
