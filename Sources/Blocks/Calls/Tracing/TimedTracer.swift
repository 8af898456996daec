import EVM
import Primitives

/// Lets another tracer watch for a while. After that nobody watches, and it `isLate`.
///
/// Gas bounds how long a run goes on; this bounds what is written down of it.
struct TimedTracer<Base: Tracer>: Tracer {
    private(set) var base: Base
    private let limit: TimeLimit
    private(set) var isLate = false
    private var stepsToLook = 0

    /// The time is looked at once for so many opcodes.
    private static var stepsBetweenLooks: Int { 1_024 }

    init(_ base: Base, within limit: TimeLimit) {
        (self.base, self.limit) = (base, limit)
    }

    mutating func begin(_ call: TracedCall) {
        look()
        if !isLate { base.begin(call) }
    }

    mutating func step(_ step: borrowing TracedStep) {
        if stepsToLook == 0 { look() }
        stepsToLook -= 1
        if !isLate { base.step(step) }
    }

    mutating func end(_ result: TracedResult) {
        if !isLate { base.end(result) }
    }

    mutating func changeLogs(_ change: NativeLogChange) {
        if !isLate { base.changeLogs(change) }
    }

    private mutating func look() {
        stepsToLook = Self.stepsBetweenLooks
        if !isLate { isLate = limit.isOver }
    }
}
