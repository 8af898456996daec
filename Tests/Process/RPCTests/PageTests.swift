import Chain
import Consensus
import Crypto
import NodeAPI
import Primitives
import Testing

@testable import EthRPC
@testable import JSON
@testable import RPCServer

/// The page for browsers: its files, and what was added for it.
@Suite(.timeLimit(.minutes(5))) struct PageTests {
    private func get(_ path: String, _ world: TestServer, _ headers: String...) async throws -> HTTPReply {
        let client = try await world.connect()
        let fields = (["host: 127.0.0.1:8545"] + headers).map { "\($0)\r\n" }.joined()
        try await client.send("GET \(path) HTTP/1.1\r\n\(fields)\r\n")
        let reply = try await client.reply(to: "GET")
        try await client.close()
        return reply
    }

    @Test func `a browser gets the page, and every file that it names, from here alone`() async throws {
        try await TestServer.run { world in
            let page = try await get("/", world, "accept: text/html,application/xhtml+xml;q=0.9")
            #expect(page.text.contains(#"<script type="module" src="main.js">"#))
            let policy = try #require(page.headers["content-security-policy"])
            #expect(policy.contains("default-src 'none'; script-src 'self'; style-src 'self'"))
            #expect(policy.contains("connect-src 'self' http://127.0.0.1:* ws://127.0.0.1:*"))
            var names = ["main.js", "style.css"]
            var seen: Set<String> = []
            while let name = names.popLast() {
                guard seen.insert(name).inserted else { continue }
                let file = try await get("/\(name)", world)
                #expect(file.status == 200, "\(name)")
                #expect(
                    file.headers["content-type"]?.hasPrefix(name.hasSuffix("js") ? "text/javascript" : "text/css")
                        == true)
                names += file.text.split(separator: "\"").filter { $0.hasPrefix("./") && $0.hasSuffix(".js") }
                    .map { String($0.dropFirst(2)) }
            }
            #expect(seen.count > 8)
        }
    }

    @Test func `a file is sent again only where it has changed`() async throws {
        try await TestServer.run { world in
            let first = try await get("/main.js", world)
            let tag = try #require(first.headers["etag"])
            #expect(first.headers["cache-control"] == "no-cache")
            let client = try await world.connect()
            try await client.send("GET /main.js HTTP/1.1\r\nhost: localhost\r\nif-none-match: \(tag)\r\n\r\n")
            #expect(try await client.reply(to: "HEAD").status == 304)
            try await client.close()
            #expect(try await get("/main.js", world, "if-none-match: \"of before\"").body == first.body)
        }
    }

    @Test func `who does not ask for HTML gets the methods, as does who asks for them`() async throws {
        try await TestServer.run { world in
            for reply in [
                try await get("/", world), try await get("/", world, "accept: */*"),
                try await get("/methods", world, "accept: text/html"),
            ] { #expect(reply.text.contains("eth_getBalance(")) }
        }
    }

    @Test(arguments: [
        ("192.168.1.5:8545", "http://192.168.1.5:8545", true), ("192.168.1.5:8545", "http://192.168.1.5:8546", true),
        ("192.168.1.5:8545", "http://192.168.1.6:8545", false), ("lab.example", "http://lab.example", true),
        ("any.example", "http://any.example", false), ("192.168.1.5:8545", "http://192.168.1.5:8545/x", false),
        ("192.168.1.5", "file://192.168.1.5", false),
    ]) func `the page may ask wherever it was reached, and no other page may`(
        host: String, origin: String, isAllowed: Bool
    ) async throws {
        try await TestServer.run { configuration in
            configuration.hostNames = ["lab.example", "*"]
        } _: { world in
            let client = try await world.connect()
            try await client.send("GET /health HTTP/1.1\r\nhost: \(host)\r\norigin: \(origin)\r\n\r\n")
            let reply = try await client.reply(to: "GET")
            #expect(reply.headers["access-control-allow-origin"] == (isAllowed ? origin : nil))
            try await client.close()
        }
    }

    @Test func `votes are told as they are heard`() async throws {
        try await TestServer.run { world in
            let client = try await WebSocketClient(world)
            let id = try await client.subscribe(#"["votes"]"#, in: "council")
            let votes = [
                Vote.prepare(height: 7, round: 1, block: Hash32(1, 2, 3, 4)), Vote.roundChange(height: 7, to: 2),
            ].map { SignedVote(vote: $0, validator: World.stranger, signature: NodeSignature(r: .zero, s: .zero)) }
            world.events.publish(.votes(votes))
            let first = try await client.news(of: id, in: "council")
            #expect(first["kind"] == "prepare" && first["height"] == "0x7" && first["round"] == "0x1")
            #expect(
                first["validator"] == .string(World.stranger.hex) && first["block"] == .string(votes[0].vote.block.hex))
            let second = try await client.news(of: id, in: "council")
            #expect(second["kind"] == "roundChange" && second["block"] == .null)
            try await client.close()
        }
    }

    /// A network whose commands say what they were.
    private struct Neighbours: NetworkService {
        let featureCommands = ["task market"]
        func nodes() async -> [NetworkNode] {
            [
                NetworkNode(
                    name: "cn1", role: "council", address: World.stranger, url: "http://[::1]:1", process: "paused")
            ]
        }
        func links() async -> [NetworkLink] {
            [NetworkLink(one: "cn1", other: "cn2", isCut: true, delayMilliseconds: 3, lossPercent: 0)]
        }
        func children() async -> [NetworkChild] { [] }
        func canRun() async -> Bool { true }
        func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal> {
            .success(NetworkOutcome(exitCode: 3, text: words.joined(separator: " ")))
        }
    }

    @Test func `a node tells of its network, and takes commands that change it and nothing else`() async throws {
        try await TestServer.run(testnet: true) { configuration in
            configuration.network = Neighbours()
        } _: { world in
            let network = try await world.result("testnet_network")
            #expect(network["canCommand"] == .bool(true))
            #expect(network["nodes"]?.array?.first?["process"] == "paused")
            #expect(network["links"]?.array?.first?["between"] == .array(["cn1", "cn2"]))
            let outcome = try await world.result("testnet_command", #"[["inject","fork","--height","+2"]]"#)
            #expect(outcome["exitCode"] == "0x3" && outcome["text"] == "inject fork --height +2")
            #expect(network["commands"]?.array?.contains { $0 == "load" } == true)
            let started = try await world.result("testnet_command", #"[["up","--child","shop"]]"#)
            #expect(started["exitCode"] == "0x3" && started["text"] == "")
            for words in [
                #"["reset"]"#, #"["pause","cn1","--dir","/"]"#, "[]", "[1]", #""pause""#,
                #"["start","--executable=x"]"#, #"["up"]"#, #"["up","--child","--manifest=x"]"#,
                #"["kill","cn1","--child","shop"]"#, #"["task","post","file"]"#, #"["add","ranger"]"#,
                #"["recover","--without","cn1"]"#, #"["recover","--prefer","--dir=/"]"#,
            ] { #expect(try await world.error("testnet_command", "[\(words)]").code == -32602, "\(words)") }
        }
    }

    @Test func `without faults on purpose there are no commands, and the chain tells its own contracts`() async throws {
        try await TestServer.run { configuration in
            configuration.network = Neighbours()
        } _: { world in
            #expect(try await world.result("testnet_network")["canCommand"] == .bool(false))
            #expect(try await world.error("testnet_command", #"[["heal"]]"#).code == -32601)
            let contract = try #require(try await world.result("council_contracts").array?.first)
            #expect(contract["name"] == "Rewards")
            #expect(contract["abi"]?.array?.contains { $0["name"] == "distribute" } == true)
        }
    }
}
