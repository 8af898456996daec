import Chain
import ChainClient
import JSON
import Primitives
import Synchronization

/// A clock that advances only when somebody waits.
final class ProviderClock: UpstreamClock {
    private let start = ContinuousClock.now
    private let waited = Mutex(Duration.zero)

    var elapsed: Duration { waited.withLock(\.self) }
    var now: ContinuousClock.Instant { start + elapsed }

    func wait(_ duration: Duration) async { waited.withLock { $0 += duration } }
}

/// A block as a provider returns it. Each log has a serial number as its topic.
struct ProvidedBlock: Sendable {
    let hash: Hash32
    let header: JSONValue
    let logs: [JSONValue]

    /// That of its only transaction, which has the block's hash.
    var receipt: JSONValue {
        ["transactionHash": .string(hash.hex), "blockHash": .string(hash.hex), "logs": .array(logs)]
    }

    /// - Parameters:
    ///   - serial: Different for each block of a test.
    ///   - bloom: Nil for the right one.
    init(after chain: [ProvidedBlock], serial: UInt64, logCount: UInt64, bloom: LogsBloom? = nil) {
        let (hash, number) = (Hash32(1, 0, 0, serial), JSONValue.quantity(UInt64(chain.count)))
        let topics = (0..<logCount).map { Hash32(0, 0, serial, $0) }
        let bloom = bloom ?? LogsBloom(topics.map { Log(address: .zero, topics: [$0], data: []) })
        self.hash = hash
        header = [
            "number": number, "hash": .string(hash.hex), "parentHash": .string((chain.last?.hash ?? .zero).hex),
            "logsBloom": .string(bloom.bytes.hex), "transactions": [.string(hash.hex)],
        ]
        logs = topics.enumerated().map { index, topic in
            [
                "address": .string(Address.zero.hex), "topics": [.string(topic.hex)], "data": "0x",
                "blockNumber": number, "transactionHash": .string(hash.hex), "logIndex": .quantity(UInt64(index)),
            ]
        }
    }

    static func chain(of count: UInt64, from serial: UInt64 = 1, logCount: UInt64 = 0) -> [ProvidedBlock] {
        (serial..<serial + count).reduce(into: []) {
            $0.append(ProvidedBlock(after: $0, serial: $1, logCount: logCount))
        }
    }
}

/// The server behind one URL. It replaces the sockets of the shipped client, and nothing above them.
final class SimulatedProvider: UpstreamTransport {
    enum BatchRefusal: CaseIterable {
        case errorForEachCall, oneError, unnamedLimit, errorForFirstCall, truncation, status413, bareStatus500, rate
    }

    struct Behavior {
        var random: SeededGenerator
        var chain: [ProvidedBlock]
        var isDown = false
        /// In percent of the requests. A server that lags lacks the last three blocks.
        var throttling: UInt64 = 0
        var lagging: UInt64 = 0
        /// It serves one request in each interval.
        var pace: (clock: ProviderClock, interval: Duration, next: Duration)?
        var omitsLogs = false
        var omitsLastLog = false
        /// The code with which it refuses these methods.
        var refusals: [String: Int] = [:]
        /// Like Besu, it then returns no balance or code, but the nonce 0.
        var isPruned = false
        var batchMax: Int = .max
        var batchRefusal: BatchRefusal = .oneError
        var rangeMax: Int = .max
        var logsMax: Int = .max
        /// The HTTP status and the error of `eth_call` and `eth_sendRawTransaction`.
        var execution: (status: Int, error: JSONValue)?
        /// How often each method was called, and each trouble has occurred.
        var counts: [String: Int] = [:]
    }

    private let behavior: Mutex<Behavior>

    init(_ chain: [ProvidedBlock], seed: UInt64 = 0) {
        behavior = Mutex(Behavior(random: SeededGenerator(seed: seed), chain: chain))
    }

    var counts: [String: Int] { behavior.withLock { $0.counts } }

    func change(_ body: (inout Behavior) -> Void) { behavior.withLock { body(&$0) } }

    func upstream(isHosted: Bool = false, isPreferred: Bool = false) throws -> Upstream {
        let address = try RPCAddress(provider: isHosted ? "https://localhost" : "http://localhost")
        return Upstream(address: address, isPreferred: isPreferred, transport: self)
    }

    func post(_ request: Bytes) async throws(RPCClientError) -> RPCClient.Relayed {
        guard let document = try? JSONParser.parse(request) else { return (400, [], nil) }
        guard let (status, body) = behavior.withLock({ $0.respond(to: document) }) else {
            throw .unreachable(Endpoint(host: "localhost", port: 80), reason: "connection refused")
        }
        return (status, body.isNull ? [] : body.json(), nil)
    }
}

