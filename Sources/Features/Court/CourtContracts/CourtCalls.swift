public import ABI
import Crypto
public import Primitives
public import Wasm

/// What a solver says of a run.
public struct Solution: Hashable, Sendable {
    public var steps: UInt64
    public var ending: RunEnding
    /// The states between its segments.
    public var checkpoints: [Hash32]

    public init(steps: UInt64, ending: RunEnding, checkpoints: [Hash32]) {
        (self.steps, self.ending, self.checkpoints) = (steps, ending, checkpoints)
    }
}

/// What can be done about a move.
public enum CourtReply: Hashable, Sendable {
    case refute(segment: Int, witness: Bytes)
    case challenge(segment: Int, parts: UInt64)
    case report([Hash32])
    case settle(witness: Bytes)
    case finalize

    /// Whether it is a move itself, and goes with the dispute's deposit.
    public var takesDeposit: Bool {
        switch self {
        case .challenge, .report: true
        case .refute, .settle, .finalize: false
        }
    }

    public func data(to entry: DocketEntry) -> Bytes {
        let (id, move) = (entry.id, entry.move)
        func statement(_ segment: Int) -> Hash32 {
            segment < move.segmentCount ? move.statement(about: segment) : .zero
        }
        return switch self {
        case .refute(let segment, let witness):
            CourtABI.refute.data((id, UInt64(segment), witness))
        case .challenge(let segment, let parts):
            CourtABI.challenge.data((id, UInt64(segment), statement(segment), parts))
        case .report(let checkpoints):
            CourtABI.report.data((id, statement(0), checkpoints))
        case .settle(let witness): CourtABI.settle.data((id, witness))
        case .finalize: CourtABI.finalize.data(id)
        }
    }
}

/// A move, and how it stands.
public struct DocketEntry: Hashable, Sendable {
    public let id: UInt64
    public let move: CourtMove
    public let verdict: MoveVerdict
    /// Challenges and reports. A replay is taken for as long as the move is open.
    public let takesReplies: Bool

    /// Reads what `CourtCall.move` answers.
    public init(_ id: UInt64, answer: Bytes) throws(ABIError) {
        let (move, verdict, takesReplies) = try CourtABI.move.decode(answer)
        self.id = id
        self.move = move
        self.verdict = MoveVerdict(rawValue: verdict) ?? .unknown
        self.takesReplies = takesReplies
    }
}

/// What else people call the court with.
public enum CourtCall {
    /// The moves that one call of `open` looks at.
    public static let pageSize: UInt64 = 1_000
    public static let count: Bytes = CourtABI.count.data()
    public static let depositMin: Bytes = CourtABI.depositMin.data()

    /// What the contract's `depositMin` returns in a block with this base fee. Clients compute it, because `eth_call`
    /// without a gas price runs at a base fee of 0.
    public static func depositMin(atBaseFee baseFee: UInt256) -> UInt256 {
        max(UInt256(1_000_000_000_000_000_000), baseFee << 26)
    }

    /// - Parameter prepared: Of WebAssembly, the lowered program.
    public static func name(of prepared: Bytes, on machine: MachineKind = .wasm) -> Hash32 {
        keccak256([machine.rawValue] + prepared)
    }

    public static func deploy(_ code: Bytes, on machine: MachineKind = .wasm) -> Bytes {
        CourtABI.deploy.data((machine.rawValue, code))
    }

    public static func claim(
        _ solution: Solution, of program: Hash32, on input: Bytes, window: UInt64, owner: Address
    ) -> Bytes {
        CourtABI.claim.data(
            (
                program, input, solution.steps, solution.ending.status, solution.ending.output, solution.checkpoints,
                window, owner
            ))
    }

    public static func open(from first: UInt64) -> Bytes { CourtABI.open.data(first) }
    public static func move(_ id: UInt64) -> Bytes { CourtABI.move.data(id) }
    public static func input(_ id: UInt64) -> Bytes { CourtABI.input.data(id) }
    public static func program(_ name: Hash32) -> Bytes { CourtABI.program.data(name) }

    /// What `program` answers; nil where it is for another machine.
    public static func wasmProgram(in answer: Bytes) throws -> WasmProgram? {
        let (machine, code) = try CourtABI.program.decode(answer)
        return machine == MachineKind.wasm.rawValue ? try WasmProgram(lowered: code) : nil
    }
}
