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
        case .unreachable: "it has reached `unreachable`"
        case .outOfBounds: "an access is out of bounds"
        case .divisionByZero: "a division by zero"
        case .overflow: "a result is too large for its integer"
        case .notANumber: "NaN is made an integer"
        case .noFunction: "the table has no function there"
        case .wrongFunctionType: "the table has a function of another type there"
        case .stackExhausted: "calls are nested too deeply"
        case .outputTooLong: "the output has more than \(WasmLimits.outputBytes) bytes"
        }
    }
}
