import Chain
import ChainClient
import Fixtures
import JSON
import Primitives
import Providers
import Testing

@Suite struct UpstreamClientTests {
    private static let chain = ProvidedBlock.chain(of: 40, logCount: 2)
    private static let blocks = (0..<40).map { RawRequest("eth_getBlockByNumber", .quantity($0), false) }
    private static let logs = RawRequest("eth_getLogs", ["fromBlock": "0x0", "toBlock": .quantity(39)])
    private static let retries = RetryPolicy(retries: 5, backoff: .milliseconds(100))
    private let clock = ProviderClock()

    private func client(_ providers: [SimulatedProvider], followsHead: Bool = false) throws -> UpstreamClient {
        var options = UpstreamClient.Options()
        (options.clock, options.followsHead) = (clock, followsHead)
        let client = UpstreamClient(try providers.map { try $0.upstream() }, options)
        if !followsHead { client.pin(Self.chain[39].hash, at: 39) }
        return client
    }

    @Test func `a fork reads exactly its own chain from providers that lag, throttle, die and have limits`()
        async throws
    {
        let other = ProvidedBlock.chain(of: 50, from: 100, logCount: 1)
        var counts: [String: Int] = [:]
        for seed in 0..<SearchSize.of(UInt64(300)) {
            var random = SeededGenerator(seed: seed)
            let sound = (0..<random.pick(1...3)).map { _ in SimulatedProvider(Self.chain, seed: random.next()) }
            let client = try client(random.shuffled(sound + (seed % 2 == 0 ? [SimulatedProvider(other)] : [])))
            for _ in 0..<3 {
                let survivor = random.oneOf(sound)
                for provider in sound {
                    provider.change {
                        ($0.isDown, $0.throttling) = (
                            provider !== survivor && random.pick(0...1) == 0, random.pick(0...20)
                        )
                        ($0.rangeMax, $0.logsMax) = (random.oneOf([7, 100]), random.oneOf([9, 100]))
                        // Lag shows only if the logs and the pinned block come in one batch, so these seeds keep batches.
                        guard seed % 3 != 0 else { return ($0.lagging, $0.throttling) = (20, 0) }
                        ($0.batchMax, $0.batchRefusal) = (
                            random.oneOf([1, 3, 100]), random.oneOf(SimulatedProvider.BatchRefusal.allCases)
                        )
                    }
                }
                let found = await client.ask(
                    [Self.logs] + Self.blocks, retrying: .init(retries: 20, backoff: .seconds(1)))
                let isRight =
                    found.map { try? $0.get() } == [.array(Self.chain.flatMap(\.logs))] + Self.chain.map(\.header)
                #expect(isRight, "seed \(seed): \(found.compactMap(\.failure).prefix(1))")
            }
            for provider in sound { counts.merge(provider.counts, uniquingKeysWith: +) }
        }
        let troubles = ["failures", "throttled", "lagged", "batches", "ranges", "results"]
        #expect(troubles.allSatisfy { counts[$0, default: 0] > 10 }, "\(counts)")
    }

    @Test(arguments: SimulatedProvider.BatchRefusal.allCases)
    func `a batch limit is learned, however it is reported`(refusal: SimulatedProvider.BatchRefusal) async throws {
        let provider = SimulatedProvider(Self.chain)
        provider.change { ($0.batchMax, $0.batchRefusal) = (3, refusal) }
        let client = try client([provider])
        for _ in 0..<40 {
            let found = await client.ask(Array(Self.blocks.prefix(10)), retrying: Self.retries)
            #expect(try found.map { try $0.get() } == Self.chain.prefix(10).map(\.header))
        }
        // Without learning, each of the 40 requests would be refused twice.
        #expect(provider.counts["batches", default: 0] < 50)
        #expect((clock.elapsed > .zero) == (refusal == .rate))
    }

    @Test func `batches stay whole, and all get through, if the provider counts requests`() async throws {
        let provider = SimulatedProvider(Self.chain)
        provider.change { $0.pace = (clock, .milliseconds(250), .zero) }
        let calls = Array(repeatElement(Self.blocks, count: 10).joined())
        #expect(try await client([provider]).ask(calls, retrying: Self.retries).allSatisfy { $0.failure == nil })
        #expect(clock.elapsed < .milliseconds(300) * (calls.count / 10))
    }

