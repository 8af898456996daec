import Chain
import ChainClient
import Configuration
import Coordination
import Crypto
import EthRPC
import JSON
import Node
import NodeAPI
import Primitives
import RPCServer

/// Finds and drops pending transactions.
struct HostPool: PoolService {
    let service: HostService
    let coordinator: Coordinator
    let context: NodeContext

    func selectHere(_ selection: PoolSelection) async -> [Hash32] {
        await service.host.moment { $0.pool.hashes(of: selection) }.answer
    }

    func selectEverywhere(_ selection: PoolSelection) async throws(RPCError) -> [Hash32] {
        try await coordinator.waitForTransactions()
        var hashes: [Hash32] = await selectHere(selection)
        if case .transaction = selection, !hashes.isEmpty { return hashes }
        // A ranger gets only some transactions, and a partition hides those of the other side.
        for node in await coordinator.otherRunningNodes() {
            do {
                hashes += try await node.call(
                    CheatCodeAPI.selectTransactions(selection), token: context.settings.rpcToken)
            } catch RPCClientError.refused(let refusal) where refusal.code == RPCRefusal.unknownMethod {
                // A hardened node has no such method. It takes the drop from its peers all the same.
                continue
            } catch {
                throw .server("cannot read the pending transactions of \(node.name): \(error.readableDescription)")
            }
        }
        return try await (hashes + selectInAbsentPools(selection)).distinct
    }

    /// A journal also has replaced transactions, so it cannot say whether a single one is pending.
    private func selectInAbsentPools(_ selection: PoolSelection) async throws(RPCError) -> [Hash32] {
        let wanted: Address?
        switch selection {
        case .transaction, .sequence: return []
        case .sender(let sender): wanted = sender
        case .all: wanted = nil
        }
        do {
            return try await context.transactionsOfAbsentNodes().filter { wanted == nil || $0.sender == wanted }
                .map(\.transaction.hash)
        } catch {
            throw .server("cannot read the pending transactions of an absent node: \(error.readableDescription)")
        }
    }

    func drop(_ hashes: [Hash32]) async throws(RPCError) {
        let state: String = "the transactions are dropped on this node, but may still be mined"
        let (ticket, submission): (DropTicket, Submission) = try await service.host.submit(dropping: hashes)
            .orRPCError()
        try await coordinator.confirm(submission, otherwise: state)
        if let reason = await service.host.waitUntilFinal(ticket) {
            throw RPCError(code: RPCError.serverCode, message: "\(state): \(reason)", data: .string("incomplete"))
        }
        // The caller looks for the transactions in the blocks that were under way.
        _ = await service.settled { $0.tail.height }
    }
}

extension TransactionPool {
    /// The highest nonce first: each removal is then at the end of its sender's list.
    fileprivate func hashes(of selection: PoolSelection) -> [Hash32] {
        let senders: [Content]
        switch selection {
        case .transaction(let hash): return contains(hash) ? [hash] : []
        case .sequence(let hash): return sequence(from: hash).reversed()
        case .sender(let sender): senders = content(of: sender).map { [$0] } ?? []
        case .all: senders = content
        }
        return senders.flatMap { ($0.pending + $0.queued).reversed().map(\.hash) }
    }
}
