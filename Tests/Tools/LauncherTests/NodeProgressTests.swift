import Configuration
import Primitives
import Testing

@testable import Launcher

struct `The progress of a node` {
    @Test(arguments: [
        ("0x7", "null", "cn1 has block 7"),
        (
            "0x2", #"{"reason":"sealed block 3 breaks stateRoot"}"#,
            "cn1 is still at block 2 (sealed block 3 breaks stateRoot) and has seen block 5"
        ),
    ])
    func `is what it has, not what was awaited`(head: String, stopped: String, words: String) async throws {
        let server = try await StubServer.start { request in
            request.contains("eth_blockNumber")
                ? .ok(#"{"jsonrpc":"2.0","id":1,"result":"\#(head)"}"#)
                : .ok(#"{"jsonrpc":"2.0","id":1,"result":{"stopped":\#(stopped),"followedHeight":"0x5"}}"#)
        }
        let network = server.network(of: "cn1", .council)
        #expect(try await network.progress(of: network.record.nodes[0], at: 5) == words)
        try await server.stop()
    }
}
