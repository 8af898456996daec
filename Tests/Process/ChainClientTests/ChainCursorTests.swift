import Chain
import ChainAccess
import Primitives
import Synchronization
import Testing

struct `A chain cursor` {
    private let chain = ScriptedChain()

    /// A cursor that has read block 10 in era 1.
    private func started() async throws -> ChainCursor {
        chain.state.withLock { ($0.era, $0.head) = (1, 10) }
        var cursor = ChainCursor(laggingReadsMax: 3)
        let first = try #require(await cursor.poll(chain))
        #expect(first.committed == 0...10 && first.rolledBack == nil)
        cursor.advance(by: first)
        return cursor
    }

    @Test func `reports each committed block until it is applied`() async throws {
        var cursor = try await started()
        #expect(try await cursor.poll(chain) == nil)
        chain.mine(2)
        #expect(try await cursor.poll(chain)?.committed == 11...12)
        chain.mine()
        let update = try #require(await cursor.poll(chain))
        #expect(update.committed == 11...13 && update.rolledBack == nil)
        cursor.advance(by: update)
        #expect(try await cursor.poll(chain) == nil)
    }

    @Test(arguments: [4, 10, 15] as [Height])
    func `reports a rollback until it is applied, whatever the new height`(height: Height) async throws {
        var cursor = try await started()
        chain.state.withLock { ($0.era, $0.head, $0.forkHeight) = (2, height, 5) }
        for _ in 0..<2 {
            let update = try #require(await cursor.poll(chain))
            #expect(update.committed == 0...height && update.rolledBack?.height == 10)
        }
    }

    @Test func `follows a new era that keeps every block`() async throws {
        var cursor = try await started()
        chain.state.withLock { $0.era = 2 }
        #expect(try await cursor.poll(chain) == nil)
        #expect(cursor.era == 2 && cursor.recovery?.era == 2 && !cursor.isNodeBehind)
    }

    @Test(arguments: [(1, 9), (0, 20)] as [(UInt64, Height)])
    func `waits for a node that is behind`(era: UInt64, height: Height) async throws {
        var cursor = try await started()
        chain.state.withLock { ($0.era, $0.head) = (era, height) }
        #expect(try await cursor.poll(chain) == nil)
        let error = await #expect(throws: ChainError.self) { try await cursor.next(on: chain) }
        #expect(error?.isUnavailable == true)
        chain.state.withLock { ($0.era, $0.head) = (1, 11) }
        #expect(try await cursor.next(on: chain)?.committed == 11...11)
    }

    @Test func `reports a rollback whose era was visible before its head`() async throws {
        var cursor = try await started()
        chain.state.withLock { $0.era = 2 }
        #expect(try await cursor.poll(chain) == nil)
        chain.state.withLock { $0.head = 0 }
        #expect(try await cursor.poll(chain)?.rolledBack?.height == 10)
    }

    @Test func `starts again on a network that was created again`() async throws {
        var cursor = try await started()
        chain.state.withLock { ($0.era, $0.head) = (0, 2) }
        for _ in 0..<3 { #expect(try await cursor.poll(chain) == nil) }
        for _ in 0..<2 { #expect(try await cursor.poll(chain)?.rolledBack?.height == 10) }
        #expect(cursor.era == 0)
    }
}