    @Test(arguments: ["eth_getLogs", "klay_getLogs", "kaia_getLogs"])
    func `a range is split whatever its tags and the name of its method`(method: String) async throws {
        let provider = SimulatedProvider(Self.chain)
        provider.change { $0.rangeMax = 3 }
        let client = try client([provider])
        let ranges: [(JSONValue, ClosedRange<Int>)] = [
            (["fromBlock": "earliest", "toBlock": "finalized"], 0...19), (["fromBlock": 2, "toBlock": "safe"], 2...29),
            (["fromBlock": "finalized", "toBlock": "pending"], 19...39), (["fromBlock": "safe"], 29...39),
            (["fromBlock": "0x5", "toBlock": .null], 5...39), (["toBlock": "latest"], 39...39),
        ]
        for (filter, heights) in ranges {
            let found = await client.ask([RawRequest(method, filter)], retrying: Self.retries)[0]
            #expect(try found.get() == .array(Self.chain[heights].flatMap(\.logs)), "\(filter)")
        }
    }

    @Test(arguments: [false, true], [false, true])
    func `logs that will be cached are confirmed by receipts`(isCutOff: Bool, hasBlockReceipts: Bool) async throws {
        // This bloom cannot show that a log is missing.
        let block = ProvidedBlock(after: Self.chain, serial: 99, logCount: 3, bloom: .empty)
        let provider = SimulatedProvider(Self.chain + [block])
        provider.change {
            $0.omitsLastLog = isCutOff
            $0.refusals = hasBlockReceipts ? [:] : ["eth_getBlockReceipts": -32601]
        }
        let client = try client([provider])
        func logs() async throws -> UpstreamClient.BlockLogs {
            try await client.logs(
                ofBlock: block.hash, transactions: [block.hash], bloom: .empty, isKept: true, retrying: Self.retries)
        }
        #expect(try await logs() == (block.logs, true))
        provider.change { $0.refusals = ["eth_getBlockReceipts": -32601, "eth_getTransactionReceipt": -32000] }
        #expect(try await !logs().isConfirmed && clock.elapsed == .zero)
    }

    @Test func `a query that needs too many requests gets the provider's refusal`() async throws {
        let provider = SimulatedProvider(Self.chain)
        provider.change { $0.rangeMax = 10 }
        let client = try client([provider])
        let wide = RawRequest("eth_getLogs", ["fromBlock": "0x0", "toBlock": .quantity(20_000_000)])
        #expect(await client.ask([wide], retrying: Self.retries)[0].failure?.refusal?.code == -32600)
        #expect(provider.counts["eth_getLogs"] == 100)
    }

    @Test(arguments: [-32000, -32005, -32012, -32602, -32603, 7])
    func `a read with an unknown error fails over, and ends with that error after its retries`(code: Int) async throws {
        for call in [Self.blocks[3], Self.logs] {
            let (failing, start) = (SimulatedProvider(Self.chain), clock.elapsed)
            failing.change { $0.refusals = ["eth_getLogs": code] }
            let clients = [try client([failing, SimulatedProvider(Self.chain)]), try client([failing])]
            // Each URL is admitted by its pinned block first.
            _ = await clients[0].ask([Self.blocks[0]], retrying: Self.retries)
            if call != Self.logs { failing.change { $0.refusals = [call.method: code] } }
            #expect(await clients[0].ask([call], retrying: Self.retries)[0].failure == nil && clock.elapsed == start)
            #expect(await clients[1].ask([call], retrying: Self.retries)[0].failure?.refusal?.code == Int64(code))
            #expect(clock.elapsed - start == .milliseconds(3_100))
        }
    }

    @Test(arguments: [(-32000, 1), (-32602, 1), (-32005, 6), (-32603, 6)])
    func `a call is retried unless its code is that of its own failure`(code: Int, attempts: Int) async throws {
        let provider = SimulatedProvider(Self.chain)
        let client = try client([provider])
        _ = await client.ask([Self.blocks[0]], retrying: Self.retries)
        provider.change { $0.refusals = ["eth_call": code] }
        #expect(await client.ask([RawRequest("eth_call")], retrying: Self.retries)[0].failure?.isAnswer == true)
        #expect(provider.counts["eth_call"] == attempts)
    }

