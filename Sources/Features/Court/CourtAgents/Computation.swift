public import CourtContracts
import Crypto
public import Primitives
public import Wasm

/// One program on one input, as a party to a dispute knows it: the state after any number of steps.
///
/// It keeps hashes and no machine, so a question about a new step runs the program up to there once more.
public final class Computation {
    private let program: WasmProgram
    private let input: Bytes
    private var known: [UInt64: Hash32] = [:]
    /// From which step on it tells states that never were, and where these lead.
    private var lie: (from: UInt64, steps: UInt64, ending: RunEnding)?

    /// Steps between two checkpoints, unless a task says otherwise: so many of scrypt have a witness of some 7 KB.
    public static let strideUsual: UInt64 = 1 << 14
    /// A replay must pass a pool, and fit one transaction beside its data.
    static let witnessBytesMax: Int = 100_000
    static let replayGasMax: Gas = 8_000_000

    /// - Precondition: `input` has at most `WasmLimits.inputBytes`.
    public init(_ program: WasmProgram, input: Bytes) { (self.program, self.input) = (program, input) }

    /// Nil where the program has not ended after `stepsMax` steps.
    ///
    /// - Parameters:
    ///   - stride: At least 1. Segments are longer where there would be too many.
    ///   - lieAt: For who wants to see a liar caught: given the steps of the run, the first whose state is made up. From
    ///     then on this computation sticks to that story.
    public func solve(
        stepsMax: UInt64, stride: UInt64 = strideUsual, lieAt: ((UInt64) -> UInt64)? = nil
    ) -> Solution? {
        let machine = machine(after: min(stepsMax, CourtMove.stepsMax))
        guard let ending = machine.ending else { return nil }
        let steps = machine.steps
        lie = lieAt.map { (min(max($0(steps), 1), steps), steps, ending.forged) }
        let segments = min(Int((steps - 1) / stride) + 1, CourtMove.segmentsMax)
        return Solution(
            steps: steps, ending: lie?.ending ?? ending, checkpoints: checkpoints(of: 0..<steps, segments: segments))
    }

    /// - Parameter steps: In ascending order.
    public func states(after steps: [UInt64]) -> [Hash32] {
        lazy var machine = WasmMachine(program, input: input)
        return steps.map { state(after: $0, on: machine) }
    }

    /// What is known of a move's states.
    public enum Finding: Hashable, Sendable {
        case right
        /// The index of the first that is false.
        case wrong(Int)
        /// All are true as far as the steps have reached.
        case undecided
    }

    /// Runs no further than to the first false state, and no more than `stepsMax` steps, however many are claimed.
    public func check(_ move: CourtMove, stepsMax: UInt64 = .max) -> Finding {
        lazy var machine = WasmMachine(program, input: input)
        for (index, step) in move.boundaries.enumerated() {
            if step > stepsMax, known[step] == nil {
                machine.run(stepsMax - machine.steps)
                guard machine.ending != nil else { return .undecided }
            }
            guard state(after: step, on: machine) == move.states[index] else { return .wrong(index) }
        }
        return .right
    }

    /// - Parameter machine: Not beyond `step`.
    private func state(after step: UInt64, on machine: @autoclosure () -> WasmMachine) -> Hash32 {
        if let state = known[step] { return told(state, after: step) }
        let machine = machine()
        machine.run(step - machine.steps)
        let state = machine.root()
        known[step] = state
        return told(state, after: step)
    }

    func checkpoints(of stretch: Range<UInt64>, segments: Int) -> [Hash32] {
        states(after: CourtMove.boundaries(of: stretch, segments: segments)).dropFirst().dropLast()
    }

    /// Nil where no transaction can replay the stretch, or where that would show the lie.
    public func witness(of stretch: Range<UInt64>) -> Bytes? {
        guard stretch.upperBound < lie?.from ?? .max else { return nil }
        let (machine, steps) = (machine(after: stretch.lowerBound), UInt64(stretch.count))
        if let ending = machine.ending { return ending.witness }
        // No step is free, so a longer stretch need not be tried.
        guard steps <= Self.replayGasMax, let witness = machine.witness(ofNext: steps),
            witness.count <= Self.witnessBytesMax, let replay = try? WasmReplay(program, witness: witness)
        else { return nil }
        return replay.gas(steps: steps) <= Self.replayGasMax ? witness : nil
    }

    private func machine(after steps: UInt64) -> WasmMachine {
        let machine = WasmMachine(program, input: input)
        machine.run(steps)
        return machine
    }

    private func told(_ state: Hash32, after step: UInt64) -> Hash32 {
        guard let lie, step >= lie.from else { return state }
        return step < lie.steps ? keccak256(state) : lie.ending.root
    }
}

extension RunEnding {
    /// With one bit changed: the lowest of the first word, where results have their yes or no. If a longer result
    /// starts with an error code, that becomes 0 instead, so that the solver vouches for an invalid input.
    fileprivate var forged: RunEnding {
        var output = output.isEmpty ? [0] : output
        let hasErrorCode: Bool = output.count > 32 && output.firstIndex { $0 != 0 } == 31
        output[min(output.count, 32) - 1] ^= hasErrorCode ? output[31] : 1
        return RunEnding(output: output)
    }
}
