import Calls
import Chain
import DebugRPC
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that mine blocks, and that set when blocks are mined.
func miningCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    mineMethods(context) + automineMethods(context) + intervalMethods(context) + pauseMethods(context)
}

/// The blocks that one call of `anvil_mine_detailed` returns.
private let detailedBlocksMax: UInt64 = 1_000

private func mineMethods(_ context: DevelopmentChain) -> [RPCMethod] {
    let one: RPCMethod = .asking(CheatCodeAPI.mine) { options throws(RPCError) in
        try await context.mine(options, blocksMax: .max) { _ in }
        return context.cheatCodes.tool.returnsDecimalStrings ? "0" : "0x0"
    }
    let detailed = CheatCodeMethod.anvil_mine_detailed.withAliases.map { method in
        RPCMethod(
            method, "Mines like evm_mine, and returns the new blocks with their transactions.", one.parameters,
            result: "array of objects",
            .asking { arguments, writer throws(RPCError) in
                writer.beginArray()
                try await context.mine(arguments.parameters(of: CheatCodeAPI.mine), blocksMax: detailedBlocksMax) {
                    heights throws(RPCError) in
                    for height in heights {
                        guard let block = try context.blocks.block(at: height) else { throw .headerNotFound }
                        try context.writeWithOutputs(block, to: &writer)
                    }
                }
                writer.endArray()
            })
    }
    let many = CheatCodeAPI.mineBlocks.withAliases.flatMap { method in
        context.cheatCode(CheatCodeAPI.mineBlocks, only: method) { blocks, seconds throws(RPCError) in
            var (step, first): (UInt64?, [Override.Change]) = (seconds, [])
            if context.cheatCodes.overrides != nil {
                if let usual = context.dialect(of: method.name).miningStep {
                    step = step ?? usual
                } else if let seconds {
                    first = [.timeIncrease(seconds: seconds)]
                    try context.check(first)
                    try await context.requireEffectiveIncrease(by: seconds)
                    let interval: UInt64 = await context.cheatCodes.overrides?.clock().timestampInterval ?? 0
                    step = seconds + interval
                }
            }
            let tail: UInt64 = min(context.dialect(of: method.name).sealedTail, context.cheatCodes.tool.sealedTail)
            _ = try await context.miningCalls.run { () throws(RPCError) in
                try await context.mine(blocks ?? 1, secondsBetween: step, after: first, sealedTail: tail)
            }
        }
    }
    return [one] + detailed + many
}

private func automineMethods(_ context: DevelopmentChain) -> [RPCMethod] {
    let tool: ToolProfile = context.cheatCodes.tool
    let setters = context.cheatCode(
        CheatCodeAPI.setAutomine,
        trueFor: tool.confirmsAutomine ? [CheatCodeAPI.setAutomine.name] : []
    ) { isOn throws(RPCError) in
        if tool.automineKeepsInterval, try context.isAutomining() == isOn { return }
        try await context.select(isOn ? .onDemand : .byHand)
    }
    return setters
        + CheatCodeMethod.anvil_getAutomine.withAliases.map { method in
            RPCMethod(
                method,
                "Returns whether automine is on: a block is mined as soon as a transaction is pending, and only then.",
                result: "true or false",
                .reading { _, writer throws(RPCError) in writer.bool(try context.isAutomining()) })
        }
}

private func intervalMethods(_ context: DevelopmentChain) -> [RPCMethod] {
    func setter(_ method: MethodDeclaration<UInt64, Void>) -> [RPCMethod] {
        let dialect = context.dialect(of: method.name)
        return context.cheatCode(method) { interval throws(RPCError) in
            let (milliseconds, overflow) = interval.multipliedReportingOverflow(by: dialect.intervalUnit)
            guard !overflow, milliseconds <= intervalMillisecondsMax else {
                throw .invalidArgument(0, "the interval is longer than a year")
            }
            if dialect.intervalKeepsAutomine, milliseconds == 0, try context.isAutomining() { return }
            try await context.select(milliseconds == 0 ? .byHand : .every(milliseconds))
        }
    }
    let getter = RPCMethod(
        CheatCodeMethod.anvil_getIntervalMining,
        "Returns the block interval in whole seconds, or null if there is none.",
        result: "number or null",
        .reading { _, writer throws(RPCError) in
            guard case .every(let milliseconds) = try context.unpausedMode() else {
                return writer.null()
            }
            writer.number(milliseconds / 1_000)
        })
    return [getter] + setter(CheatCodeAPI.setIntervalSeconds) + setter(CheatCodeAPI.setIntervalMining)
}

private func pauseMethods(_ context: DevelopmentChain) -> [RPCMethod] {
    let getter: RPCMethod = .init(
        CheatCodeMethod.anvil_getMiningPaused, "Returns whether mining is paused.", result: "true or false",
        .reading { _, writer throws(RPCError) in writer.bool(try context.isMiningPaused()) })
    return [getter]
        + context.cheatCode(CheatCodeAPI.setMiningPaused) { isPaused throws(RPCError) in
            guard try context.isMiningPaused() != isPaused else { return }
            try await context.apply(.miningMode(context.unpausedMode().paused(isPaused)))
        }
}

private let intervalMillisecondsMax: UInt64 = 366 * 86_400_000

extension DevelopmentChain {
    fileprivate func isAutomining() throws(RPCError) -> Bool { try unpausedMode() == .onDemand }

    fileprivate func isMiningPaused() throws(RPCError) -> Bool { try selectedMiningMode(at: chain.headHeight).isPaused }

    fileprivate func unpausedMode() throws(RPCError) -> ChainClock.Rhythm {
        try selectedMiningMode(at: chain.headHeight).paused(false)
    }

    /// A pause outlasts a change of the mode.
    fileprivate func select(_ mode: ChainClock.Rhythm) async throws(RPCError) {
        try await apply(.miningMode(mode.paused(isMiningPaused())))
    }

    /// Mines as the options in argument 0 say, and passes the heights of the new blocks to `read`.
    fileprivate func mine(
        _ options: MiningOptions?, blocksMax: UInt64, then read: (Range<Height>) throws(RPCError) -> Void
    ) async throws(RPCError) {
        let blocks: UInt64 = (options ?? MiningOptions()).blocks
        guard blocks <= blocksMax else { throw .invalidArgument(0, "expected at most \(blocksMax) blocks") }
        var first: [Override.Change] = []
        if let timestamp = options?.timestamp { first = [try nextTimestamp(timestamp, in: cheatCodes.tool)] }
        try await miningCalls.run { () throws(RPCError) in
            try read(await mine(blocks, after: first, sealedTail: cheatCodes.tool.sealedTail))
        }
    }

    /// Writes a block whose transactions also have `output`, and `revertReason` if they have given one.
    fileprivate func writeWithOutputs(_ block: LoadedBlock, to writer: inout JSONWriter) throws(RPCError) {
        guard !block.block.transactions.isEmpty else { return try writer.block(block, hydrated: true) }
        let receipts: [Receipt] = try block.receipts()
        var replay: BlockReplay = try calls.replay(block)
        let outputs: [Bytes?] = try tracing { () throws(CallError) in try replay.outputs(ofFirst: receipts.count) }
        try writer.block(
            block, hydrated: true,
            details: { writer, index in
                guard let output = outputs[index] else { return }
                writer.name("output")
                writer.hex(output)
                guard !receipts[index].succeeded, let reason = RevertReason(output) else { return }
                writer.name("revertReason")
                writer.string(reason.description)
            })
    }
}
