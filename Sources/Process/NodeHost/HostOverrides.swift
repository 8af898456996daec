import Chain
import ChainClient
import Coordination
import Crypto
import EthRPC
import JSON
import Misconduct
import Node
import NodeAPI
import Primitives
import RPCServer

/// The pending overrides of the running node, as JSON-RPC sees them.
struct HostOverrides: OverrideService {
    let service: HostService
    let saved: SavedWork
    /// Waits for the nodes that do not confirm over their links.
    let coordinator: Coordinator

    private var host: Host { service.host }

    func submit(_ changes: [Override.Change]) async throws(RPCError) -> [UInt64] {
        let submission: Submission = try await host.submit(changes).orRPCError()
        try await coordinator.confirm(submission, otherwise: "the cheat code is in effect on this node")
        let entries: [Override] = zip(submission.ids, changes).map { Override(id: $0, $1) }
        if let reason = await host.waitUntilEffective(entries, pendingAt: submission.height) { throw .server(reason) }
        return submission.ids
    }

    func unrequestedIDs() async -> Set<UInt64> { await host.moment { $0.unrequestedOverrideIDs }.answer }

    func height(ofOverride id: UInt64) async -> Height? { await host.moment { $0.height(ofOverride: id) }.answer }

    func heightUnderWay() async -> Height { await host.moment { $0.heightUnderWay }.answer }

    func nextFaultHeight() async -> Height? {
        let head: Height = service.board.head
        // A repeating fault would leave no two blocks to skip at once.
        return await host.byzantine.injections.map(\.injection).filter { !$0.repeats && $0.height > head }.map(\.height)
            .min()
    }

    func fixNextBlock(_ transactions: [SentTransaction]) async {
        await host.handle(.replay(.fixedBlock(transactions)))
    }

    func clock() async -> PendingClock {
        await host.moment { node in
            let cheats = BlockCheats(node.pendingOverrides, after: node.tail.extension.cheats, clockOffset: 0)
            var clock = PendingClock(offset: node.pendingClockOffset, timestampInterval: cheats.timestampInterval)
            (clock.coinbase, clock.headArrival) = (cheats.coinbase, node.headArrival)
            return clock
        }.answer
    }

    func pendingWork() async -> PendingWork {
        let (tail, overrides, pool) = await service.settled { ($0.tail, $0.pendingOverrides, $0.pool) }
        // A revert adds them in this order, so the next block has them in the same order as before.
        let ordered: [Transaction] = pool.candidates(baseFee: 0, max: pool.count).map(\.transaction)
        let hashes: Set<Hash32> = Set(ordered.map(\.hash))
        let others: [Transaction] = pool.content.flatMap { $0.pending + $0.queued }.filter { !hashes.contains($0.hash) }
        return PendingWork(
            height: tail.height, block: tail.hash, changes: overrides.filter { !$0.isMining }.map(\.change),
            envelopes: (ordered + others).map(\.envelope))
    }

    func save(_ work: PendingWork, as key: UInt64) -> Result<Bool, FaultRefusal> {
        do {
            return .success(try saved.write(work.rlp, as: key))
        } catch {
            return .failure(FaultRefusal("cannot save the snapshot: \(error.readableDescription)"))
        }
    }

    func savedWork(_ key: UInt64, askingOthers: Bool) async -> Result<PendingWork?, FaultRefusal> {
        do {
            var bytes = try saved.read(key)
            if bytes == nil, askingOthers { bytes = try await fetch(key) }
            return .success(try bytes.map { try PendingWork(rlp: $0) })
        } catch {
            return .failure(FaultRefusal("cannot read the snapshot: \(error.readableDescription)"))
        }
    }

    /// - Throws: If no node has it, and one did not answer.
    private func fetch(_ key: UInt64) async throws -> Bytes? {
        var failure: (any Error)?
        let running: [NetworkNode] = await coordinator.otherRunningNodes()
        for node in running {
            do {
                if let bytes = try await node.call(RollbackAPI.snapshotContent(key)) { return bytes }
            } catch {
                failure = error
            }
        }
        for node in coordinator.roster {
            if let directory = coordinator.network?.directory {
                if let bytes = try SavedWork(in: "\(directory)/\(node.name)/data").peek(key) { return bytes }
            } else if node.address != host.publicKey.address, !running.contains(where: { $0.address == node.address }) {
                failure = RPCClientError.unreachable(node.rpc, reason: "\(node.name) may have it, and does not respond")
            }
        }
        if let failure { throw failure }
        return nil
    }
}

extension Coordinator {
    /// Returns once every node that can be reached has the entries, and every quorum includes one of those nodes.
    ///
    /// - Parameter state: What is true if this fails.
    func confirm(_ submission: Submission, otherwise state: String) async throws(RPCError) {
        try await requireAccepted(submission)
        let expected: [Address] = roster.map(\.address) + submission.peers
        // A node without a roster and without peers may have told no validator.
        guard
            (expected.isEmpty && !submission.ids.isEmpty)
                || !Set(expected).isSubset(of: submission.confirmed + [host.publicKey.address])
        else { return }
        let result: OperationResult = await run(.cheatCode(eraID: submission.eraID))
        try await requireAccepted(submission)
        _ = try result.confirmed(state)
        await host.waitForClock(toPass: submission.ids)
    }

    private func requireAccepted(_ submission: Submission) async throws(RPCError) {
        guard let id = submission.ids.first, await host.moment({ $0.wasRefused(id) }).answer else { return }
        throw RPCError(
            code: RPCError.serverCode, message: "the validators accept cheat codes only from nodes with their rpcToken",
            data: .string("refused"))
    }
}
