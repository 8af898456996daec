import Blobs
import Calls
import Chain
import Primitives
import RPCServer
import ToolProfiles

/// Hands one transaction to the pool, under the rules of a tool.
struct PoolSubmission {
    fileprivate let context: RPCContext
    fileprivate let tool: ToolProfile
    fileprivate let coalescer: SendCoalescer?
    /// Whether the same request has more transactions.
    fileprivate let hasSuccessors: Bool

    func callAsFunction(_ sent: SentTransaction, sidecar: BlobSidecar?) async throws(RPCError) -> Hash32 {
        do { return try await submit(sent, sidecar) } catch {
            throw tool.tool == .kaia ? error.asKaiaRefuses(sent.transaction) : error
        }
    }

    private func submit(_ sent: SentTransaction, _ sidecar: BlobSidecar?) async throws(RPCError) -> Hash32 {
        if !context.cheatCodes.areServed { try ClientAccess.hardened.check(sent) }
        try await context.checkAdmission(of: sent, as: tool)
        if let sidecar { try await context.keep(sidecar, of: sent.transaction) }
        await coalescer?.prepare(context.node, expectingMore: hasSuccessors)
        guard let fate = await context.node.submit([sent]).first else {
            throw .internalError("the node is shutting down")
        }
        return try fate.mapError(\.inRPCTerms).get()
    }
}

extension RPCContext {
    typealias Sending = (_ index: Int, _ submit: PoolSubmission) async throws(RPCError) -> Hash32

    /// Sends the transactions of one request in order, each as its tool does, and waits for their blocks under automine.
    func sendAll(as tools: [ToolProfile], _ send: Sending) async -> [Result<Hash32, RPCError>] {
        var results: [Result<Hash32, RPCError>] = []
        while results.count < tools.count {
            let (index, tool): (Int, ToolProfile) = (results.count, tools[results.count])
            do throws(RPCError) {
                guard index == 0 || !Task.isCancelled else { throw .timeout }
                if tool.coalescesSends, let coalescer = cheatCodes.coalescer,
                    try miningMode(at: chain.headHeight) == .onDemand
                {
                    results += await sendGroup(
                        tools[index...].prefix(while: \.coalescesSends), through: coalescer, send)
                    continue
                }
                let hash: Hash32 = try await send(
                    index, PoolSubmission(context: self, tool: tool, coalescer: nil, hasSuccessors: false))
                await settle([hash])
                try checkOutcome(of: hash, as: tool)
                results.append(.success(hash))
            } catch {
                results.append(.failure(error))
            }
        }
        return results
    }

    /// Sends transactions for one block, and at least one. It stops before a transaction whose sender lacks funds,
    /// because that block may provide them.
    private func sendGroup(
        _ tools: ArraySlice<ToolProfile>, through coalescer: SendCoalescer, _ send: Sending
    ) async -> [Result<Hash32, RPCError>] {
        var results: [Result<Hash32, RPCError>] = []
        var accepted: [Hash32] = []
        coalescer.beginRequest()
        for index in tools.indices where results.isEmpty || !Task.isCancelled {
            let submit: PoolSubmission = .init(
                context: self, tool: tools[index], coalescer: coalescer, hasSuccessors: index + 1 < tools.endIndex)
            do throws(RPCError) {
                let hash: Hash32 = try await send(index, submit)
                accepted.append(hash)
                results.append(.success(hash))
            } catch {
                if case .insufficientFunds = error.toolCause, !accepted.isEmpty { break }
                results.append(.failure(error))
            }
        }
        coalescer.endSubmissions()
        if coalescer.awaitsBlocks { await settle(accepted) }
        coalescer.endRequest()
        return results
    }
}