    @Test(arguments: [-32000, -32005, -32603], [200, 500])
    func `a refused transaction stays with its upstream`(code: Int, status: Int) async throws {
        let providers = [SimulatedProvider(Self.chain), SimulatedProvider(Self.chain)]
        providers[0].change { $0.execution = (status, ["code": .integer(code), "message": "rate limit"]) }
        let client = try client(providers, followsHead: true)
        let send: JSONValue = ["id": 1, "method": "eth_sendRawTransaction"]
        let attempt = try await client.relay(send.json(), isRepeatable: true)
        #expect(
            !client.isDoubtful(attempt, RequestKind(of: "eth_sendRawTransaction")) && client.isDoubtful(attempt, .read))
        #expect(providers.map { $0.counts["eth_sendRawTransaction"] } == [1, nil] && client.current == 0)
    }

    @Test func `a refusal of an optional method counts only while the server answers other calls`() async throws {
        let (provider, call) = (SimulatedProvider(Self.chain), RawRequest("web3_clientVersion"))
        let client = try client([provider])
        provider.change { $0.refusals = [call.method: -32012] }
        #expect(await client.askUnlessRefused([call], retrying: Self.retries)[0].failure?.cause == .unknown)
        #expect(clock.elapsed == .zero)
        provider.change { $0.refusals["eth_blockNumber"] = -32012 }
        #expect(await client.askUnlessRefused([call], retrying: Self.retries)[0].failure?.cause == .temporary)
    }

    @Test(arguments: [1, 4, 100])
    func `no nonce comes from a server that lacks the balance`(batchMax: Int) async throws {
        let (pruned, archive) = (SimulatedProvider(Self.chain), SimulatedProvider(Self.chain))
        pruned.change { ($0.isPruned, $0.batchMax) = (true, batchMax) }
        let calls = (0..<5).flatMap { account in
            ["eth_getBalance", "eth_getTransactionCount", "eth_getCode"].map {
                RawRequest($0, .integer(account), "0x27")
            }
        }
        #expect(try await client([pruned]).ask(calls, retrying: Self.retries).allSatisfy { (try? $0.get()) != "0x0" })
        #expect(
            try await client([pruned, archive]).ask(calls, retrying: Self.retries).allSatisfy {
                (try? $0.get()) == "0x07"
            })
    }

    @Test(arguments: [nil, LogsBloom.empty, LogsBloom(Bytes(repeating: 0x11, count: 256))], [0, 1] as [UInt64])
    func `receipts decide which logs a block has, whatever its bloom`(bloom: LogsBloom?, logCount: UInt64) async throws
    {
        let block = ProvidedBlock(after: Self.chain, serial: 99, logCount: logCount, bloom: bloom)
        func logs(_ provider: SimulatedProvider) async throws -> UpstreamClient.BlockLogs {
            try await client([provider]).logs(
                ofBlock: block.hash, transactions: [block.hash], bloom: block.header.bloom, retrying: Self.retries)
        }
        for seed in 0..<20 as Range<UInt64> {
            let provider = SimulatedProvider(Self.chain + [block], seed: seed)
            provider.change {
                ($0.omitsLogs, $0.refusals) = (seed > 0, seed % 2 == 0 ? [:] : ["eth_getBlockReceipts": -32600])
            }
            #expect(try await logs(provider) == (block.logs, true))
        }
        await #expect { _ = try await logs(SimulatedProvider(Self.chain)) } throws: {
            ($0 as? ProviderError)?.cause == .lagging
        }
    }

    @Test func `logs of a server that never has the pinned block are not returned`() async throws {
        let provider = SimulatedProvider(Self.chain)
        provider.change { $0.lagging = 100 }
        #expect(try await client([provider]).ask([Self.logs], retrying: Self.retries)[0].failure?.cause == .lagging)
        #expect(provider.counts["eth_getLogs"] == 6 && clock.elapsed == .milliseconds(3_100))
    }

    @Test(
        arguments: ["Mint limit reached", "rate limit", "batch too large", "try again", "header not found", "archive"],
        [200, 500])
    func `an execution error is never repeated, whatever its text`(reason: String, status: Int) async throws {
        let errors: [JSONValue] = [
            ["code": 3, "message": .string(reason)],
            ["code": -32015, "message": .string(reason)],
            ["code": -32603, "message": .string(reason), "data": ["data": "0x08c379a0"]],
            ["code": -32005, "message": .string(reason), "data": "0x"],
        ]
        for error in errors {
            let providers = [SimulatedProvider(Self.chain), SimulatedProvider(Self.chain)]
            for provider in providers { provider.change { $0.execution = (status, error) } }
            #expect(
                try await client(providers).ask([RawRequest("eth_call")], retrying: Self.retries)[0].failure?.json
                    == error)
            let send: JSONValue = ["id": 1, "method": "eth_sendRawTransaction"]
            #expect(try await !client(providers, followsHead: true).relay(send.json(), isRepeatable: true).isRepeated)
            for method in ["eth_call", "eth_sendRawTransaction"] {
                #expect(providers.map { $0.counts[method] } == [1, nil])
            }
        }
    }
}
