import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

private let tracedBlocksMax: Height = 1_000
/// The most accounts, and the most storage slots, that a search for modified accounts compares.
private let comparedEntriesMax: Int = 100_000

/// The debug_ methods that Kaia has besides those of `table`.
func kaiaDebugMethods(_ context: RPCContext, besides table: [RPCMethod]) -> [RPCMethod] {
    let forms: [(method: DebugMethod, kind: Parameter.Kind)] = [
        (.debug_getModifiedAccountsByNumber, .looseBlock), (.debug_getModifiedAccountsByHash, .hash),
    ]
    var rows: [RPCMethod] = forms.map { method, kind in
        RPCMethod(
            method,
            "Returns the accounts that differ between two blocks, or that one block has changed.",
            [.required("first", kind), .optional("last", kind)], result: "array of addresses",
            .reading { arguments, writer throws(RPCError) in writer.addresses(try context.modifiedAccounts(arguments)) }
        )
    }
    rows.append(
        RPCMethod(
            DebugMethod.debug_getBlockRlp, "Like debug_getRawBlock, without the prefix 0x.",
            [.required("block", .looseBlock)],
            result: "text",
            .reading { arguments, writer throws(RPCError) in
                let block: LoadedBlock = try context.sealedHere(arguments.looseBlock(0))
                writer.string(String(block.block.rlp.hex.dropFirst(2)))
            }))
    if let trace = table.row("debug_traceBlockByHash") { rows.append(rangeTraceMethod(context, trace)) }
    // In anvil's place, debug_getModifiedAccountsByNumber is anvil's.
    return rows.filter { table.row($0.name) == nil }
}

private func rangeTraceMethod(_ context: RPCContext, _ trace: RPCMethod) -> RPCMethod {
    RPCMethod(
        DebugMethod.debug_traceBlockByNumberRange,
        "Returns the traces of up to \(tracedBlocksMax.grouped) blocks, keyed by decimal block number.",
        [.required("first", .looseBlock), .required("last", .looseBlock)] + trace.parameters.dropFirst(),
        result: "object of objects: block, hash, traces",
        .asking { arguments, writer throws(RPCError) in
            let first: Height = try context.stateHeight(arguments.looseBlock(0))
            let last: Height = try context.stateHeight(arguments.looseBlock(1))
            guard first <= last, last - first < tracedBlocksMax else {
                throw .invalidParameters(
                    "expected a range of 1 to \(tracedBlocksMax.grouped) blocks, found blocks \(first) to \(last)")
            }
            writer.beginObject()
            for height in first...last {
                let hash: Hash32 = try context.sealedHere(.height(height)).hash
                writer.name(text: String(height))
                writer.beginObject()
                writer.name("block")
                writer.quantity(height)
                writer.name("hash")
                writer.hex(hash)
                writer.name("traces")
                try await trace.run([.string(hash.hex), arguments[2] ?? .null], as: arguments, &writer)
                writer.endObject()
            }
            writer.endObject()
        })
}

extension RPCContext {
    /// A block whose content this node has, unlike the pinned block of a fork.
    fileprivate func sealedHere(_ reference: BlockReference) throws(RPCError) -> LoadedBlock {
        guard let block = try block(reference) else { throw .missingKaiaBlock(reference) }
        guard origin == nil || block.header.number > firstHeight else {
            throw .server("block \(firstHeight) is the origin's: use debug_getRawBlock or debug_traceBlockByNumber")
        }
        return block
    }

    fileprivate func modifiedAccounts(_ arguments: Arguments) throws(RPCError) -> [Address] {
        guard origin == nil else {
            throw .server("the accounts of a fork cannot be listed: use prestateTracer with diffMode")
        }
        var first: Height = try stateHeight(arguments.looseBlock(0))
        let last: Height = try arguments[1] == nil ? first : stateHeight(arguments.looseBlock(1))
        if arguments[1] == nil {
            guard first > 0 else { throw .server("block 0 has no parent") }
            first -= 1
        }
        guard first < last else { throw .server("the first block (\(first)) must be before the last (\(last))") }
        return try reading { () throws(ChainReadError) in try chain.withoutOverrides.accounts(differing: first, last) }
    }
}

extension ChainReader {
    fileprivate func accounts(differing first: Height, _ last: Height) throws(ChainReadError) -> [Address] {
        var slotsLeft: Int = comparedEntriesMax
        func differs(_ address: Address) throws(ChainReadError) -> Bool {
            guard try account(address, at: first) == account(address, at: last) else { return true }
            let known: Set<UInt256> = try Set(
                slots(of: address, at: first, countMax: comparedEntriesMax)
                    + slots(of: address, at: last, countMax: comparedEntriesMax))
            slotsLeft -= known.count
            guard slotsLeft >= 0 else {
                throw .notRetained("the state has more than \(comparedEntriesMax.grouped) storage slots to compare")
            }
            for slot in known where try storage(address, slot, at: first) != storage(address, slot, at: last) {
                return true
            }
            return false
        }
        let known: [Address] =
            try addresses(at: first, countMax: comparedEntriesMax) + addresses(at: last, countMax: comparedEntriesMax)
        var found: [Address] = []
        for address in Set(known).sorted() where try differs(address) { found.append(address) }
        return found
    }
}
