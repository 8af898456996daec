import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// The trace_ methods of reth and anvil that add up gas by opcode.
func opcodeGasMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.trace_transactionOpcodeGas,
            "Returns how often each opcode ran in a sealed transaction, and its gas.",
            [.required("hash", .hash)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0)) else { return writer.null() }
                var replay = try context.replay(before: found)
                try replay.stage.opcodeGas(of: replay.message(found.index), context.limits, to: &writer)
            }),
        RPCMethod(
            DebugMethod.trace_blockOpcodeGas, "Same as trace_transactionOpcodeGas, for all transactions of a block.",
            [.required("block", .looseBlock)], result: "object: blockHash, blockNumber, transactions",
            .reading { arguments, writer throws(RPCError) in
                let block: LoadedBlock = try context.tracedBlock(arguments.looseBlock(0), as: context.tool(arguments))
                writer.mayGrow(context.largeAnswers, "use trace_transactionOpcodeGas")
                writer.beginObject()
                writer.name("blockHash")
                writer.hex(block.hash)
                writer.name("blockNumber")
                writer.number(block.header.number)
                writer.name("transactions")
                writer.beginArray()
                try context.eachMessage(in: block) { message, stage throws(RPCError) in
                    try stage.opcodeGas(of: message, context.limits, to: &writer)
                }
                writer.endArray()
                writer.endObject()
            }),
    ]
}

extension TraceStage {
    fileprivate mutating func opcodeGas(
        of message: TracedMessage, _ limits: RPCLimits, to writer: inout JSONWriter
    ) throws(RPCError) {
        let group: TracerGroup = try watch(message, by: [.opcodeGas], limits, for: limits.traceTimeout).group
        guard let totals = group.opcodeGas?.totals else { throw .internalError("the opcodes were not counted") }
        let rows: [JSONValue] = totals.sorted { $0.key < $1.key }.map { opcode, total in
            [
                "opcode": .string(Opcode.traceName(opcode, at: message.context.block.fork)),
                "count": .integer(total.count),
                "gasUsed": .integer(Int(clamping: total.gasUsed)),
            ]
        }
        writer.value(["transactionHash": .string(message.transaction.hash.hex), "opcodeGas": .array(rows)])
        try writer.checkSize()
    }
}
