import Calls
import Chain
import Configuration
import DebugRPC
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The cheat codes that roll the whole network back without a snapshot.
func rollbackCheatCodes(_ context: DevelopmentChain, _ timeline: ChainTimeline, _ eras: any RollbackService)
    -> [RPCMethod]
{
    var table: [RPCMethod] = CheatCodeMethod.anvil_reset.withAliases.flatMap { method in
        context.cheatCode(
            [method], "Rolls the whole network back to its first block, or starts it again as the fork that is given.",
            [.optional("options", Parameter.Kind("object: forking, with jsonRpcUrl and blockNumber"))]
        ) { arguments throws(RPCError) in
            let fork: ForkSettings?? = try arguments.readOptional(0) { options throws(JSONMismatch) in
                try timeline.forks?.settings(options, as: context.dialect(of: method.name))
            }
            try await timeline.reset(forking: fork ?? nil, by: eras)
        }
    }
    table += reorgCheatCodes(context, eras)
    return table + (context.cheatCodes.overrides == nil ? [] : cheatCodeCopyMethods(context))
}

/// For a client that replaces blocks and wants their cheat codes in the new ones, as the gateway does.
private func cheatCodeCopyMethods(_ context: DevelopmentChain) -> [RPCMethod] {
    let read: RPCMethod = .asking(CheatCodeAPI.cheatCodes) { height throws(RPCError) in
        try context.lastingChanges(above: height, except: await context.unrequestedIDs())
    }
    return [read]
        + context.cheatCode(CheatCodeAPI.repeatCheatCodes) { changes throws(RPCError) in
            try await context.apply(changes)
        }
}

extension DevelopmentChain {
    func unrequestedIDs() async -> Set<UInt64> { await cheatCodes.overrides?.unrequestedIDs() ?? [] }

    fileprivate func lastingChanges(above height: Height, except unrequested: Set<UInt64>) throws(RPCError) -> [Override
        .Change]
    {
        guard height <= chain.headHeight else { throw .headerNotFound }
        return try reading { () throws(ChainReadError) in try chain.overrides(above: height) }
            .filter { $0.isLasting && $0.change != .equalTimestamp && !unrequested.contains($0.id) }.map(\.change)
    }

    /// It restores the cheat codes that were used while the last kept block was the head.
    func request(discarding depth: UInt64, except unrequested: Set<UInt64>) throws(RPCError) -> RollbackRequest {
        let head: Height = chain.headHeight
        guard depth <= head - firstHeight else {
            throw .invalidArgument(0, "the depth exceeds the chain's \((head - firstHeight).counted("block"))")
        }
        var request: RollbackRequest = try request(keeping: head - depth)
        request.restoring = try lastingChanges(above: head - depth, except: unrequested)
        return request
    }

    /// It discards the later blocks and everything that is pending.
    func request(keeping height: Height) throws(RPCError) -> RollbackRequest {
        guard let block = try blocks.block(at: height) else { throw .headerNotFound }
        return RollbackRequest(height: height, block: block.hash, keepsTransactions: false)
    }
}
