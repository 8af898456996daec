import Configuration
import Foundation
import JSON
import NIOHTTP1
import Primitives
import RPCServer
import Synchronization
import Testing
import Waiting

@testable import ChainClient
@testable import Launcher

/// What other people's nodes, proxies and providers do that our own nodes do not.
@Suite(.timeLimit(.minutes(2))) struct RPCServiceTests {
    /// Runs `body` with a client of a server that answers so, and ends both.
    private func serve(
        _ path: String = "", _ configure: (inout RPCClientOptions) -> Void = { _ in },
        _ answer: @Sendable @escaping (String) -> StubServer.Answer,
        _ body: (RPCClient, StubServer) async throws -> Void
    ) async throws {
        let server = try await StubServer.start(answer)
        var options = RPCClientOptions()
        configure(&options)
        let client = RPCClient(try RPCAddress(parsing: "http://\(server.endpoint)\(path)"), options)
        try await body(client, server)
        client.close()
        try await server.stop()
    }

    private static let good = #"{"jsonrpc":"2.0","id":1,"result":"0x2a"}"#

    private func ask(_ client: RPCClient) async throws { #expect(try await client.call("x") == "0x2a") }

    private func error(_ body: () async throws -> Void) async throws -> RPCClientError {
        try await #require(throws: RPCClientError.self) { try await body() }
    }

    // MARK: Addresses

    @Test func `path, query and credentials of a URL reach the server`() async throws {
        let server = try await StubServer.start { _ in .ok(Self.good) }
        let address = try RPCAddress(parsing: "http://%75ser:p%40ss:%2F@\(server.endpoint)/v3/0123456789?x=1#here")
        let client = RPCClient(address)
        #expect(try await client.call("eth_blockNumber") == "0x2a")
        let other = RPCClient(try address.sending("authorization: Bearer abc.def").sending("X-Who: me, too"))
        #expect(try await other.call("eth_blockNumber") == "0x2a")
        let heads = server.heads
        #expect(heads.map(\.uri) == ["/v3/0123456789?x=1", "/v3/0123456789?x=1"])
        #expect(heads[0].headers["Authorization"] == ["Basic " + Data("user:p@ss:/".utf8).base64EncodedString()])
        #expect(heads[0].headers["Host"] == ["\(server.endpoint)"])
        #expect(heads[1].headers["Authorization"] == ["Bearer abc.def"] && heads[1].headers["x-who"] == ["me, too"])
        for client in [client, other] { client.close() }
        try await server.stop()
    }

    @Test(arguments: [
        ("localhost:8545", "http://localhost:8545", "/", "localhost:8545"),
        ("https://node.example", "https://node.example:443", "/", "node.example"),
        ("HTTP://node.example/", "http://node.example:80", "/", "node.example"),
        ("http://[::1]/rpc", "http://[::1]:80", "/rpc", "[::1]"),
        ("https://[::1]:8545?key=a:b@c", "https://[::1]:8545", "/?key=a:b@c", "[::1]:8545"),
        ("https://node.example:80", "https://node.example:80", "/", "node.example:80"),
    ])
    func `URLs are read as browsers read them`(url: String, shown: String, target: String, host: String) throws {
        let address = try RPCAddress(parsing: url)
        #expect(address.description == shown && address.target == target && address.host == host)
    }

    @Test(arguments: [
        ("ws://node.example/secret", RPCAddressError.unknownScheme), ("", .badHost), ("http://", .badHost),
        ("http://secret:pa/ss@node.example", .badHost), ("http://node.example:99999/secret", .badHost),
        ("http://node.example:0/secret", .badHost), ("http://node.example/se cret", .badCharacter),
        ("http://node.example/secret\r\nX: y", .badCharacter), ("http://nöde.example/secret", .badCharacter),
    ])
    func `what is no URL is refused without repeating it`(url: String, expected: RPCAddressError) {
        #expect(throws: expected) { try RPCAddress(parsing: url) }
        #expect(!expected.description.contains("secret"))
    }

    @Test(arguments: ["", "Authorization", ": x", "A: ", "A b: c", "A: b\r\nC: d", "Content-Length: 5", "HOST: x"])
    func `headers that would break a request are refused`(header: String) throws {
        let address = try RPCAddress(parsing: "localhost:8545")
        #expect(throws: RPCAddressError.badHeader) { try address.sending(header) }
    }

    @Test func `no secret is in any text that is shown`() async throws {
        let server = try await StubServer.start { request in
            if request.contains("status") { return .status(403) }
            return .ok(#"{"id":1,"error":{"code":-32000,"message":"key-0123456789 and hunter2hunter2 are unknown"}}"#)
        }
        let url = "http://me:hunter2hunter2@\(server.endpoint)/v3/key-0123456789?token=key-9876543210"
        let address = try RPCAddress(parsing: url).sending("X-Key: Key-abcdefgh")
        let client = RPCClient(address)
        let refused = try await error { _ = try await client.call("x") }
        let status = try await error { _ = try await client.call("status") }
        client.close()
        try await server.stop()
        let unreachable = try await error { _ = try await client.call("x") }
        var dumped = ""
        dump(address, to: &dumped)
        let texts =
            ["\(address)", String(reflecting: address), dumped, "\([address])"]
            + [refused, status, unreachable].flatMap { ["\($0)", String(reflecting: $0)] }
        for text in texts {
            for secret in ["hunter2", "0123456789", "9876543210", "abcdefgh", "aHVudGVy"] {
                #expect(!text.contains(secret), "\(secret)")
            }
        }
        #expect(refused.description.contains("unknown (code -32000)"))
    }

    // MARK: Answers

    @Test func `packed answers are unpacked, up to the limit`() async throws {
        let packed = try #require(
            Data(base64Encoded: "H4sIAAAAAAACA6tWyirOzysqSFayUjLSM1DSUcpMUbIy1FEqSi0uzSkBihpUGIyCEQeUagHNksNIGgIAAA=="))
        let answer: @Sendable (String) -> StubServer.Answer = { _ in
            .reply(200, headers: ["Content-Encoding": "gzip"], body: Bytes(packed))
        }
        try await serve("", { _ in }, answer) { client, server in
            let zeros = JSONValue.string("0x" + String(repeating: "0", count: 500))
            let unpacked = try await client.call("x")
            #expect(unpacked == zeros)
            #expect(server.heads[0].headers["Accept-Encoding"] == ["gzip"])
        }
        try await serve("", { $0.answerBytesMax = 200 }, answer) { client, _ in
            guard case .answerTooLarge(_, 200) = try await error({ _ = try await client.call("x") }) else {
                Issue.record("another error")
                return
            }
        }
    }

    @Test func `an answer beyond the limit is refused, packed or not`() async throws {
        try await serve("", { $0.answerBytesMax = 39 }, { _ in .ok(Self.good) }) { client, _ in
            guard case .answerTooLarge(_, 39) = try await error({ _ = try await client.call("x") }) else {
                Issue.record("another error")
                return
            }
        }
    }

    @Test(
        arguments: [
            (429, ["Retry-After": "7"], Duration.seconds(7)), (503, [:], nil), (429, ["Retry-After": "soon"], nil),
            (
                503,
                ["Date": "Sun, 06 Nov 1994 08:49:37 GMT", "Retry-After": "Sun, 06 Nov 1994 08:51:07 GMT"], .seconds(90)
            ),
            (429, ["Date": "Sun, 06 Nov 1994 08:49:37 GMT", "Retry-After": "Sun, 06 Nov 1994 08:00:00 GMT"], .zero),
            (429, ["Retry-After": "99999999999999999"], .seconds(86_400)),
        ] as [(Int, HTTPHeaders, Duration?)])
    func `a busy server says for how long`(code: Int, headers: HTTPHeaders, pause: Duration?) async throws {
        // Providers tell it in JSON as well.
        let body = Bytes(#"{"id":1,"error":{"code":-32005,"message":"request rate exceeded"}}"#.utf8)
        try await serve("", { _ in }, { _ in .reply(code, headers: headers, body: body) }) { client, _ in
            guard case .busy(_, code, let found) = try await error({ _ = try await client.call("x") }) else {
                Issue.record("another error")
                return
            }
            #expect(found == pause)
        }
    }

    @Test(
        arguments: [
            ("Thu, 01 Jan 1970 00:00:00 GMT", 0), ("Sun, 06 Nov 1994 08:49:37 GMT", 784_111_777),
            ("Thu, 29 Feb 2024 00:00:00 GMT", 1_709_164_800), ("Fri, 01 Mar 2024 00:00:01 GMT", 1_709_251_201),
            ("Fri, 31 Dec 1999 23:59:59 GMT", 946_684_799), ("Mon, 01 Mar 2100 00:00:00 GMT", 4_107_542_400),
            ("Sunday, 06-Nov-94 08:49:37 GMT", nil), ("", nil), ("Sun, 06 Nov 99999999999999 08:49:37 GMT", nil),
        ] as [(String, Int64?)])
    func `dates of HTTP are read`(text: String, seconds: Int64?) {
        #expect(secondsSince1970(httpDate: text) == seconds)
    }

    @Test func `an error of JSON-RPC counts more than the status it comes with`() async throws {
        let refusal = #"{"jsonrpc":"2.0","id":null,"error":{"code":-40100,"message":"Unauthorized"}}"#
        try await serve("", { _ in }, { _ in .reply(401, headers: [:], body: Bytes(refusal.utf8)) }) {
            client, _ in
            let refused = try await error { _ = try await client.call("x") }
            #expect(refused.description == "Unauthorized (code -40100)")
        }
        try await serve("", { _ in }, { _ in .reply(502, headers: [:], body: Bytes("<html>".utf8)) }) { client, _ in
            guard case .httpStatus(_, 502) = try await error({ _ = try await client.call("x") }) else {
                Issue.record("another error")
                return
            }
        }
    }

    @Test func `an error beside a null result is an error`() async throws {
        let both = #"{"id":1,"result":null,"error":{"code":-32000,"message":"header not found"}}"#
        try await serve("", { _ in }, { _ in .ok(both) }) { client, _ in
            let refused = try await error { _ = try await client.call("x") }
            #expect(refused.description == "header not found (code -32000)")
        }
        try await serve("", { _ in }, { _ in .ok(#"{"id":1,"result":"0x2a","error":null}"#) }) { client, _ in
            try await ask(client)
        }
    }

    // MARK: Batches

    @Test func `answers of a batch find their calls in any order, by numbers and by texts`() async throws {
        let answers = #"[{"id":"2","result":"c"},{"id":0,"result":"a"},{"id":1,"error":{"code":3,"message":"b"}}]"#
        try await serve("", { _ in }, { _ in .ok(answers) }) { client, server in
            let results = try await client.batch(["a", "b", "c"].map { RawRequest($0) })
            #expect(
                results == [
                    .success(.string("a")), .failure(RPCRefusal(code: 3, message: "b")), .success(.string("c")),
                ])
            #expect(try await client.batch([]).isEmpty && server.heads.count == 1)
        }
    }

    @Test(arguments: [
        #"{"id":null,"error":{"code":-32600,"message":"batch too large"}}"#,
        #"[{"id":null,"error":{"code":-32600,"message":"batch too large"}}]"#,
        #"[{"id":0,"error":{"code":-32600,"message":"batch too large"}}]"#,
    ])
    func `a batch refused as a whole says why`(answer: String) async throws {
        try await serve("", { _ in }, { _ in .ok(answer) }) { client, _ in
            let refused = try await error { _ = try await client.batch([RawRequest("a"), RawRequest("b")]) }
            #expect(refused.description == "batch too large (code -32600)")
        }
    }

    @Test(arguments: ["[]", #"[{"id":0,"result":1}]"#, #"[{"id":0,"result":1},{"id":0,"result":1}]"#, "[1,2]"])
    func `a batch with answers missing is no answer`(answer: String) async throws {
        try await serve("", { _ in }, { _ in .ok(answer) }) { client, _ in
            guard case .malformed = try await error({ _ = try await client.batch([RawRequest("a"), RawRequest("b")]) })
            else {
                Issue.record("another error")
                return
            }
        }
    }

    // MARK: Connections

    @Test func `calls made together share the connections that are allowed`() async throws {
        try await serve("", { $0.connectionsMax = 4 }, { _ in .later(.milliseconds(20), Self.good) }) {
            client, server in
            try await withThrowingTaskGroup(of: Bool.self) { group in
                for _ in 0..<40 { group.addTask { try await client.call("x") == "0x2a" } }
                for try await isGood in group { #expect(isGood) }
            }
            #expect(server.connections == 4 && server.heads.count == 40)
        }
    }

    @Test func `a call that times out takes only its own connection along`() async throws {
        try await serve(
            "", { ($0.connectionsMax, $0.timeout) = (2, .seconds(1)) },
            { $0.contains("silence") ? .silence : .later(.milliseconds(50), Self.good) }
        ) { client, _ in
            let silence = Task { try await client.call("silence") }
            try await ask(client)
            let outcome = await silence.result
            guard case .failure(RPCClientError.timedOut) = outcome else {
                Issue.record("found \(outcome)")
                return
            }
            try await ask(client)
        }
    }

    /// Hangs up on the second request, as a server does that has just closed an idle connection.
    private static func hangingUp(on number: Int) -> @Sendable (String) -> StubServer.Answer {
        let count = CallCount()
        return { _ in count.next() == number ? .hangUp : .ok(good) }
    }

    private final class CallCount: Sendable {
        private let count = Mutex(0)
        func next() -> Int {
            count.withLock { count in
                count += 1
                return count
            }
        }
    }

    @Test func `a connection that went stale costs a reader nothing`() async throws {
        try await serve("", { $0.repeatsLost = true }, Self.hangingUp(on: 2)) { client, server in
            for _ in 0..<3 { try await ask(client) }
            #expect(server.heads.count == 4 && server.connections == 2)
        }
    }

    @Test(arguments: [(1, true), (2, false)])
    func `a call is made once where it may have been heard`(number: Int, repeats: Bool) async throws {
        try await serve("", { $0.repeatsLost = repeats }, Self.hangingUp(on: number)) { client, server in
            for _ in 1..<number { try await ask(client) }
            guard case .closed = try await error({ _ = try await client.call("x") }) else {
                Issue.record("another error")
                return
            }
            #expect(server.heads.count == number)
            try await ask(client)
        }
    }

    @Test func `servers that end each connection are served by new ones`() async throws {
        let answer = StubServer.Answer.reply(200, headers: ["Connection": "close"], body: Bytes(Self.good.utf8))
        try await serve("", { _ in }, { _ in answer }) { client, server in
            for _ in 0..<5 { try await ask(client) }
            #expect(server.connections == 5)
        }
    }
}