extension SimulatedProvider.Behavior {
    private mutating func happens(_ trouble: String, if condition: Bool) -> Bool {
        if condition { counts[trouble, default: 0] += 1 }
        return condition
    }

    /// Its text says nothing true, and differs each time.
    private mutating func error(_ code: Int, for call: JSONValue = .null) -> JSONValue {
        let words = [
            "rate limit", "batch", "reverted", "block range", "pruned", "header not found", "api key", "zebra",
        ]
        let message = "\(random.oneOf(words)) \(random.oneOf(words))"
        return ["id": call["id"] ?? .null, "error": ["code": .integer(code), "message": .string(message)]]
    }

    fileprivate mutating func respond(to request: JSONValue) -> (Int, JSONValue)? {
        if happens("failures", if: isDown) { return nil }
        if happens("throttled", if: random.pick(1...100) <= throttling) { return (429, .null) }
        if let (clock, interval, next) = pace {
            guard clock.elapsed >= next else { return (429, .null) }
            pace?.next = clock.elapsed + interval
        }
        let blocks = Array(chain.dropLast(happens("lagged", if: random.pick(1...100) <= lagging) ? 3 : 0))
        guard let calls = request.array else {
            let response = answer(request, from: blocks)
            return (execution.flatMap { response["error"] == $0.error ? $0.status : nil } ?? 200, response)
        }
        let isRefused = happens("batches", if: calls.count > batchMax)
        return switch isRefused ? batchRefusal : .truncation {
        case .errorForEachCall: (500, .array(calls.map { error(31, for: $0) }))
        case .oneError: (400, error(-32600))
        case .unnamedLimit: (200, error(-32005))
        case .errorForFirstCall: (200, [error(-32600, for: calls[0])])
        case .truncation: (200, .array(calls.prefix(batchMax).map { answer($0, from: blocks) }.reversed()))
        case .status413: (413, .null)
        case .bareStatus500: (500, .null)
        case .rate: (429, error(-32005))
        }
    }

    private mutating func answer(_ call: JSONValue, from blocks: [ProvidedBlock]) -> JSONValue {
        let (method, first) = (call["method"]?.string ?? "", call["params"]?.array?.first ?? .null)
        func result(_ value: JSONValue?) -> JSONValue { ["id": call["id"] ?? .null, "result": value ?? .null] }
        func block(_ field: String, _ value: JSONValue) -> ProvidedBlock? { blocks.last { $0.header[field] == value } }
        counts[method, default: 0] += 1
        if let code = refusals[method] { return error(code, for: call) }
        switch method {
        case "eth_getBalance", "eth_getCode": return result(isPruned ? nil : "0x07")
        case "eth_getTransactionCount": return result(isPruned ? "0x0" : "0x07")
        case "eth_getBlockReceipts": return result(block("hash", first).map { [$0.receipt] })
        case "eth_getTransactionReceipt": return result(block("hash", first)?.receipt)
        case "eth_chainId": return result("0x1")
        case "eth_blockNumber": return result(blocks.last?.header["number"])
        case "eth_getBlockByNumber":
            guard let depth = ["latest": 0, "safe": 10, "finalized": 20][first.string] else {
                return result(block("number", first)?.header)
            }
            return result(blocks.dropLast(depth).last?.header)
        case "eth_getBlockByHash": return result(block("hash", first)?.header)
        case "eth_call", "eth_sendRawTransaction":
            return ["id": call["id"] ?? .null, "error": execution?.error ?? .null]
        case "eth_getLogs", "klay_getLogs", "kaia_getLogs":
            if let hash = first["blockHash"] {
                guard let logs = block("hash", hash)?.logs.dropLast(omitsLastLog ? 1 : 0) else {
                    return error(-32000, for: call)
                }
                return result(
                    .array(logs.filter { _ in !happens("omissions", if: omitsLogs && random.pick(0...1) == 0) }))
            }
            guard let from = first["fromBlock"]?.unsigned.map(Int.init),
                let last = first["toBlock"]?.unsigned.map(Int.init)
            else { return error(-32602, for: call) }
            let logs = blocks.prefix(last + 1).dropFirst(from).flatMap(\.logs)
            if happens("ranges", if: last - from >= rangeMax) {
                return error(-32600, for: call)
            }
            if happens("results", if: logs.count > logsMax) { return error(-32005, for: call) }
            return result(.array(logs))
        default: return error(-32601, for: call)
        }
    }
}
