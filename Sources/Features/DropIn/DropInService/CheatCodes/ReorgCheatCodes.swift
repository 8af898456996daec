import Chain
import DebugRPC
import EthRPC
import Governance
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that discard or replace the latest blocks.
func reorgCheatCodes(_ context: DevelopmentChain, _ eras: any RollbackService) -> [RPCMethod] {
    context.cheatCode(
        CheatCodeMethod.anvil_rollback.withAliases,
        "Rolls the whole network back by a number of blocks, by default one.",
        [.optional("depth", .count)]
    ) { arguments throws(RPCError) in
        try await context.rollBack(arguments.readOptional(0, looseQuantity) ?? 1, by: eras, as: context.tool(arguments))
    }
        + context.cheatCode(
            CheatCodeMethod.anvil_reorg.withAliases,
            "Replaces the latest blocks with as many new ones, which contain the given transactions.",
            [
                .required("depth", .count),
                .optional(
                    "transactions", Parameter.Kind("array of pairs: a transaction or its bytes, and its block from 0")),
            ]
        ) { arguments throws(RPCError) in
            try await context.reorganize(ReorgPlan(arguments, in: context), by: eras, as: context.tool(arguments))
        }
}

extension DevelopmentChain {
    fileprivate func rollBack(_ depth: UInt64, by eras: any RollbackService, as tool: ToolProfile)
        async throws(RPCError)
    {
        await miningCalls.waitForAll()
        let kept: PendingWork? = try await keptWork(as: tool)
        let unrequested: Set<UInt64> = await unrequestedIDs()
        _ = try await eras.rollBack { [self] () throws(RPCError) in
            let mode: ChainClock.Rhythm? = kept == nil ? nil : try selectedMiningMode(at: chain.headHeight)
            let request: RollbackRequest = try request(discarding: depth, except: unrequested, mining: mode)
            guard try clockWord(DevelopmentOrder.blocksDueSlot, at: request.height) == 0 else {
                throw .server(
                    "block \(request.height) is one of several that a single call has mined, so the others would be mined again: "
                        + "roll back to before that call, or use evm_snapshot")
            }
            return request
        }
        if let kept { try await restoreTransactions(of: kept, droppingInvalid: true) }
    }

    fileprivate func reorganize(_ plan: ReorgPlan, by eras: any RollbackService, as tool: ToolProfile)
        async throws(RPCError)
    {
        await miningCalls.waitForAll()
        let kept: PendingWork? = try await keptWork(as: tool)
        let unrequested: Set<UInt64> = await unrequestedIDs()
        // Only the plan decides what the new blocks contain, so nothing is mined by itself meanwhile.
        let pauses: Bool = kept != nil || !plan.blocks.isEmpty
        let mode: ChainClock.Rhythm = try selectedMiningMode(at: chain.headHeight)
        let receipt: RollbackReceipt? = try await eras.rollBack { [self] () throws(RPCError) in
            try request(discarding: plan.depth, except: unrequested, mining: pauses ? .byHand : nil)
        }
        guard let height = receipt?.height else { throw .headerNotFound }
        guard cheatCodes.overrides != nil else {
            // The rest of an earlier mining call is mined again by itself.
            let due: UInt64 = min(plan.depth, try clockWord(DevelopmentOrder.blocksDueSlot, at: height))
            try await waitForBlock(height + due)
            for _ in due..<plan.depth { try await mine(1) }
            return
        }
        var failure: RPCError?
        do { try await mineBlocks(of: plan, as: tool) } catch { failure = error }
        if pauses, mode != .byHand { try await apply(.miningMode(mode)) }
        if let kept { try await restoreTransactions(of: kept, droppingInvalid: true) }
        if let failure { throw failure }
    }

    /// Mines all blocks even if a transaction cannot be included, and then throws the first such problem.
    private func mineBlocks(of plan: ReorgPlan, as tool: ToolProfile) async throws(RPCError) {
        var (mined, problems): (UInt64, [String]) = (0, [])
        for (offset, entries) in plan.blocks.sorted(by: { $0.key < $1.key }) {
            try await mine(offset - mined)
            var sent: [(position: Int, hash: Hash32)] = []
            for entry in entries {
                do { sent.append((entry.position, try await entry.send(in: sending, as: tool))) } catch {
                    problems.append("transaction \(entry.position) was refused: \(error.message)")
                }
            }
            try await mine(1)
            mined = offset + 1
            for (position, hash) in sent where try sealed(hash) == nil {
                problems.append("transaction \(position) is not in its block: check its nonce, fee and gas limit")
            }
        }
        try await mine(plan.depth - mined, sealedTail: tool.sealedTail)
        if let problem = problems.first { throw .server("the blocks were replaced, but \(problem)") }
    }

    /// Nil if a rollback discards what is pending.
    private func keptWork(as tool: ToolProfile) async throws(RPCError) -> PendingWork? {
        guard tool.rollbackKeepsPool, let service = cheatCodes.overrides else { return nil }
        try await cheatCodes.barrier?.waitForTransactions()
        return await service.pendingWork()
    }

    /// - Parameter mode: The mining mode afterwards. Nil for the one that the last kept block had.
    private func request(discarding depth: UInt64, except unrequested: Set<UInt64>, mining mode: ChainClock.Rhythm?)
        throws(RPCError) -> RollbackRequest
    {
        var request: RollbackRequest = try request(discarding: depth, except: unrequested)
        if let mode { request.restoring.append(.miningMode(mode)) }
        try restartClock(in: &request)
        return request
    }
}
