public import FaultProofs
public import Primitives

/// What a node says about a fault that it has proven. Commands, the lab and the simulator all read this one type.
///
/// A report is a claim, and nothing converts it to a `ProvenFault`. A reader that does not trust the node verifies the
/// evidence itself, and passes the result to `confirmed(by:)`.
public struct FaultReport: Sendable, Hashable {
    /// The facts that a report may leave out. Its JSON distinguishes an absent one from a false one.
    package enum Mark: Sendable, Hashable {
        case sealed, drill, undone, discarded, replaced, injected
    }

    public var id: Hash32
    public var kind: FaultProof.Kind
    public var rule: String
    public var era: UInt64
    public var height: Height
    public var round: UInt64?
    public var block: Hash32
    public var guilty: [Address]
    /// One line that says who did what.
    public var headline: String = ""
    public var expected: String = ""
    public var found: String = ""
    package var marks: [Mark: Bool] = [:]

    /// The name of the node that has the proof. The reader sets it, because a response does not name its sender.
    public var holder: String = ""
    package var firstSeenMilliseconds: UInt64 = 0
    package var proofSize: UInt64 = 0
    /// Only `ranger_getFaults` returns it.
    package var position: UInt64?
    /// Only `ranger_getFault` returns these.
    package var proof, evidence: Bytes?

    public init(
        id: Hash32, kind: FaultProof.Kind, rule: String, era: UInt64, height: Height, block: Hash32, guilty: [Address]
    ) {
        self.id = id
        self.kind = kind
        self.rule = rule
        self.era = era
        self.height = height
        self.block = block
        self.guilty = guilty
    }

    /// The report of a fault that this process has verified.
    public init(_ id: Hash32, _ fault: ProvenFault) {
        self.init(
            id: id, kind: fault.kind, rule: fault.rule, era: fault.era, height: fault.height, block: fault.block,
            guilty: fault.guilty)
        describe(fault)
    }

    package init(_ record: FaultRecord) {
        self.init(record.id, record.fault)
        firstSeenMilliseconds = record.firstSeenMilliseconds
        proofSize = UInt64(record.proof.count)
        isInjected = record.isInjected
    }

    private mutating func describe(_ fault: ProvenFault) {
        round = fault.round
        headline = fault.headline
        expected = fault.expected
        found = fault.found
        isSealed = fault.isSealed
    }

    /// The same report, as read from the named node.
    public func held(by node: String) -> FaultReport {
        var report: FaultReport = self
        report.holder = node
        return report
    }

    /// The same report, with the texts that the verified proof yields in place of the node's.
    ///
    /// - Throws: If the proof shows something other than the report says.
    package func confirmed(by fault: ProvenFault) throws(ReportMismatch) -> FaultReport {
        if let mismatch = mismatch(with: FaultReport(id, fault)) { throw mismatch }
        var report: FaultReport = self
        report.describe(fault)
        return report
    }

    /// Nil if it states the same facts as a report that is confirmed already.
    package func mismatch(with proven: FaultReport) -> ReportMismatch? {
        let isSame: Bool =
            (kind, rule, era, height, block) == (proven.kind, proven.rule, proven.era, proven.height, proven.block)
            && Set(guilty) == Set(proven.guilty)
            && marks[.sealed] ?? proven.isSealed == proven.isSealed
        return isSame ? nil : ReportMismatch(proven: proven.headline)
    }
}

/// A valid proof that does not show what a node has reported under its id.
package struct ReportMismatch: Error, Equatable, CustomStringConvertible {
    let proven: String

    package var description: String { "it proves this instead: \(proven)" }
}

// What has become of the fault.
extension FaultReport {
    /// Whether it convicts the quorum that has sealed the block. The stored report of a replaced chain may not say so.
    public var isSealed: Bool {
        get { marks[.sealed] ?? (guilty.count > 1) }
        set { marks[.sealed] = newValue }
    }

    /// Whether a recovery or a rollback has discarded its height.
    public var isDiscarded: Bool {
        get { marks[.discarded] == true || isUndone }
        set { marks[.discarded] = newValue }
    }

    /// Whether the node knew of an injection that has ordered it.
    package var isInjected: Bool {
        get { marks[.injected] == true }
        set { marks[.injected] = newValue ? true : nil }
    }

    /// Whether a rollback has undone the fault, so that nobody is slashed for it.
    package var isUndone: Bool { marks[.undone] == true }

    /// Whether the block was wrong on purpose, and its author has said so.
    package var isDrill: Bool { marks[.drill] == true }

    /// Whether a load, a reset or a restore has replaced its chain.
    package var isReplaced: Bool { marks[.replaced] == true }

    package mutating func markReplaced() {
        for mark in [Mark.replaced, .undone, .discarded] { marks[mark] = true }
    }

    /// Whether honest nodes halt because of it. Nodes decide this with `Eras.halts(at:)`.
    package var haltsChain: Bool { isSealed && !isDiscarded }

    /// Whether it halts the chain at an invalid block, as opposed to a fork.
    package var refutesSealedBlock: Bool { haltsChain && kind.refutesBlock }

    /// "EXEC stateRoot".
    package var code: String { "\(kind.name) \(rule)" }

    /// The headline, preceded by what has become of the fault.
    package var labeledHeadline: String {
        if isDrill { return "A drill: \(headline)" }
        if isReplaced { return "On a replaced chain: \(headline)" }
        if isUndone { return "Undone by a rollback: \(headline)" }
        return isDiscarded ? "Recovered: \(headline)" : headline
    }
}
