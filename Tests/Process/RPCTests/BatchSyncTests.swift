import JSON
import NIOCore
import NodeAPI
import Primitives
import Synchronization
import Testing

@testable import RPCServer

@Suite struct BatchSyncTests {
    /// A server whose only method writes, and then syncs.
    private final class Disk: Sendable {
        let events = Mutex<[String]>([])

        func answer(_ body: String, failure: String? = nil) async throws -> JSONValue {
            let method = RPCMethod(
                EthAPI.chainID.description,
                .asking { _, writer throws(RPCError) in
                    self.events.withLock { $0.append("write") }
                    let failure = await BatchSync.perform {
                        self.events.withLock { $0.append("sync") }
                        return failure
                    }
                    if let failure { throw .server(failure) }
                    writer.bool(true)
                })
            let answer = await Dispatcher([method], limits: RPCLimits()).answer(try JSONParser.parse(Bytes(body.utf8)))
            return try JSONParser.parse(Bytes(answer.body.readableBytesView))
        }
    }

    private func call(_ id: Int) -> String { #"{"jsonrpc":"2.0","id":\#(id),"method":"eth_chainId"}"# }

    @Test func `a batch syncs once after its last write, and a single call at once`() async throws {
        let disk = Disk()
        let answers = try await disk.answer("[\(call(1)),\(call(2)),\(call(3))]")
        #expect(answers.array?.map { $0["result"] } == [.bool(true), .bool(true), .bool(true)])
        #expect(try await disk.answer(call(4))["result"] == .bool(true))
        #expect(disk.events.withLock { $0 } == ["write", "write", "write", "sync", "write", "sync"])
    }

    @Test func `no call of a batch succeeds if its sync fails`() async throws {
        let answers = try #require(try await Disk().answer("[\(call(1)),\(call(2))]", failure: "full").array)
        #expect(answers.map { $0["id"]?.int64 } == [1, 2])
        #expect(answers.map { $0["error"]?["code"]?.int64 } == [-32000, -32000])
    }

    @Test func `a task that outlives its batch syncs by itself`() async {
        let (ended, end) = AsyncStream.makeStream(of: Void.self)
        var late: Task<String?, Never>?
        let failure = await BatchSync.after {
            late = Task {
                for await _ in ended {}
                return await BatchSync.perform { "synced" }
            }
        }
        end.finish()
        #expect(failure == nil)
        #expect(await late?.value == "synced")
    }
}
