import JSON
import Primitives
import Testing

@Suite(.timeLimit(.minutes(5))) struct `Calls that repeat their head` {
    private func call(_ id: Int, _ method: String = "eth_chainId") -> String {
        #"{"jsonrpc":"2.0","id":\#(id),"method":"\#(method)"}"#
    }

    private func head(_ length: Int, host: String = "localhost") -> String {
        "POST / HTTP/1.1\r\nHost: \(host)\r\nContent-Length: \(length)\r\nOrigin: http://localhost\r\n\r\n"
    }

    private func request(_ body: String) -> String { head(body.utf8.count) + body }

    private func afterTwoCalls(_ world: TestServer) async throws -> RawClient {
        let client = try await world.connect()
        for id in 0..<2 {
            try await client.send(request(call(id)))
            #expect(try await client.reply().json()["id"] == .integer(id))
        }
        return client
    }

    @Test func `are answered as the first call of a connection is`() async throws {
        try await TestServer.run { world in
            let kept = try await afterTwoCalls(world)
            let silent = #"{"jsonrpc":"2.0","method":"eth_chainId"}"#
            for body in [
                call(1_000_000), call(1, "eth_gasPrice"), call(1, "none"), "", "{", "[\(call(2))]", silent, call(3),
            ] {
                let fresh = try await world.connect()
                for client in [kept, fresh] { try await client.send(request(body)) }
                let (again, first) = try await (kept.reply(), fresh.reply())
                #expect(again.status == first.status && again.headers == first.headers && again.text == first.text)
                try await fresh.close()
            }
            try await kept.close()
        }
    }

    @Test func `may arrive as a head and then a body`() async throws {
        try await TestServer.run { world in
            let client = try await world.connect()
            for (id, padding) in [0, 0, 0, 1_000, 0, 5_000, 0, 200_000, 0].enumerated() {
                let body =
                    call(id, id % 2 == 0 ? "net_peerCount" : "eth_chainId") + String(repeating: " ", count: padding)
                try await client.send(head(body.utf8.count))
                // By the time of this answer the server has read the head.
                _ = try await world.result("eth_chainId")
                try await client.send(body)
                let answer = try await client.reply().json()
                #expect(answer["id"] == .integer(id) && answer["result"] != nil)
            }
            try await client.close()
        }
    }

    @Test func `let no other host in behind them`() async throws {
        try await TestServer.run { world in
            let client = try await afterTwoCalls(world)
            for _ in 0..<2 {
                try await client.send(head(call(1).utf8.count, host: "localhosx") + call(1))
                #expect(try await client.reply().status == 403)
            }
            try await client.close()
        }
    }

    @Test func `are no calls inside another request`() async throws {
        try await TestServer.run { world in
            let inner = request(call(7))
            for start in [head(inner.utf8.count), "POST /"] {
                let client = try await afterTwoCalls(world)
                try await client.send(start)
                // By the time of this answer the server has read the start.
                _ = try await world.result("eth_chainId")
                try await client.send(inner)
                #expect(try await !client.reply().text.contains("result"))
                try await client.close()
            }
        }
    }

    @Test func `do not overtake one that a worker has`() async throws {
        try await TestServer.run { world in
            let client = try await afterTwoCalls(world)
            for id in 0..<40 { try await client.send(request(call(id, id % 2 == 0 ? "net_peerCount" : "eth_chainId"))) }
            for id in 0..<40 { #expect(try await client.reply().json()["id"] == .integer(id)) }
            try await client.close()
        }
    }
}
