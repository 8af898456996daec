import Primitives

/// Guesses from the gaps between a chain's blocks when the next one comes.
struct BlockForecast {
    private var last: (height: Height, seenAt: ContinuousClock.Instant)?
    private var gap: Duration = .zero

    mutating func note(_ height: Height) {
        guard height != last?.height else { return }
        // One late block must not make it miss the next ones, so the guess grows slowly.
        if let last { gap = min(.now - last.seenAt, gap * 1.25 + .milliseconds(50)) }
        last = (height, .now)
    }

    var isDue: Bool { last.map { .now - $0.seenAt >= gap * 0.85 } ?? true }
}
