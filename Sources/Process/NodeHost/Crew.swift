import Chain
import EVM
import NIOPosix
import Node
import Primitives
import Storage

/// A few threads for work that needs neither the host nor the ledger: signatures, proofs, reading the disk.
package final class Crew: Sendable {
    /// Two: a machine of two cores has no use for more.
    package static let threadCount = 2

    private let pool: NIOThreadPool
    let reader: StoreReaderPool

    init(reader: StoreReaderPool) {
        pool = NIOThreadPool(numberOfThreads: Self.threadCount)
        self.reader = reader
        pool.start()
    }

    func run(_ work: @escaping @Sendable () -> Void) {
        pool.submit { state in if case .active = state { work() } }
    }

    /// Nil if the threads have stopped before its turn.
    func result<Value: Sendable>(of work: @escaping @Sendable () -> Value) async -> Value? {
        await withCheckedContinuation { continuation in
            pool.submit { continuation.resume(returning: $0 == .active ? work() : nil) }
        }
    }

    func read(_ work: @escaping @Sendable (StoreReaderPool) -> Void) {
        let reader = reader
        run { work(reader) }
    }

    func stop() async throws {
        try await pool.shutdownGracefully()
    }
}
