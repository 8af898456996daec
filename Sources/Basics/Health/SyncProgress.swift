/// How far a node that is behind its peers has come.
package struct SyncProgress: Sendable {
    package let current: UInt64
    package let highest: UInt64
    /// Nil until the pace is known.
    package let timeLeft: Duration?

    package init(at current: UInt64, of highest: UInt64, timeLeft: Duration? = nil) {
        (self.current, self.highest, self.timeLeft) = (current, highest, timeLeft)
    }

    package var text: String {
        let position: String = "catching up: at block \(current) of \(highest)"
        guard let seconds = timeLeft?.components.seconds else { return position }
        return "\(position), about \(seconds < 120 ? "\(seconds + 1) s" : "\(seconds / 60) min") left"
    }
}
