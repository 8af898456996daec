import Crypto
public import Primitives

/// How a run has ended. It is all that is left of the machine then, so who knows the result knows the last state.
public struct RunEnding: Hashable, Sendable, CustomStringConvertible {
    /// 0 where the program has finished, else the number of a `WasmTrap`.
    public let status: UInt8
    public let output: Bytes

    public init(status: UInt8 = 0, output: Bytes = []) { (self.status, self.output) = (status, output) }

    /// Nil where the witness is of a machine that runs.
    public init?(witness: Bytes) {
        guard witness.count >= 2, witness[0] == 0 else { return nil }
        self.init(status: witness[1], output: Bytes(witness[2...]))
    }

    /// Proves that nothing happens any more. The states of running machines start with another byte.
    public var witness: Bytes { [0, status] + output }
    public var root: Hash32 { keccak256(witness) }

    public var description: String {
        status == 0 ? output.hex : "trap \(status)" + (WasmTrap(rawValue: status).map { ": \($0)" } ?? "")
    }
}

/// Why a program cannot go on. That is a result like any other.
public enum WasmTrap: UInt8, Error, CustomStringConvertible {
    case unreachable = 1
    case outOfBounds, divisionByZero, overflow, notANumber, noFunction, wrongFunctionType, stackExhausted, outputTooLong

    public var description: String {
        switch self {
        case .unreachable: "`unreachable` was executed"
        case .outOfBounds: "out-of-bounds access"
        case .divisionByZero: "division by zero"
        case .overflow: "integer overflow"
        case .notANumber: "invalid conversion of NaN to an integer"
        case .noFunction: "indirect call to an undefined table element"
        case .wrongFunctionType: "indirect call type mismatch"
        case .stackExhausted: "call stack exhausted"
        case .outputTooLong: "the output exceeds \(WasmLimits.outputBytes.grouped) bytes"
        }
    }
}
