public import Primitives

/// Why a witness shows nothing. It never decides anything, for either side.
public enum WitnessFlaw: Error, Hashable, CustomStringConvertible {
    case malformed
    case ofAnotherState(expected: Hash32, found: Hash32)
    case incomplete

    public var description: String {
        switch self {
        case .malformed: "the witness is malformed"
        case .ofAnotherState(let expected, let found): "expected a witness of state \(expected), found one of \(found)"
        case .incomplete: "the witness lacks something that the steps read or write"
        }
    }
}

/// A stretch of a run from a witness alone: the registers, and a `PrunedTree`.
public struct WasmReplay {
    private let program: WasmProgram
    private let registers: WasmRegisters
    private let tree: PrunedTree

    /// For each byte of a witness, before it is read. `scripts/bench court` looks for what these prices do not cover.
    public static let gasPerByte: Gas = 2
    /// The slowest step divides denormal floats, and takes five times as long as a usual one.
    static let gasPerStep: Gas = 6
    /// An open node is hashed before the steps and after them.
    static let gasPerNode: Gas = 100

    /// Takes time in proportion to the witness's bytes.
    public init(_ program: WasmProgram, witness: Bytes) throws(WitnessFlaw) {
        guard let registers = WasmRegisters(atStartOf: witness) else { throw .malformed }
        (self.program, self.registers) = (program, registers)
        tree = try PrunedTree(witness, from: WasmRegisters.byteCount)
    }

    /// The price of `run`.
    ///
    /// - Precondition: `steps` is below 2^56.
    public func gas(steps: UInt64) -> Gas { steps * Self.gasPerStep + Gas(tree.openCount) * Self.gasPerNode }

    /// - Returns: The state after so many steps, and how many of them came before the program's end.
    public func run(_ steps: UInt64, from pre: Hash32) throws(WitnessFlaw) -> (post: Hash32, used: UInt64) {
        let space = tree.space()
        let found = registers.root(over: tree.root(with: space))
        guard found == pre else { throw .ofAnotherState(expected: pre, found: found) }
        let stretch = program.run(steps, from: registers, in: space.view)
        guard !space.hasGap else { throw .incomplete }
        return (stretch.ending?.root ?? stretch.registers.root(over: tree.root(with: space)), stretch.used)
    }
}
