import Chain
import Synchronization
import Validation

/// The values that one read lacks. While a task has this, a read fails at a value that is not cached.
final class MissingValues: Sendable {
    @TaskLocal static var current: MissingValues?
    fileprivate let keys: Mutex<[OriginKey]> = Mutex([])

    /// Throws if the present task is prefetching, and records these keys for it.
    static func interrupt(lacking keys: [OriginKey]) throws(OriginUnavailable) {
        guard let current else { return }
        current.keys.withLock { $0 += keys }
        throw OriginUnavailable("a value is not cached yet")
    }
}

// The calls of a batch run in order, so each would wait for its own round trips to the origin.
extension NodeOrigin {
    /// Each round runs the reads again from their start, which would be quadratic for calls that read many values.
    private static let prefetchRoundsMax: Int = 16

    var isPrefetching: Bool { MissingValues.current != nil }

    func prefetch(for reads: [@Sendable () async -> Void]) async {
        var unfinished: [@Sendable () async -> Void] = reads
        for _ in 0..<Self.prefetchRoundsMax where unfinished.count > 1 {
            var (keys, interrupted): ([OriginKey], [@Sendable () async -> Void]) = ([], [])
            for read in unfinished where !Task.isCancelled {
                let missing: MissingValues = MissingValues()
                await MissingValues.$current.withValue(missing, operation: read)
                let own: [OriginKey] = missing.keys.withLock { $0 }
                keys += own
                if !own.isEmpty { interrupted.append(read) }
            }
            // `fetch` has logged the failure.
            do { try fetch(keys) } catch { return }
            unfinished = interrupted
        }
    }
}
