import Configuration
import NIOHTTP1
import Primitives
import Testing
import Waiting

@testable import ChainClient

@Suite(.timeLimit(.minutes(2))) struct `Calls on a connection that has carried others` {
    @Test func `get every kind of response, and send the same head`() async throws {
        let large = String(repeating: "x", count: 1 << 20)
        let server = try await StubServer.start { request in
            switch request {
            case "large": .ok(large)
            case "busy": .reply(429, headers: ["Retry-After": "7"], body: Bytes("later".utf8))
            case "dated": .reply(200, headers: ["Date": "Sun, 06 Nov 1994 08:49:37 GMT"], body: Bytes("dated".utf8))
            default: .ok(request)
            }
        }
        let client = RPCClient(try RPCAddress(parsing: "http://me:secret@\(server.endpoint)/v3?x=1"))
        let requests = ["a", "bb", "large", "c", "", "busy", "d", "e", "dated", "dated", "f", large, "g"]
        for request in requests {
            let response = try await client.relay(Bytes(request.utf8))
            #expect(response.status == (request == "busy" ? 429 : 200))
            #expect(response.retryAfter == (request == "busy" ? .seconds(7) : nil))
            #expect(response.body == Bytes((["large": large, "busy": "later"][request] ?? request).utf8))
        }
        #expect(server.connections == 1 && server.heads.count == requests.count)
        for (head, request) in zip(server.heads, requests) {
            var expected = server.heads[0]
            expected.headers.replaceOrAdd(name: "Content-Length", value: String(request.utf8.count))
            #expect(head == expected)
        }
        client.close()
        try await server.stop()
    }

    @Test func `have their whole timeout`() async throws {
        let server = try await StubServer.start { $0 == "wait" ? .silence : .ok($0) }
        let client = RPCClient(server.endpoint, timeout: .seconds(2))
        _ = try await client.relay(Bytes("first".utf8))
        try await Task.sleep(for: .milliseconds(500))
        let start = ContinuousClock.now
        let error = await #expect(throws: RPCClientError.self) { _ = try await client.relay(Bytes("wait".utf8)) }
        if case .timedOut = error {} else { Issue.record("not a timeout: \(String(describing: error))") }
        #expect(ContinuousClock.now - start >= .seconds(2))
        #expect(try await client.relay(Bytes("next".utf8)).body == Bytes("next".utf8))
        client.close()
        try await server.stop()
    }
}
