import Chain
import ChainAccess
import ChainClient
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ShardAgents

// The router's blocks, transactions, receipts and logs as JSON. What the index lacks is asked of the chains.
extension ShardRouter {
    private static func requireRetained(_ height: Height, from first: Height) throws(RPCError) {
        guard height < first else { return }
        throw .server(
            "the router keeps the latest \(RouterIndex.transactionsMax.grouped) transactions, from block \(first) on: "
                + "ask the shards for older ones")
    }

    func block(_ reference: BlockReference) async throws(RPCError) -> RouterBlock? {
        guard let height = try await height(of: reference) else { return nil }
        let (block, first) = try await indexed { ($0.head < height ? nil : $0.blocks[Int(height)], $0.firstRetained) }
        try Self.requireRetained(height, from: first)
        return block
    }

    /// - Parameter inFull: Nil leaves the transactions out.
    func json(of block: RouterBlock, transactions inFull: Bool?) async throws(RPCError) -> JSONValue {
        let request: RawRequest = EthAPI.block(.hash(block.summary.hash)).raw
        guard case .object(var members) = try await ask(root, request) else { return .null }
        members["gasUsed"] = .quantity(block.gasUsed)
        members["gasLimit"] = .quantity(block.gasLimit)
        members["logsBloom"] = .string(LogsBloom(block.logs.map(\.log)).bytes.hex)
        members["baseFeePerGas"] = "0x0"
        members["transactions"] = inFull == false ? .array(block.transactions.map { .string($0.hash.hex) }) : nil
        if inFull == true {
            members["transactions"] = .array(try await transactions(Array(block.transactions.indices), of: block))
        }
        return .object(members)
    }

    /// What the senders' shards say about these transactions.
    private func fetch<Value>(
        _ method: MethodDeclaration<Hash32, Value>, _ indices: [Int], of block: RouterBlock
    ) async throws(RPCError) -> [JSONValue] {
        var results: [JSONValue] = indices.map { _ in .null }
        for (number, own) in Dictionary(grouping: indices.indices, by: { block.transactions[indices[$0]].shard }) {
            let calls: [RawRequest] = own.map { method(block.transactions[indices[$0]].hash).raw }
            let answers = try await relaying { () throws(ChainError) in try await shard(number).request(calls) }
            guard !answers.contains(.null) else { throw .server("a ranger of shard \(number) is behind: try again") }
            for (position, answer) in zip(own, answers) { results[position] = answer }
        }
        return results
    }

    func transactions(_ indices: [Int], of block: RouterBlock) async throws(RPCError) -> [JSONValue] {
        zip(indices, try await fetch(EthAPI.transaction, indices, of: block)).map {
            $1.setting(block.inclusion(of: $0))
        }
    }

    /// - Parameter indices: In ascending order.
    func receipts(_ indices: [Int], of block: RouterBlock) async throws(RPCError) -> [JSONValue] {
        var (gas, counted): (Gas, Int) = (0, 0)
        // The first logs of a transaction that uses `send` can be in earlier blocks.
        let heights: Set<Height> = Set(indices.flatMap { block.transactions[$0].logs }.map(\.height))
        let earlier: [RouterBlock] = try await indexed { index in
            heights.filter { $0 < min(block.summary.height, index.head + 1) }.map { index.blocks[Int($0)] }
        }
        return zip(indices, try await fetch(EthAPI.receipt, indices, of: block)).map { index, receipt in
            let entry: RoutedTransaction = block.transactions[index]
            gas = block.transactions[counted...index].reduce(gas) { $0 + $1.gasUsed }
            counted = index + 1

            var changes: [String: JSONValue] = block.inclusion(of: index)
            (changes["status"], changes["cumulativeGasUsed"]) = (entry.succeeded ? "0x1" : "0x0", .quantity(gas))
            changes["logs"] = .array(
                entry.logs.map { log in (earlier.first { $0.summary.height == log.height } ?? block).json(of: log) })
            changes["logsBloom"] = .string(LogsBloom(entry.logs.map(\.log)).bytes.hex)
            if !entry.reason.isEmpty { changes["revertReason"] = .string(entry.reason.hex) }
            return receipt.setting(changes)
        }
    }

