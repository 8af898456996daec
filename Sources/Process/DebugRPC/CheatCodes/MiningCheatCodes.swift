import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The cheat codes that mine blocks, and that set when blocks are mined.
func miningCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    mineMethods(context) + automineMethods(context) + intervalMethods(context)
}

/// The blocks that one call of `anvil_mine_detailed` returns.
private let detailedBlocksMax: UInt64 = 1_000

private func mineMethods(_ context: RPCContext) -> [RPCMethod] {
    let options: [Parameter] = [.optional("timestamp", .miningOptions)]
    let one = RPCMethod(
        "evm_mine", "Mines a block immediately, optionally with the given timestamp.", options, result: "text",
        .asking { arguments, writer throws(RPCError) in
            _ = try await context.mine(arguments, blocksMax: .max)
            writer.string(context.cheatCodes.tool.returnsDecimalStrings ? "0" : "0x0")
        })
    let detailed = ["anvil_mine_detailed", "evm_mine_detailed"].map { name in
        RPCMethod(
            name, "Mines like evm_mine, and returns the new blocks with their transactions.", options,
            result: "array of objects",
            .asking { arguments, writer throws(RPCError) in
                let heights = try await context.mine(arguments, blocksMax: detailedBlocksMax)
                writer.beginArray()
                for height in heights {
                    guard let block = try context.blocks.block(at: height) else { throw .headerNotFound }
                    try writer.block(block, hydrated: true)
                }
                writer.endArray()
            })
    }
    let many = bothTools("mine").flatMap { name in
        context.cheatCode(
            [name], "Mines a number of blocks immediately, with the given number of seconds between their timestamps.",
            [.optional("blocks", .count), .optional("secondsBetween", .count)]
        ) { arguments throws(RPCError) in
            let blocks = try arguments.readOptional(0, looseQuantity) ?? 1
            var (step, first) = (try arguments.readOptional(1, looseQuantity), [Override.Change]())
            if context.cheatCodes.overrides != nil {
                if let usual = context.dialect(of: name).miningStep {
                    step = step ?? usual
                } else if let step {
                    first = [.timeIncrease(seconds: step)]
                }
            }
            try await context.mine(blocks, secondsBetween: step, after: first)
        }
    }
    return [one] + detailed + many
}

private func automineMethods(_ context: RPCContext) -> [RPCMethod] {
    let tool: ToolProfile = context.cheatCodes.tool
    let setters = context.cheatCode(
        ["anvil_setAutomine", "evm_setAutomine"],
        "Turns automine on or off. If on, a block is mined as soon as a transaction is pending, and only then. "
            + "If off, blocks are mined on request.",
        [.required("automine", .flag)], trueFor: tool.confirmsAutomine ? ["evm_setAutomine"] : []
    ) { arguments throws(RPCError) in
        let isOn = try arguments.read(0, booleanArgument)
        if tool.automineKeepsInterval, try context.isAutomining() == isOn { return }
        try await context.apply(.miningMode(isOn ? .onDemand : .byHand))
    }
    return setters
        + bothTools("getAutomine").map { name in
            RPCMethod(
                name,
                "Returns whether automine is on: a block is mined as soon as a transaction is pending, and only then.",
                result: "true or false",
                .reading { _, writer throws(RPCError) in writer.bool(try context.isAutomining()) })
        }
}

private func intervalMethods(_ context: RPCContext) -> [RPCMethod] {
    func setter(_ name: String, _ summary: String, _ parameter: String) -> [RPCMethod] {
        let dialect = context.dialect(of: name)
        return context.cheatCode([name], summary, [.required(parameter, .count)]) { arguments throws(RPCError) in
            let (milliseconds, overflow) = try arguments.read(0, looseQuantity)
                .multipliedReportingOverflow(by: dialect.intervalUnit)
            guard !overflow, milliseconds <= intervalMillisecondsMax else {
                throw .invalidArgument(0, "the interval is longer than a year")
            }
            if dialect.intervalKeepsAutomine, milliseconds == 0, try context.isAutomining() { return }
            try await context.apply(.miningMode(milliseconds == 0 ? .byHand : .every(milliseconds)))
        }
    }
    let getter = RPCMethod(
        "anvil_getIntervalMining", "Returns the block interval in whole seconds, or null if there is none.",
        result: "number or null",
        .reading { _, writer throws(RPCError) in
            guard case .every(let milliseconds) = try context.miningMode(at: context.chain.headHeight) else {
                return writer.null()
            }
            writer.number(milliseconds / 1_000)
        })
    let manual = "With 0, blocks are mined only on request."
    return [getter] + setter("anvil_setIntervalMining", "Sets the block interval in seconds. \(manual)", "seconds")
        + setter(
            "evm_setIntervalMining",
            "Sets the block interval in milliseconds, or in seconds on a network like anvil. \(manual)", "interval")
}

private let intervalMillisecondsMax: UInt64 = 366 * 86_400_000

extension RPCContext {
    fileprivate func isAutomining() throws(RPCError) -> Bool { try miningMode(at: chain.headHeight) == .onDemand }

    /// Mines as the options in argument 0 say, and returns the heights of the new blocks.
    fileprivate func mine(_ arguments: Arguments, blocksMax: UInt64) async throws(RPCError) -> Range<Height> {
        let (timestamp, blocks) = try arguments.readOptional(0, miningOptions) ?? (nil, 1)
        guard blocks <= blocksMax else { throw .invalidArgument(0, "expected at most \(blocksMax) blocks") }
        guard let timestamp else { return try await mine(blocks) }
        return try await mine(blocks, after: [nextTimestamp(timestamp, in: cheatCodes.tool)])
    }
}
