import Primitives

/// How fast a node advances while it fetches blocks without a break.
struct SyncPace: Sendable {
    private typealias Sample = (height: Height, time: Duration)

    /// A shorter catch-up is part of normal operation.
    private static let durationMin: Duration = .seconds(1)
    /// The pace covers the last one to two windows. A node that gets no block for a whole window is stuck, and has none.
    private static let window: Duration = .seconds(10)

    private var samples: (oldest: Sample, middle: Sample, latest: Sample)?

    func timePerBlock(at now: Duration) -> Duration? {
        guard let (oldest, _, latest) = samples, latest.height > oldest.height, now - oldest.time >= Self.durationMin,
            now - latest.time < Self.window
        else { return nil }
        return (now - oldest.time) / (latest.height - oldest.height)
    }

    mutating func headMoved(to height: Height, isFetching: Bool, at now: Duration) {
        let sample: Sample = (height, now)
        guard isFetching else { return samples = nil }
        guard let (oldest, middle, _) = samples else { return samples = (sample, sample, sample) }
        samples = now - middle.time < Self.window ? (oldest, middle, sample) : (middle, sample, sample)
    }
}
