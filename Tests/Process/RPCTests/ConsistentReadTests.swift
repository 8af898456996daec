import JSON
import NIOCore
import NodeAPI
import Primitives
import Synchronization
import Testing
import Waiting

@testable import RPCServer

@Suite struct ConsistentReadTests {
    /// A chain with one method, which returns the number of rollbacks.
    private final class RollingChain: Sendable {
        let history: Mutex<RollbackHistory> = .init(RollbackHistory())
        let changes: ChangeSignal = .init()
        /// Counts how often the dispatcher has looked at the history.
        let looks: ChangeSignal = .init()
        let readCount: Atomic<Int> = .init(0)

        /// - Parameter meanwhile: What happens during each read.
        func answer(within timeout: Duration, meanwhile: @escaping @Sendable (inout RollbackHistory) -> Void = { _ in })
            async throws -> JSONValue
        {
            let method: RPCMethod = .init(
                EthAPI.chainID.description,
                .reading { _, writer throws(RPCError) in
                    self.readCount.add(1, ordering: .relaxed)
                    writer.number(self.history.withLock { $0.count })
                    self.history.withLock { meanwhile(&$0) }
                })
            let rollbacks: ConsistentReads = .init(changes: changes, timeout: timeout) {
                defer { self.looks.notify() }
                return self.history.withLock { $0 }
            }
            let dispatcher: Dispatcher = .init([method], limits: RPCLimits(), rollbacks: rollbacks)
            let answer = await dispatcher.answer(["jsonrpc": "2.0", "id": 7, "method": "eth_chainId"])
            return try JSONParser.parse(Bytes(answer.body.readableBytesView))
        }
    }

    private let chain: RollingChain = .init()

    @Test func `a read that a rollback has overlapped is repeated`() async throws {
        let answer: JSONValue = try await chain.answer(within: .seconds(60)) { if $0.count == 0 { $0.add(to: 0) } }
        #expect(answer["result"]?.int64 == 1)
    }

    @Test(.timeLimit(.minutes(5))) func `the end of a rollback wakes a read`() async throws {
        chain.history.withLock { $0.begin() }
        async let answer: JSONValue = chain.answer(within: .seconds(600))
        #expect(await chain.looks.wait { chain.looks.count >= 2 })
        chain.history.withLock { $0.add(to: 0) }
        chain.changes.notify()
        #expect(try await answer["result"]?.int64 == 1)
        #expect(chain.readCount.load(ordering: .relaxed) == 1)
    }

    @Test func `a rollback that does not end gives an error, without a read and without polling`() async throws {
        chain.history.withLock { $0.begin() }
        let answer: JSONValue = try await chain.answer(within: .milliseconds(200))
        #expect(answer["id"]?.int64 == 7)
        #expect(answer["error"]?["code"]?.int64 == -32603)
        #expect(chain.readCount.load(ordering: .relaxed) == 0)
        #expect(chain.looks.count <= 4)
    }

    @Test func `a read that always overlaps a rollback gives an error`() async throws {
        let answer: JSONValue = try await chain.answer(within: .milliseconds(20)) { $0.add(to: 0) }
        #expect(answer["result"] == nil)
        #expect(answer["error"]?["code"]?.int64 == -32603)
    }
}
