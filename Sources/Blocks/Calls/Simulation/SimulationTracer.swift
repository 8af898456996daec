import EVM
import Primitives

/// Finds where a simulated call halted, and counts the logs of reverted frames, which use up log indexes in anvil.
struct SimulationTracer: Tracer {
    private static let logOpcodes: ClosedRange<UInt8> = 0xa0...0xa4

    private let countsTransfers: Bool
    private(set) var lastOpcode = LastOpcode()
    /// For each log that has not been reverted, the number of reverted logs before it.
    private var gaps: [Int] = []
    /// For each open frame, the length of `gaps` when it began.
    private var marks: [Int] = []
    /// Whether the previous step was a LOG. It may still fail, so it counts only when execution continues.
    private var isLogging: Bool = false
    private(set) var revertedLogs: Int = 0

    init(countsTransfers: Bool) { self.countsTransfers = countsTransfers }

    /// The number of reverted logs before the surviving log at `position`. Native contracts log without opcodes, so
    /// there can be more logs than were seen here.
    func gap(before position: Int) -> Int { position < gaps.count ? gaps[position] : revertedLogs }

    mutating func begin(_ call: TracedCall) {
        lastOpcode.begin(call)
        marks.append(gaps.count)
        let movesValue: Bool = !call.value.isZero && call.kind != .callCode && call.kind != .delegateCall
        if call.logsTransfer || countsTransfers && movesValue { gaps.append(revertedLogs) }
    }

    mutating func step(_ step: borrowing TracedStep) {
        lastOpcode.step(step)
        if isLogging { gaps.append(revertedLogs) }
        isLogging = Self.logOpcodes.contains(step.opcode)
    }

    mutating func end(_ result: TracedResult) {
        if isLogging, result.status == .success { gaps.append(revertedLogs) }
        isLogging = false
        guard let mark = marks.popLast(), result.status != .success else { return }
        revertedLogs += gaps.count - mark
        gaps.removeSubrange(mark...)
    }
}
