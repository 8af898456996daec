import Calls
import Chain
import EthRPC
import Governance
import JSON
import Primitives
import RPCServer

/// The cheat codes that roll the whole network back without a snapshot.
func rollbackCheatCodes(_ context: RPCContext, _ eras: any RollbackService) -> [RPCMethod] {
    var table = context.cheatCode(
        bothTools("reset"), "Rolls the whole network back to block 0. Forking is not supported.",
        [.optional("options", Parameter.Kind("empty object"))]
    ) { arguments throws(RPCError) in
        _ = try arguments.readOptional(0) { value throws(ArgumentError) in
            guard try objectArgument(value).members.allSatisfy(\.value.isNull) else {
                throw ArgumentError("a network cannot fork another chain")
            }
        }
        let mode = try context.miningMode(at: context.chain.headHeight)
        try await context.rollBack(to: 0, by: eras)
        if context.cheatCodes.overrides != nil, try context.miningMode(at: 0) != mode {
            try await context.apply(.miningMode(mode))
        }
    }
    table += context.cheatCode(
        ["anvil_rollback"], "Rolls the whole network back by a number of blocks, by default one.",
        [.optional("depth", .count)]
    ) { arguments throws(RPCError) in
        let depth = try arguments.readOptional(0, looseQuantity) ?? 1
        let height = try await context.height(atDepth: depth)
        guard try context.clockWord(DevelopmentOrder.blocksDueSlot, at: height) == 0 else {
            throw .server(
                "block \(height) is one of several that a single call has mined, so the others would be mined again: "
                    + "roll back to before that call, or use evm_snapshot")
        }
        try await context.returnToState(at: height, by: eras)
    }
    table += context.cheatCode(
        ["anvil_reorg"], "Replaces the latest blocks with as many new ones. The list of transactions must be empty.",
        [.required("depth", .count), .optional("transactions", Parameter.Kind("empty array"))]
    ) { arguments throws(RPCError) in
        let depth = try arguments.read(0, looseQuantity)
        guard arguments[1] == nil || arguments[1]?.array?.isEmpty == true else {
            throw .invalidArgument(1, "transactions are not supported: call anvil_rollback and send them afterwards")
        }
        let height = try await context.height(atDepth: depth)
        // The rest of an earlier mining call is mined again by itself.
        let due = min(depth, try context.clockWord(DevelopmentOrder.blocksDueSlot, at: height))
        try await context.returnToState(at: height, by: eras)
        try await context.waitForBlock(height + due)
        guard context.cheatCodes.overrides != nil else {
            for _ in due..<depth { try await context.mine(1) }
            return
        }
        try await context.mine(depth - due)
    }
    return table
}

extension RPCContext {
    fileprivate func height(atDepth depth: UInt64) async throws(RPCError) -> Height {
        await node.catchUp()
        let head = chain.headHeight
        guard depth <= head else { throw .invalidArgument(0, "the depth exceeds the chain's height, \(head)") }
        return head - depth
    }

    /// Rolls back, and restores the cheat codes that were used while that block was the head.
    fileprivate func returnToState(at height: Height, by eras: any RollbackService) async throws(RPCError) {
        let kept = try reading { () throws(ChainReadError) in try chain.overrides(above: height) }.filter(\.isLasting)
        try await rollBack(to: height, by: eras)
        if !kept.isEmpty { try await apply(kept.map(\.change)) }
    }

    /// Discards the later blocks and the pending transactions.
    fileprivate func rollBack(to height: Height, by eras: any RollbackService) async throws(RPCError) {
        guard let block = try blocks.block(at: height) else { throw .headerNotFound }
        let order = RollbackRequest(height: height, block: block.hash, keepsTransactions: false)
        if case .failure(let refusal) = await eras.rollBack(by: order) { throw .server(refusal.message) }
    }
}
