import Chain
import ChainClient
import EthRPC
import JSON
import Node
import NodeAPI
import Primitives
import RPCServer
import Replays
import Storage

// What has become of the transactions that the latest rollback has discarded on this node.
extension Host {
    nonisolated var replayMethods: [RPCMethod] {
        [
            .asking(ReplayAPI.status) { _ throws(RPCError) in try await self.replayStatus() },
            .asking(ReplayAPI.transactions) { from, withIncluded throws(RPCError) in
                try await self.replayPage(from: from ?? 0, withIncluded: withIncluded == true)
            },
        ]
    }

    private func replayStatus() async throws(RPCError) -> ReplayStatus {
        var status: ReplayStatus = .init()
        status.waitsForMining = node.clock.rhythm == .byHand && !node.isReplaying
        let (era, totals) = try await readQueue { view throws(StorageError) in try view.replay.totals() }
        status.era = era
        status.discarded = totals.discarded
        status.undecided = totals.undecided
        status.digest = totals.digest
        return status
    }

    private func replayPage(from position: UInt64, withIncluded: Bool) async throws(RPCError) -> ReplayPage {
        var (era, page) = try await readQueue { view throws(StorageError) in
            let rows: [DiscardedTransaction] = try view.replay.transactions(
                from: position, withIncluded: withIncluded, countMax: ReplayPage.countMax)
            var page: ReplayPage = .init()
            page.transactions = try rows.map(view.outcome).filter { withIncluded || $0.status != .included }
            if rows.count == ReplayPage.countMax { page.next = rows[rows.count - 1].position + 1 }
            return page
        }
        page.era = era
        return page
    }

    private func readQueue<Value: Sendable>(_ body: @escaping @Sendable (StoreView) throws(StorageError) -> Value)
        async throws(RPCError) -> (era: UInt64, Value)
    {
        await writeSealed()
        let eras: Eras = node.eras
        let result: Result<Value, StorageError>? = await crew.result { [reader = crew.reader] in
            Result { () throws(StorageError) in try reader.read(body) }
        }
        guard let result, eras.identity == node.eras.identity, !node.isRollingBack else {
            throw .server("the node is rolling back or stopping")
        }
        do { return (eras.latest?.era ?? 0, try result.get()) } catch {
            throw .server("cannot read the queue: \(error)")
        }
    }
}

extension StoreView {
    /// Another node's replay, or a client, may have got a transaction into a block after this node had dropped it.
    fileprivate func outcome(of row: DiscardedTransaction) throws(StorageError) -> ReplayPage.Transaction {
        guard !row.state.isOpen else { return .init(hash: row.hash, status: .undecided) }
        guard row.state == .dropped, try place(ofTransaction: row.hash) == nil else {
            return .init(hash: row.hash, status: .included)
        }
        return .init(hash: row.hash, status: .dropped, reason: row.reason)
    }
}
