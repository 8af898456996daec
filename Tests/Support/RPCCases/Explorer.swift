package import Calls
package import Chain
import ChainRPC
import EVM
package import EthRPC
import EthereumChain
package import JSON
import NIOCore
import Primitives
package import RPCServer
package import SampleChain
import Validation

/// Asks a chain what Otterscan asks, and holds the answers to what every block of it says.
package struct Explorer: Sendable {
    package let chain: any ChainReader
    private let rpc: LocalRPC

    package init(
        _ chain: any ChainReader, node: any NodeService, profile: ChainProfile,
        _ limit: (inout RPCLimits) -> Void = { _ in }
    ) {
        var configuration = RPCConfiguration(port: 0, clientVersion: "Firetower/test", profile: profile)
        configuration.limits.traceTimeout = .seconds(300)
        limit(&configuration.limits)
        self.chain = chain
        rpc = LocalRPC(configuration, chain: chain, node: node)
    }

    /// Over blocks of our own chain that were really executed.
    ///
    /// - Parameter candidates: What the next block of the chain is made of, which has this index.
    package init(
        _ sample: SampleChain, blocks count: Int, _ limit: (inout RPCLimits) -> Void = { _ in },
        of candidates: (SampleChain, Int) throws -> [SentTransaction]
    ) throws {
        let chain = try SampleReader(sample, blocks: count, of: candidates)
        let node = SampleNode(council: sample.genesis.council)
        self.init(chain, node: node, profile: ChainProfile(sample.spec), limit)
    }

    /// Over eight blocks that `seed` draws; every third is empty. With every other seed those who send are paid for blocks.
    package static func random(seed: UInt64) throws -> Explorer {
        var random = SeededRandom(seed: seed)
        return try Explorer(.withContracts(paysSenders: seed.isMultiple(of: 2)), blocks: 8) { chain, index in
            index % 3 == 1 ? [] : try chain.randomCalls(7, using: &random)
        }
    }

    /// The whole answer, which has a result or an error.
    package func answer(_ method: String, _ parameters: JSONValue...) async throws -> JSONValue {
        try await answer(method, parameters)
    }

    package func answer(_ method: String, _ parameters: [JSONValue]) async throws -> JSONValue {
        var writer = JSONWriter()
        writer.value(["jsonrpc": "2.0", "id": .integer(1), "method": .string(method), "params": .array(parameters)])
        return try JSONParser.parse(await rpc.answer(Bytes(writer.finish().readableBytesView)))
    }

    /// A transaction and whom it concerns: who sent and who got it, what it created, whose logs it left.
    private struct Mention {
        let hash: Hash32
        let sender: Address
        let nonce: UInt64
        let parties: Set<Address>
        let authorities: [Address]
    }

    /// All transactions whose block was executed here, oldest first.
    private func mentions() throws -> [Mention] {
        var mentions: [Mention] = []
        for height in stride(from: chain.oldestState + 1, through: chain.headHeight, by: 1) {
            guard let block = try chain.block(at: height), let receipts = try chain.receipts(at: height) else {
                continue
            }
            for ((transaction, sender), receipt) in zip(zip(block.transactions, try chain.senders(of: block)), receipts)
            {
                let target = transaction.to ?? createAddress(sender: sender, nonce: transaction.nonce)
                mentions.append(
                    Mention(
                        hash: transaction.hash, sender: sender, nonce: transaction.nonce,
                        parties: Set([sender, target] + receipt.logs.map(\.address)),
                        authorities: transaction.content.authorizations.compactMap { $0.recoverAuthority() }))
            }
        }
        return mentions
    }

    /// All pages of an account's transactions, put together in the order in which Otterscan shows them.
    private func pages(
        of account: Address, size: Int, isForward: Bool
    ) async throws -> (hashes: [String], fault: String?) {
        let method = "ots_searchTransactions" + (isForward ? "After" : "Before")
        let (first, last) = isForward ? ("lastPage", "firstPage") : ("firstPage", "lastPage")
        // If the early blocks were not executed, no page is the oldest, and a search cannot reach them.
        let isWhole: Bool = chain.oldestState == 0
        var hashes: [String] = []
        var start: JSONValue = .integer(isForward ? Int(chain.oldestState) : 0)
        var isFirst: Bool = isWhole || !isForward
        while true {
            let page = try await answer(method, .string(account.hex), start, .integer(size))
            guard let result = page["result"], let found = result["txs"]?.array else {
                return (hashes, isWhole || isForward ? "\(method) of \(account): \(page)" : nil)
            }
            let new = found.compactMap { $0["hash"]?.string }
            let receipts = result["receipts"]?.array?.compactMap { $0["transactionHash"]?.string }
            guard result[first] == .bool(isFirst), receipts == new else {
                return (hashes, "\(method) of \(account) from \(start) on has a wrong \(first) or other receipts")
            }
            hashes = isForward ? new + hashes : hashes + new
            if result[last] == true { return (hashes, nil) }
            guard new.count >= size || !isWhole, let edge = isForward ? found.first : found.last,
                let height = edge["blockNumber"]
            else { return (hashes, "\(method) of \(account) gives \(new.count) and says that there are more") }
            (start, isFirst) = (height, false)
        }
    }

    /// What Otterscan would be told wrongly, in words.
    package func differences(pageSize: Int) async throws -> [String] {
        let mentions = try mentions()
        let places = Dictionary(uniqueKeysWithValues: mentions.enumerated().map { ($1.hash.hex, $0) })
        var differences: [String] = []
        for mention in mentions {
            let found = try await answer(
                "ots_getTransactionBySenderAndNonce", .string(mention.sender.hex), .string(mention.nonce.quantity))
            if found["result"] != .string(mention.hash.hex) { differences.append("\(mention) is not found: \(found)") }
        }
        for account in mentions.reduce(into: Set<Address>(), { $0.formUnion($1.parties) }).sorted() {
            let backward = try await pages(of: account, size: pageSize, isForward: false)
            let forward = try await pages(of: account, size: pageSize, isForward: true)
            differences += [backward.fault, forward.fault].compactMap(\.self)
            if backward.hashes != forward.hashes { differences.append("\(account) has two histories") }
            let order = backward.hashes.map { places[$0] ?? -1 }
            if order != Set(order).sorted(by: >) { differences.append("\(account) has no order: \(order)") }
            let wanted = mentions.indices.filter { mentions[$0].parties.contains(account) }
            if !Set(wanted).isSubset(of: order) { differences.append("\(account) lacks some of \(wanted): \(order)") }
            for place in Set(order).subtracting(wanted) {
                let trace = try await answer("ots_traceTransaction", .string(mentions[place].hash.hex))["result"]
                let ends = trace?.array?.flatMap { [$0["from"], $0["to"]] } ?? []
                if !ends.contains(.string(account.hex)), !mentions[place].authorities.contains(account) {
                    differences.append("\(account) is not in \(mentions[place])")
                }
            }
        }
        return differences
    }
}
