import Chain
import Crypto
import JSON
import Primitives
import Synchronization
import Testing

/// Transactions that are found by hash in a block that is not cached.
@Suite(.timeLimit(.minutes(5))) struct BlockEntryTests {
    /// Appends two blocks of twelve transfers with logs, and returns the parameters that name those of the first.
    private static func grow(_ world: TestServer) throws -> [String] {
        let (sender, log) = (try World.account(0), Log(address: World.contract, topics: [.zero], data: [1]))
        let transfers = (0..<24).map { World.transfer(from: sender, nonce: $0, to: World.stranger) }
        try world.chain.append(Array(transfers[..<12]), logs: [0: [log, log], 1: [log]])
        try world.chain.append(Array(transfers[12...]))
        world.chain.entryReads.withLock { $0 = 0 }
        return transfers[..<12].map { #"["\#($0.hash)"]"# }
    }

    @Test(arguments: ["eth_getTransactionReceipt", "eth_getTransactionByHash", "debug_traceTransaction"])
    func `an entry gives the same answer as the cached block`(method: String) async throws {
        try await TestServer.run { world in
            let second = try Self.grow(world)[1]
            let single = try await world.result(method, second)
            _ = try await world.result("eth_getBlockByNumber", #"["0x1",false]"#)
            #expect(try await world.result(method, second) == single)
            #expect(world.chain.entryReads.withLock { $0 } == 1)
        }
    }

    @Test func `a client that goes through a block gets it decoded after eight entries`() async throws {
        try await TestServer.run { world in
            for parameters in try Self.grow(world) {
                _ = try await world.result("eth_getTransactionReceipt", parameters)
            }
            #expect(world.chain.entryReads.withLock { $0 } == 8)
        }
    }
}
