import Chain
import ChainClient
import Crypto
import EthRPC
import JSON
import Node
import Primitives

/// The pending overrides of the running node, as JSON-RPC sees them.
struct HostOverrides: OverrideService {
    let service: HostService
    let saved: SavedWork
    /// Nil if no launcher has started this node.
    let neighbours: (any LaunchedNetwork)?

    private var host: Host { service.host }

    /// How long a cheat code waits for a rollback that this node has not finished, and how often it looks.
    private static let (rollbackTimeout, rollbackInterval) = (Duration.seconds(20), Duration.milliseconds(5))

    func submit(_ changes: [Override.Change]) async -> Result<[UInt64], FaultRefusal> {
        let end = ContinuousClock.now + Self.rollbackTimeout
        while ContinuousClock.now < end, !Task.isCancelled {
            if let result = await host.submit(changes) { return result }
            // It fails only if this task is cancelled, which ends the loop.
            try? await Task.sleep(for: Self.rollbackInterval)
        }
        return .failure(FaultRefusal("this node is still rolling back: try again"))
    }

    func height(ofOverride id: UInt64) async -> Height? { await host.moment { $0.height(ofOverride: id) }.answer }

    func heightUnderWay() async -> Height { await host.moment { $0.heightUnderWay }.answer }

    func clock() async -> PendingClock {
        await host.moment { node in
            let cheats = BlockCheats(node.pendingOverrides, after: node.tail.extension.cheats, clockOffset: 0)
            return PendingClock(offset: node.pendingClockOffset, timestampInterval: cheats.timestampInterval)
        }.answer
    }

    func pendingWork() async -> PendingWork {
        let (tail, overrides, pool) = await service.settled { ($0.tail, $0.pendingOverrides, $0.pool) }
        return PendingWork(
            height: tail.height, block: tail.hash, changes: overrides.filter { !$0.isMining }.map(\.change),
            envelopes: pool.content.flatMap { $0.pending + $0.queued }.map(\.envelope))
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
        for node in await neighbours?.running(besides: host.publicKey.address) ?? [] {
            do {
                let answer = try await node.call("testnet_snapshotContent", .string(UInt256(key).quantity))
                if let text = answer.text { return try Bytes(hex: text) }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
        return nil
    }
}
