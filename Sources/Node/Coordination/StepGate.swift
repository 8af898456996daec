/// Decides when a service may take its next step, and which step answers a barrier.
///
/// A step reads the chain and submits what is due. One that begins after the service's node has reached a position
/// therefore shows that the service has reached it too.
package struct StepGate: Sendable {
    package private(set) var begun: UInt64 = 0
    private var ended: UInt64 = 0
    /// The latest step that a barrier waits for.
    private var requested: UInt64 = 0
    private var result: PositionReport = PositionReport(.behind("it is starting"))
    /// By operation: when its pause ends.
    private var leases: [UInt64: Duration] = [:]
    /// A request to pause may arrive after the one to resume.
    private var resumed: [UInt64] = []

    private static let operationsMax: Int = 64

    package init() {}

    package var isStepping: Bool { begun > ended }
    package var isStepRequested: Bool { requested > begun }

    /// Nil unless the service is paused.
    package func endOfPause(at now: Duration) -> Duration? { leases.values.filter { $0 > now }.max() }

    package mutating func updatePause(by request: PositionRequest, at now: Duration) {
        leases = leases.filter { $0.value > now && $0.key != request.resume }
        if let id = request.resume { resumed = resumed.suffix(Self.operationsMax - 1) + [id] }
        guard let id = request.pause, !resumed.contains(id), leases.count < Self.operationsMax else { return }
        leases[id] = now + NetworkOperation.pauseLease
    }

    /// Returns the number of the step that answers a barrier.
    package mutating func requestStep() -> UInt64 {
        requested = begun + 1
        return requested
    }

    package mutating func beginStep() { begun += 1 }

    package mutating func endStep(with result: PositionReport) { (ended, self.result) = (begun, result) }

    /// The result of that step or a later one. Nil while it has not ended.
    package func result(ofStep step: UInt64) -> PositionReport? { ended >= step ? result : nil }
}
