import ChainRPC
import Compression
import Consensus
import Health
import NIOCore
import NodeAPI
import Primitives
import Ranger
import Testing

@testable import EthRPC
@testable import JSON
@testable import RPCServer

/// What the server says beside JSON-RPC, to people and to machines that look after it.
@Suite(.timeLimit(.minutes(5))) struct ReportTests {
    private func get(_ path: String, _ world: TestServer, _ headers: String = "") async throws -> HTTPReply {
        let client = try await world.connect()
        try await client.send("GET \(path) HTTP/1.1\r\nhost: localhost:8545\r\n\(headers)\r\n")
        let reply = try await client.reply(to: "GET")
        try await client.close()
        return reply
    }

    private static let stop = Standstill(cause: .fork, height: 4, block: .zero, rule: "fork")

    @Test func `a person is told what this is and where else to look`() async throws {
        try await TestServer.run { world in
            let page = try await get("/", world)
            #expect(page.headers["content-type"] == "text/html; charset=utf-8")
            for part in [
                "Firetower/test", "chain 8217", "http://localhost:8545<", "ws://localhost:", #"href="/health""#,
                #"href="/metrics""#, "eth_subscribe(subscription, options?)",
            ] { #expect(page.text.contains(part), "\(part)") }
            let client = try await world.connect()
            try await client.send("GET / HTTP/1.1\r\nhost: [::1<script>]\r\n\r\n")
            #expect(try await client.reply(to: "GET").status == 403)
            try await client.close()
        }
    }

    @Test func `a node that answers is healthy, and ready while it follows a chain that is right`() async throws {
        try await TestServer.run { world in
            #expect(try await get("/health", world).json()["status"] == .string("ok"))
            let ready = try await get("/ready?verbose", world)
            #expect(ready.status == 200)
            #expect(try ready.json()["headHeight"] == .string("0x3"))
            world.node.set { $0.sync = SyncReport(startingHeight: 0, currentHeight: 1, highestHeight: 9) }
            let behind = try await get("/ready", world)
            #expect(behind.status == 503)
            #expect(try await get("/serving", world).status == 503)
            #expect(try behind.json()["reasons"] == .array([.string("catching up: at block 1 of 9")]))
            world.node.set { ($0.sync, $0.stopped) = (nil, Self.stop) }
            let stopped = try await get("/ready", world)
            #expect(stopped.status == 503)
            #expect(try await get("/serving", world).status == 200)
            #expect(
                try stopped.json()["reasons"] == .array([.string("halted at 3: two blocks are sealed at height 4")]))
            #expect(try await get("/health", world).status == 200)
        }
    }

    @Test(arguments: [true, false])
    func `a node reports the verdict on its network, and is not healthy without one`(hasVerdict: Bool) async throws {
        let verdict: HealthReport = HealthReport(
            [HealthCheck("nodes", [.down("cn3", isRanger: false, .paused)])], validatorGroups: [["cn1", "cn2"]])
        try await TestServer.run { configuration in
            configuration.networkHealth = { _ in hasVerdict ? NetworkVerdict(verdict) : nil }
        } _: { world in
            let report: HealthReport = try .init(json: await world.result("council_health"))
            #expect(hasVerdict ? report == verdict : report.summary == "unknown: could not check nodes")
            #expect(try await world.result("council_nodeHealth")["status"] == "healthy")
        }
    }

    @Test func `a node without a roster claims no check of other nodes`() async throws {
        try await TestServer.run { world in
            let report: HealthReport = try .init(json: await world.result("council_health"))
            #expect(report.checks.map(\.name) == ["chain"])
        }
    }

    @Test func `a feature's finding reaches JSON-RPC and the metrics, and leaves the node ready`() async throws {
        let finding = HealthFinding(.init("sample.late"), .warning, subject: "beat", "it is late", advice: "Wait.")
        let checks = [HealthCheck("sample", [finding]), HealthCheck("other", inconclusive: "no response")]
        try await TestServer.run { configuration in
            configuration.featureHealthChecks = [{ _ in checks }]
        } _: { world in
            let answer = try await world.result("council_health")
            #expect(answer["status"] == .string("degraded"))
            #expect(try HealthReport(json: answer).checks.suffix(2) == checks[...])
            let found = try samples(try await get("/metrics", world).text)
            #expect(found[#"firetower_health_status{status="degraded"}"#] == 1)
            #expect(found[#"firetower_health_status{status="healthy"}"#] == 0)
            #expect(found[#"firetower_health_check_complete{check="other"}"#] == 0)
            #expect(found[#"firetower_health_finding{code="sample.late",severity="warning",subject="beat"}"#] == 1)
            #expect(try await get("/ready", world).status == 200)
        }
    }

    @Test func `a time jump in a block that is not stored yet is no stall`() async throws {
        try await TestServer.run { configuration in
            configuration.rhythm = BlockRhythm(period: .seconds(1), ageMax: .seconds(5), roundMax: 4) {
                1_700_000_003_000
            }
        } _: { world in
            for _ in 0..<2 { try world.chain.append([]) }
            // As of block 3.
            world.node.set { $0.clockOffset = 3_600_000 }
            #expect(try await get("/ready", world).status == 200)
            // Block 3 turns out to be an hour old.
            try world.chain.append([])
            #expect(try await get("/ready", world).status == 503)
        }
    }

    /// How old the newest block is, in which round the next one, and what is said of it.
    static let standstills: [(age: UInt64, round: UInt64?, reason: String?)] = [
        (0, nil, nil), (5, 3, nil), (6, nil, "no new block for 6s after block 3, expected one every 1s"),
        (0, 4, "block 4 is in round 4"), (3_600, 4, "no new block for 60m0s after block 3"),
    ]

    @Test(arguments: standstills) func `a node is not ready while the chain stands still`(
        age: UInt64, round: UInt64?, reason: String?
    ) async throws {
        try await TestServer.run { configuration in
            // The test chain has a block a second.
            let head: UInt64 = 1_700_000_003
            configuration.rhythm = BlockRhythm(period: .seconds(1), ageMax: .seconds(5), roundMax: 4) {
                (head + age) * 1_000 + 999
            }
        } _: { world in
            for _ in 0..<3 { try world.chain.append([]) }
            if let round {
                world.node.set {
                    let summary = RoundSummary(
                        height: 4, round: round, proposer: .zero, proposed: nil, quorum: 3, isDecided: false)
                    $0.rounds[4] = HeightSummary(height: 4, isSealed: false, rounds: [summary])
                }
            }
            let ready = try await get("/ready", world)
            #expect(ready.status == (reason == nil ? 200 : 503))
            let reasons = try #require(try ready.json()["reasons"]?.array)
            #expect(reasons.count == (reason == nil ? 0 : 1))
            if let reason {
                #expect(reasons.first?.string?.hasPrefix("the chain has stalled: ") == true)
                #expect(reasons.first?.string?.contains(reason) == true, "\(reasons)")
            }
            #expect(try await get("/health", world).status == 200)
        }
    }

    @Test func `reports are read and nothing else`() async throws {
        try await TestServer.run { world in
            for (request, status) in [
                ("POST /health", 405), ("PUT /metrics", 405), ("HEAD /ready", 200), ("OPTIONS /ready", 204),
                ("GET /healthy", 404), ("GET /metrics/", 200), ("GET /metrics/x", 404),
            ] {
                let client = try await world.connect()
                try await client.send("\(request) HTTP/1.1\r\nhost: localhost\r\ncontent-length: 0\r\n\r\n")
                #expect(try await client.reply(to: "HEAD").status == status, "\(request)")
                try await client.close()
            }
            let foreign = try await world.connect()
            try await foreign.send("GET /metrics HTTP/1.1\r\nhost: evil.example\r\n\r\n")
            #expect(try await foreign.reply(to: "GET").status == 403)
            try await foreign.close()
        }
    }

    /// Names with labels to values.
    private func samples(_ text: String) throws -> [String: Double] {
        var samples: [String: Double] = [:]
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let parts = line.split(separator: " ")
            try #require(parts.count == 2, "\(line)")
            let value = try #require(Double(parts[1]))
            let other = samples.updateValue(value, forKey: String(parts[0]))
            #expect(other == nil, "\(line)")
        }
        return samples
    }

    @Test func `metrics count each call by method, and what is no method together`() async throws {
        try await TestServer.run { world in
            try world.growChain()
            for _ in 0..<3 { _ = try await world.result("eth_chainId") }
            _ = try await world.result("eth_gasPrice")
            _ = try await world.error("eth_getBalance")
            for name in ["nothing", "no\\\"thing", "eth_"] { _ = try await world.error(name) }
            _ = try await world.post("nonsense")
            let socket = try await WebSocketClient(world)
            #expect(try await socket.call("eth_chainId")["result"] != nil)
            let reply = try await get("/metrics", world)
            #expect(reply.headers["content-type"] == "text/plain; version=0.0.4; charset=utf-8")
            let found = try samples(reply.text)
            for (name, value) in [
                ("firetower_head_height", 3), ("firetower_rpc_invalid_total", 1), ("firetower_stopped", 0),
                (#"firetower_rpc_requests_total{method="eth_chainId"}"#, 4),
                (#"firetower_rpc_errors_total{method="eth_chainId"}"#, 0),
                (#"firetower_rpc_requests_total{method="eth_getBalance"}"#, 1),
                (#"firetower_rpc_errors_total{method="eth_getBalance"}"#, 1),
                (#"firetower_rpc_requests_total{method="unknown"}"#, 3),
                (#"firetower_rpc_duration_seconds_bucket{method="eth_chainId",le="+Inf"}"#, 4),
                (#"firetower_rpc_duration_seconds_count{method="eth_chainId"}"#, 4),
                (#"firetower_rpc_connections{protocol="websocket"}"#, 1),
            ] as [(String, Double)] { #expect(found[name] == value, "\(name)") }
            let buckets = RequestMetrics.latencyBounds.compactMap {
                found[#"firetower_rpc_duration_seconds_bucket{method="eth_chainId",le="\#(Double($0) / 1e6)"}"#]
            }
            #expect(buckets.count == RequestMetrics.latencyBounds.count)
            #expect(buckets == buckets.sorted())
            #expect(!reply.text.contains("thing"))
            try await socket.close()
        }
    }

    @Test(arguments: [
        ("gzip", true), ("deflate, gzip;q=0.5", true), ("*", true), ("GZIP", true), ("br;q=1, *;q=0.1", true),
        ("gzip;q=0", false), ("*;q=0", false), ("gzip; q=0.0, *", false), ("identity", false), ("deflate", false),
        ("", false), ("gzip;q=x", false),
    ]) func `a long answer is compressed for those who take it`(accepted: String, compressed: Bool) async throws {
        try await TestServer.run { world in
            try world.growChain()
            let request = #"{"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["0x1",true]}"#
            let plain = try await world.post(request)
            #expect(plain.headers["content-encoding"] == nil)
            let reply = try await world.post(request, headers: ["accept-encoding: \(accepted)"])
            #expect((reply.headers["content-encoding"] == "gzip") == compressed)
            #expect((reply.body.count < plain.body.count) == compressed)
            if compressed {
                #expect(try gunzipped(reply.body, limit: 1 << 20) == plain.body)
            } else {
                #expect(reply.body == plain.body)
            }
            // What is short is sent as it is.
            let short = try await world.post(
                #"{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}"#, headers: ["accept-encoding: \(accepted)"])
            #expect(short.headers["content-encoding"] == nil)
        }
    }

    @Test func `bytes that do not compress, and none, come back from gzip as they were`() throws {
        var random = SeededRandom(seed: 1)
        for count in [0, 1, 1_000, 300_000] {
            let bytes = (0..<count).map { _ in UInt8.random(in: 0...255, using: &random) }
            let compressed = try #require(gzipped(ByteBuffer(bytes: bytes)))
            #expect(try gunzipped(Bytes(compressed.readableBytesView), limit: 1 << 20) == bytes)
        }
    }

    @Test func `a compressed request is refused as such`() async throws {
        try await TestServer.run { world in
            let reply = try await world.post("{}", headers: ["content-encoding: gzip"])
            #expect(reply.status == 415)
        }
    }
}
