import Primitives

/// Limits the copies of clients' transactions that a node sends to rangers (architecture.md D22).
///
/// A partial stream would leave nonce gaps and still cost the rangers time. So while clients send more than the limit,
/// nothing is copied, until a whole period has stayed within it.
struct CopyLimiter: Sendable {
    static let period = Duration.seconds(1)
    /// Slots in one period. A transaction takes one for every `slotBytes` of its envelope that it begins.
    static let slotsMax = 500
    static let slotBytes = 4 << 10

    private var periodEnd: Duration = .zero
    /// Offered in this period, whether copied or not.
    private var slots = 0
    private var wasExceeded = false

    /// Counts `envelopes`, and returns those that may be copied.
    mutating func admit(_ envelopes: [Bytes], at now: Duration) -> [Bytes] {
        if now >= periodEnd {
            wasExceeded = slots > Self.slotsMax && now < periodEnd + Self.period
            (periodEnd, slots) = (now + Self.period, 0)
        }
        return envelopes.filter { envelope in
            slots += (envelope.count + Self.slotBytes - 1) / Self.slotBytes
            return slots <= Self.slotsMax && !wasExceeded
        }
    }

    /// The first of `envelopes`, as many as one period allows.
    static func firstPeriod(of envelopes: [Bytes]) -> [Bytes] {
        var limiter = CopyLimiter()
        return limiter.admit(envelopes, at: .zero)
    }
}
