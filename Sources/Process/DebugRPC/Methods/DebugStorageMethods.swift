import Calls
import Chain
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// debug_storageRangeAt: what an account stores, a page at a time.
package func debugStorageMethods(_ context: RPCContext) -> [RPCMethod] {
    let cache: SlotOrderCache = SlotOrderCache(context)
    return [
        RPCMethod(
            DebugMethod.debug_storageRangeAt,
            "Returns a range of an account's storage before a transaction of a block, ordered by slot hash.",
            [
                .required("block", .blockOrHash), .required("index", .count), .required("address", .address),
                .required("start", .data), .required("limit", .count),
            ], result: "object: storage, nextKey",
            .reading { arguments, writer throws(RPCError) in
                let range = StorageRange(
                    address: try arguments.address(2), start: try arguments.read(3, hashPrefixArgument),
                    countMax: try min(arguments.read(4, countArgument), context.limits.storageRangeMax))
                let index = try arguments.read(1, countArgument)
                try context.write(
                    range, beforeTransaction: index, of: arguments.blockOrHash(0), using: cache, to: &writer)
            })
    ]
}

/// Which slots of whom.
private struct StorageRange {
    let address: Address
    /// The least hash of a slot.
    let start: Hash32
    let countMax: Int
}

extension RPCContext {
    fileprivate func write(
        _ range: StorageRange, beforeTransaction index: Int, of reference: BlockReference, using cache: SlotOrderCache,
        to writer: inout JSONWriter
    ) throws(RPCError) {
        let rollbackCount: Int = chain.rollbacks.count
        let block = try tracedBlock(reference)
        guard block.header.number.checkedParent != nil else { throw .server("no transaction in genesis") }
        let count = block.block.transactions.count
        // A block without transactions has a state before them all the same.
        guard index < max(count, 1) else {
            throw .server("transaction index \(index) out of range for block \(block.block.hash)")
        }
        guard try inheritedStorageRoot(of: range.address, at: block.header.number - 1) == nil else {
            throw .server(
                "a fork cannot list the storage that \(range.address) has from the origin: use eth_getStorageAt")
        }
        let stored: SlotOrder = try cache.slots(of: range.address, before: block, rollbackCount: rollbackCount)
        var replay = try replay(block)
        try tracing { () throws(CallError) in _ = try replay.run(first: index) }
        let slots = stored.merged(with: SlotOrder(replay.slotsWritten(of: range.address)), from: range.start)
        writer.beginObject()
        writer.name("storage")
        writer.beginObject()
        var (written, next) = (0, Hash32?.none)
        for (hash, slot) in slots {
            let word = try tracing { () throws(CallError) in try replay.word(range.address, slot) }
            guard !word.isZero else { continue }
            guard written < range.countMax else {
                next = hash
                break
            }
            writer.name(hex: hash)
            writer.beginObject()
            writer.name("key")
            writer.hex(slot.hash)
            writer.name("value")
            writer.hex(word.hash)
            writer.endObject()
            try writer.checkSize()
            written += 1
        }
        writer.endObject()
        writer.name("nextKey")
        if let next { writer.hex(next) } else { writer.null() }
        writer.endObject()
    }
}

/// The least of the hashes that begin with up to 32 bytes.
private func hashPrefixArgument(_ value: JSONValue) throws(JSONMismatch) -> Hash32 {
    let bytes = try dataArgument(value)
    guard bytes.count <= 32 else { throw JSONMismatch("expected at most 32 bytes, found \(bytes.count)") }
    return Hash32(bytes + Bytes(repeating: 0, count: 32 - bytes.count))
}
