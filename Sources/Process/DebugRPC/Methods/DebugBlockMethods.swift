import Calls
import Chain
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// debug_* about whole blocks: those that were refused, and what it takes to execute one elsewhere.
package func debugBlockMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.debug_getBadBlocks,
            "Returns the most recent invalid blocks that this node has seen, newest first.",
            result: "array of objects: block, hash, rlp",
            .asking { _, writer throws(RPCError) in
                writer.beginArray()
                for report in await context.node.badBlocks() {
                    try writer.badBlock(report, in: context)
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            DebugMethod.debug_executionWitness, "Returns the witness needed to execute a block without the full state.",
            [.required("block", .blockOrHash)], result: "object: headers, codes, state, keys",
            .reading { arguments, writer throws(RPCError) in
                try context.witness(arguments.blockOrHash(0), as: context.tool(arguments), to: &writer)
            }),
    ]
}

private let witnessHeadersMax: Height = 256
private let witnessAddressesMax: Int = 10_000

extension RPCContext {
    /// The witness's keys and all other addresses. In a larger state these are left out: no execution needs them.
    private func wideKeys(of witness: ExecutionWitness, at height: Height) throws(RPCError) -> [Bytes] {
        do throws(ChainReadError) {
            let addresses: [Address] = try chain.withoutOverrides.addresses(at: height, countMax: witnessAddressesMax)
            return Set(witness.keys + addresses.map(\.bytes)).sorted { $0.lexicographicallyPrecedes($1) }
        } catch {
            guard case .notRetained = error else { throw error.inRPCTerms }
            return witness.keys
        }
    }

    fileprivate func witness(_ reference: BlockReference, as tool: ToolProfile, to writer: inout JSONWriter)
        throws(RPCError)
    {
        guard let height = try height(of: reference) else { throw .blockNotFound(reference) }
        guard height > 0 else { throw .server("block number 0 found, but parent missing") }
        let found = try reading { () throws(ChainReadError) in try chain.witness(ofBlockAt: height) }
        guard let witness = found else { throw .blockNotFound(.height(height)) }
        let keys: [Bytes] = tool.hasWideWitnesses ? try wideKeys(of: witness, at: height - 1) : witness.keys
        let oldest: Height =
            tool.hasWideWitnesses
            ? max(height - min(height, witnessHeadersMax), firstHeight) : witness.oldestBlock ?? height
        writer.beginObject()
        writer.name("headers")
        writer.beginArray()
        // The parent, and whatever leads from it to the oldest block that code asked for.
        for number in stride(from: height - 1, through: min(oldest, height - 1), by: -1) {
            guard let header = try reading({ () throws(ChainReadError) in try chain.header(at: number) }) else {
                throw .internalError("block \(number) is missing")
            }
            if tool.hasWideWitnesses { writer.hex(header.rlp) } else { writer.headerObject(header, hash: header.hash) }
        }
        writer.endArray()
        for (name, list) in [
            ("codes", witness.codes), ("state", witness.state), ("keys", keys),
        ] as [(StaticString, [Bytes])] {
            writer.name(name)
            writer.beginArray()
            for bytes in list {
                writer.hex(bytes)
                try writer.checkSize()
            }
            writer.endArray()
        }
        writer.endObject()
    }
}

extension JSONWriter {
    fileprivate mutating func badBlock(_ report: BadBlockReport, in context: RPCContext) throws(RPCError) {
        // Who signed may be just what is wrong.
        let senders = report.block.transactions.map { (try? $0.recoverSender()) ?? .zero }
        beginObject()
        name("block")
        try block(
            LoadedBlock(report.block, chain: context.chain, profile: context.profile, senders: senders), hydrated: true)
        name("hash")
        hex(report.block.hash)
        name("rlp")
        hex(report.block.rlp)
        endObject()
    }
}
