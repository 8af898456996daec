import FaultProofs
public import Incidents
public import Primitives

/// A node's report of a fault, with the time at which the runner first read it.
public struct ObservedFault: Sendable, Hashable {
    public let report: FaultReport
    public let at: Duration
    /// How many rollbacks of this run came before it was seen.
    var rollbacks: Int = 0

    public init(_ report: FaultReport, heldBy node: String, at time: Duration) {
        var report: FaultReport = report.held(by: node)
        // A runner reads each report once, so these would depend on its timing. It counts the rollbacks itself.
        report.marks[.discarded] = nil
        report.marks[.undone] = nil
        self.report = report
        at = time
    }
}

/// The runner's own verification of the proof behind a report.
public struct ProofCheck: Sendable, Hashable {
    public let report: FaultReport
    public let byteCount: Int
    /// How long the check took. Nil in the simulator.
    public let verifying: Duration?
    /// Why the proof does not confirm what the nodes have reported under its id. Nil if it does.
    public private(set) var refusal: String?

    public init(of report: FaultReport, byteCount: Int, verifying: Duration?, refusal: String?) {
        self.report = report
        self.byteCount = byteCount
        self.verifying = verifying
        self.refusal = refusal
    }

    public var id: Hash32 { report.id }

    /// A proof is fetched from one node, and a culprit may report something else under the same id.
    mutating func compare(with other: FaultReport) {
        if other.id == id, refusal == nil { refusal = other.mismatch(with: report)?.description }
    }
}
