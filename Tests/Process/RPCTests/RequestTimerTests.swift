import ChainRPC
import EthRPC
import JSON
import NIOCore
import Primitives
import RPCServer
import Testing

@Suite(.timeLimit(.minutes(5))) struct RequestTimerTests {
    @Test func `a method that suspends its timeout is answered after it`() async throws {
        let slow: RPCMethod = .init(
            MethodIdentity("eth_slow", MethodTraits(.read, flags: [.awaitsNewChain])), "Outlasts the timeout.", [],
            result: "boolean",
            .asking { _, writer throws(RPCError) in
                RequestTimer.suspend()
                defer { RequestTimer.resume() }
                // The timeout under test runs on the real clock.
                do { try await Task.sleep(for: .seconds(8)) } catch { throw .timeout }
                writer.bool(true)
            })
        try await TestServer.run { configuration in
            configuration.limits.answerTimeout = .seconds(5)
            configuration.featureMethods.append { _ in [slow] }
        } _: { world in
            let (client, socket) = (try await world.connect(), try await WebSocketClient(world))
            try await client.post(#"{"jsonrpc":"2.0","id":1,"method":"eth_slow"}"#)
            #expect(try await socket.call("eth_slow")["result"] == .bool(true))
            #expect(try await client.reply().json()["result"] == .bool(true))
            try await socket.close()
            try await client.close()
        }
    }
}
