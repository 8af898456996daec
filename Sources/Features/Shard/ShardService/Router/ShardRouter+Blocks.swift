import Chain
import ChainAccess
import ChainClient
import EVM
import EthRPC
import JSON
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
    func json(of block: RouterBlock, transactions inFull: Bool?) async throws(RPCError) -> JSONTree {
        let request = RPCRequest.block(withHash: block.summary.hash)
        guard case .object(var members) = try await ask(root, request) else { return .null }
        members["gasUsed"] = .quantity(block.transactions.reduce(0) { $0 + $1.gasUsed })
        members["gasLimit"] = .quantity(block.summary.gasLimit * UInt64(rules.count))
        members["logsBloom"] = .string(LogsBloom(block.transactions.flatMap(\.logs)).bytes.hex)
        members["baseFeePerGas"] = "0x0"
        members["transactions"] = inFull == false ? .array(block.transactions.map { .string($0.hash.hex) }) : nil
        if inFull == true {
            members["transactions"] = .array(try await transactions(block.transactions.indices, of: block))
        }
        return .object(members)
    }

    /// What the senders' shards say about these transactions.
    private func fetch(_ method: String, _ indices: Range<Int>, of block: RouterBlock) async throws(RPCError)
        -> [JSONTree]
    {
        var results: [JSONTree] = indices.map { _ in .null }
        for (number, own) in Dictionary(grouping: indices, by: { block.transactions[$0].shard }) {
            let calls: [RPCRequest] = own.map { RPCRequest(method, .string(block.transactions[$0].hash.hex)) }
            let answers = try await relaying { () throws(ChainError) in try await shard(number).request(calls) }
            guard !answers.contains(.null) else { throw .server("a ranger of shard \(number) is behind: try again") }
            for (index, answer) in zip(own, answers) { results[index - indices.lowerBound] = answer }
        }
        return results
    }

    func transactions(_ indices: Range<Int>, of block: RouterBlock) async throws(RPCError) -> [JSONTree] {
        zip(indices, try await fetch("eth_getTransactionByHash", indices, of: block)).map {
            $1.setting(block.inclusion(of: $0))
        }
    }

    func receipts(_ indices: Range<Int>, of block: RouterBlock) async throws(RPCError) -> [JSONTree] {
        let before = block.transactions[..<indices.lowerBound]
        var (gas, logIndex): (Gas, Int) = (
            before.reduce(0) { $0 + $1.gasUsed }, before.reduce(0) { $0 + $1.logs.count }
        )
        return zip(indices, try await fetch("eth_getTransactionReceipt", indices, of: block)).map { index, receipt in
            let entry: RoutedTransaction = block.transactions[index]
            gas += entry.gasUsed
            defer { logIndex += entry.logs.count }
            var changes: [String: JSONTree] = block.inclusion(of: index)
            (changes["status"], changes["cumulativeGasUsed"]) = (entry.succeeded ? "0x1" : "0x0", .quantity(gas))
            changes["logs"] = .array(zip(entry.logs, logIndex...).map { block.json(of: $0, in: index, number: $1) })
            changes["logsBloom"] = .string(LogsBloom(entry.logs).bytes.hex)
            if !entry.reason.isEmpty { changes["revertReason"] = .string(entry.reason.hex) }
            return receipt.setting(changes)
        }
    }

    func receipt(of hash: Hash32) async throws(RPCError) -> JSONTree {
        guard let (block, index) = try await indexed({ .some($0.place(of: hash)) }) else { return .null }
        return try await receipts(index..<index + 1, of: block)[0]
    }

    func transaction(_ hash: Hash32) async throws(RPCError) -> JSONTree {
        // Read first, because a transaction leaves the pool after it has entered the index.
        let sender: Address? = pool.entry(hash)?.sender
        let (place, home) = try await indexed { index in
            (index.place(of: hash), index.shard(ofFinal: hash) ?? sender.map { index.placement.home(of: $0).shard })
        }
        if let (block, index) = place { return try await transactions(index..<index + 1, of: block)[0] }
        guard let home else { return .null }
        let pending: JSONTree = try await ask(shard(home), RPCRequest.transaction(hash))
        return pending.setting(["blockHash": .null, "blockNumber": .null, "transactionIndex": .null])
    }

    func logs(matching filter: LogFilter) async throws(RPCError) -> JSONTree {
        let (from, to): (BlockReference, BlockReference) = filter.bounds
        guard let first = try await height(of: from) else {
            if case .hash = from { throw .server("unknown block") }
            return []
        }
        let last: Height? = try await height(of: to)
        guard first <= last ?? .max else { throw .invalidParameters("invalid block range params") }
        return .array(try await logs(matching: filter, from: first, through: last ?? .max))
    }

    func logs(matching filter: LogFilter, from first: Height, through last: Height) async throws(RPCError) -> [JSONTree]
    {
        let (blocks, retained) = try await indexed { index in
            (
                index.blocks.dropFirst(Int(first)).prefix { $0.summary.height <= last }.filter(\.hasLogs),
                index.firstRetained
            )
        }
        try Self.requireRetained(first, from: retained)
        var found: [JSONTree] = []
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
    fileprivate func inclusion(of index: Int) -> [String: JSONTree] {
        [
            "blockHash": .string(summary.hash.hex), "blockNumber": .quantity(summary.height),
            "blockTimestamp": .quantity(summary.timestamp), "transactionIndex": .quantity(UInt64(index)),
        ]
    }

    fileprivate func json(of log: Log, in index: Int, number: Int) -> JSONTree {
        JSONTree.object(inclusion(of: index)).setting([
            "address": .string(log.address.hex), "topics": .array(log.topics.map { .string($0.hex) }),
            "data": .string(log.data.hex), "transactionHash": .string(transactions[index].hash.hex),
            "logIndex": .quantity(UInt64(number)), "removed": false,
        ])
    }

    func logs(where isWanted: (Log) -> Bool) -> [JSONTree] {
        var (found, number): ([JSONTree], Int) = ([], 0)
        for (index, transaction) in transactions.enumerated() {
            for log in transaction.logs {
                if isWanted(log) { found.append(json(of: log, in: index, number: number)) }
                number += 1
            }
        }
        return found
    }
}