    func receipt(of hash: Hash32) async throws(RPCError) -> JSONValue {
        guard let (block, index) = try await indexed({ .some($0.place(of: hash)) }) else { return .null }
        return try await receipts([index], of: block)[0]
    }

    func writeTransaction(_ hash: Hash32, to writer: inout JSONWriter) async throws(RPCError) {
        // Read first, because a transaction leaves the pool after it has entered the index.
        let pooled: RouterPool.Entry? = pool.entry(hash)
        let (place, home) = try await indexed { ($0.place(of: hash), $0.shard(ofFinal: hash)) }
        if let (block, index) = place {
            writer.value(try await transactions([index], of: block)[0])
        } else if let pooled {
            writer.transaction(pooled.transaction, sender: pooled.sender, in: nil, at: nil)
        } else if let home {
            let found: JSONValue = try await ask(shard(home), EthAPI.transaction(hash).raw)
            guard found != .null else { throw .server("a ranger of shard \(home) is behind: try again") }
            writer.value(
                found.setting(["blockHash": .null, "blockNumber": .null, "transactionIndex": .null]))
        } else {
            writer.null()
        }
    }

    func logs(matching filter: LogFilter) async throws(RPCError) -> JSONValue {
        let (from, to): (BlockReference, BlockReference) = filter.bounds
        guard let first = try await height(of: from) else {
            if case .hash = from { throw .server("unknown block") }
            return []
        }
        let last: Height? = try await height(of: to)
        guard first <= last ?? .max else { throw .invalidParameters("invalid block range params") }
        return .array(try await logs(matching: filter, from: first, through: last ?? .max))
    }

    func logs(matching filter: LogFilter, from first: Height, through last: Height) async throws(RPCError)
        -> [JSONValue]
    {
        let (blocks, retained) = try await indexed { index in
            (
                index.blocks.dropFirst(Int(first)).prefix { $0.summary.height <= last }.filter(\.hasLogs),
                index.firstRetained
            )
        }
        try Self.requireRetained(first, from: retained)
        var found: [JSONValue] = []
        for block in blocks {
            found += block.logs(where: filter.matches)
            guard found.count <= feed.limits.logsMax else {
                throw RPCError(code: -32005, message: "query returned more than \(feed.limits.logsMax) results")
            }
        }
        return found
    }
}

extension RouterBlock {
    var gasUsed: Gas { transactions.reduce(0) { $0 + $1.gasUsed } }
    /// Of all shards together.
    var gasLimit: Gas { summary.gasLimit * UInt64(heights.count) }

    fileprivate func inclusion(of index: Int) -> [String: JSONValue] {
        [
            "blockHash": .string(summary.hash.hex), "blockNumber": .quantity(summary.height),
            "blockTimestamp": .quantity(summary.timestamp), "transactionIndex": .quantity(UInt64(index)),
        ]
    }

    fileprivate func json(of entry: RoutedLog) -> JSONValue {
        let index: Int =
            transactions.dropFirst(entry.position).firstIndex { $0.hash == entry.transaction } ?? entry.position
        return JSONValue.object(inclusion(of: index)).setting([
            "address": .string(entry.log.address.hex), "topics": .array(entry.log.topics.map { .string($0.hex) }),
            "data": .string(entry.log.data.hex), "transactionHash": .string(entry.transaction.hex),
            "logIndex": .quantity(UInt64(entry.index)), "removed": false,
        ])
    }

    func logs(where isWanted: (Log) -> Bool) -> [JSONValue] { logs.filter { isWanted($0.log) }.map(json) }
}
