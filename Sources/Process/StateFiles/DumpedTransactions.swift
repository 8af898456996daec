import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCServer
import Synchronization

/// What a dump needs of the transactions of a sealed block. Traces are not stored, so the block is executed again.
struct DumpedTransactions: Sendable {
    /// The items of the dump's `transactions`.
    private(set) var items: [Bytes] = []
    /// The accounts and storage slots that they have read.
    let touched: [Address: Set<UInt256>]

    var byteCount: Int {
        let words: Int = touched.values.reduce(touched.count) { $0 + $1.count }
        return items.reduce(words * MemoryLayout<UInt256>.size) { $0 + $1.count }
    }

    init(of block: LoadedBlock, in context: any ChainQueries, traceTimeout: Duration) throws(RPCError) {
        let (senders, receipts): ([Address], [Receipt]) = (try block.senders(), try block.receipts())
        let state: TouchRecorder = .init(context.chain)
        // A block whose state was pruned has no traces.
        let calls: [CallTracer.Call?] =
            block.header.number > context.chain.oldestState
            ? try Self.calls(in: block, on: state, context, within: .after(traceTimeout)) : senders.map { _ in nil }
        let untraced: [Int: DumpedChanges] = try DumpedChanges.ofUntraced(in: block, calls, context.chain)
        for (index, transaction) in block.block.transactions.enumerated() {
            let (receipt, call): (Receipt, CallTracer.Call?) = (receipts[index], calls[index])
            let created: Address? =
                transaction.isCreation ? createAddress(sender: senders[index], nonce: transaction.nonce) : nil
            let gas: Gas = receipt.cumulativeGasUsed - (index == 0 ? 0 : receipts[index - 1].cumulativeGasUsed)
            let exit: String = call.map(DumpedCalls.exit) ?? (receipt.succeeded ? "Stop" : "Revert")
            let info: JSONValue = [
                "transaction_hash": .string(transaction.hash.hex), "transaction_index": .integer(index),
                "from": .string(senders[index].hex),
                "to": Self.json(transaction.to?.hex), "contract_address": Self.json(created?.hex),
                "traces": .array(call.map { DumpedCalls($0).nodes } ?? []), "exit": .string(exit),
                "out": Self.json(call?.output.hex),
                "nonce": .integer(transaction.nonce), "gas_used": .integer(gas),
            ]
            let item: JSONValue = [
                "info": info.setting(untraced[index]?.fields ?? [:]), "receipt": Self.json(receipt),
                "block_hash": .string(block.hash.hex),
                "block_number": .integer(block.header.number),
            ]
            items.append(item.dumpText)
        }
        touched = context.origin == nil ? [:] : state.touched.withLock { $0 }
    }

    /// Nil for a transaction whose trace exceeds the limits. That must not keep the state from being saved.
    private static func calls(
        in block: LoadedBlock, on state: TouchRecorder, _ context: any ChainQueries, within limit: TimeLimit
    ) throws(RPCError)
        -> [CallTracer.Call?]
    {
        let (senders, profile): ([Address], ChainProfile) = (
            try block.senders(), try context.profile(at: block.header.number)
        )
        var found: [CallTracer.Call?] = senders.map { _ in nil }
        do throws(CallError) {
            var replay: BlockReplay = try .init(block.block, senders: senders, on: state, under: profile, within: limit)
            for index in senders.indices {
                var group: TracerGroup = .init(calls: CallTracer(.init(logs: true)))
                _ = try replay.stage.run(replay.message(index), watchedBy: &group, within: limit)
                if group.calls?.isTruncated == false { found[index] = group.calls?.outermost }
            }
        } catch {
            guard limit.isOver, !Task.isCancelled else { throw error.whileTracing }
        }
        return found
    }

    private static func json(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }

    private static func json(_ receipt: Receipt) -> JSONValue {
        let logs: [JSONValue] = receipt.logs.map {
            ["address": .string($0.address.hex), "topics": .texts($0.topics.map(\.hex)), "data": .string($0.data.hex)]
        }
        return [
            "type": .quantity(UInt64(receipt.kind.forEthereum.rawValue)),
            "status": .quantity(receipt.succeeded ? 1 : 0),
            "cumulativeGasUsed": .quantity(receipt.cumulativeGasUsed), "logs": .array(logs),
            "logsBloom": .string(receipt.bloom.bytes.hex),
        ]
    }
}

private final class TouchRecorder: StateHistory {
    private let base: any StateHistory
    let touched: Mutex<[Address: Set<UInt256>]> = Mutex([:])

    init(_ base: any StateHistory) { self.base = base }

    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        touched.withLock { $0[address, default: []].formUnion([]) }
        return try base.account(address, at: height)
    }

    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        touched.withLock { $0[address, default: []].formUnion([slot]) }
        return try base.storage(address, slot, at: height)
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? { try base.header(at: height) }
    func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32? { try base.hash(ofBlockAt: height) }
    func amendments(above height: Height) throws(ChainReadError) -> Amendments { try base.amendments(above: height) }
    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes { try base.code(hash) }
    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        try base.hasStorage(address, at: height)
    }
}
