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

    /// As court and market take it: uint64, uint8, bytes, bytes32[].
    public var arguments: [ABIValue] {
        [steps.abiValue, ending.status.abiValue, .bytes(ending.output), checkpoints.abiValue]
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
        func statement(_ segment: Int) -> ABIValue {
            (segment < move.segmentCount ? move.statement(about: segment) : .zero).abiValue
        }
        return switch self {
        case .refute(let segment, let witness):
            encodedCall("refute(uint64,uint64,bytes)", [id.abiValue, UInt64(segment).abiValue, .bytes(witness)])
        case .challenge(let segment, let parts):
            encodedCall(
                "challenge(uint64,uint64,bytes32,uint64)",
                [id.abiValue, UInt64(segment).abiValue, statement(segment), parts.abiValue])
        case .report(let checkpoints):
            encodedCall("report(uint64,bytes32,bytes32[])", [id.abiValue, statement(0), checkpoints.abiValue])
        case .settle(let witness): encodedCall("settle(uint64,bytes)", [id.abiValue, .bytes(witness)])
        case .finalize: encodedCall("finalize(uint64)", [id.abiValue])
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
        var values = DecodedValues(try ABIValue.decode(answer[...], as: [CourtMove.abiType, .uint8, .bool]))
        self.id = id
        move = try values.next()
        verdict = MoveVerdict(rawValue: try values.next()) ?? .unknown
        takesReplies = try values.next()
    }
}

/// What else people call the court with.
public enum CourtCall {
    /// The moves that one call of `open` looks at.
    public static let pageSize: UInt64 = 1_000
    public static let count: Bytes = encodedCall("count()", [])
    public static let depositMin: Bytes = encodedCall("depositMin()", [])

    /// - Parameter prepared: Of WebAssembly, the lowered program.
    public static func name(of prepared: Bytes, on machine: MachineKind = .wasm) -> Hash32 {
        keccak256([machine.rawValue] + prepared)
    }

    public static func deploy(_ code: Bytes, on machine: MachineKind = .wasm) -> Bytes {
        encodedCall("deploy(uint8,bytes)", [machine.rawValue.abiValue, .bytes(code)])
    }

    public static func claim(
        _ solution: Solution, of program: Hash32, on input: Bytes, window: UInt64, owner: Address
    ) -> Bytes {
        encodedCall(
            "claim(bytes32,bytes,uint64,uint8,bytes,bytes32[],uint64,address)",
            [program.abiValue, .bytes(input)] + solution.arguments + [window.abiValue, owner.abiValue])
    }

    public static func replay(_ program: Hash32, from pre: Hash32, steps: UInt64, witness: Bytes) -> Bytes {
        encodedCall(
            "replay(bytes32,bytes32,uint64,bytes)", [program.abiValue, pre.abiValue, steps.abiValue, .bytes(witness)])
    }

    public static func open(from first: UInt64) -> Bytes { encodedCall("open(uint64)", [first.abiValue]) }
    public static func move(_ id: UInt64) -> Bytes { encodedCall("move(uint64)", [id.abiValue]) }
    public static func input(_ id: UInt64) -> Bytes { encodedCall("input(uint64)", [id.abiValue]) }
    public static func isProgram(_ name: Hash32) -> Bytes { encodedCall("isProgram(bytes32)", [name.abiValue]) }
    public static func program(_ name: Hash32) -> Bytes { encodedCall("program(bytes32)", [name.abiValue]) }

    /// What `program` answers; nil where it is for another machine.
    public static func wasmProgram(in answer: Bytes) throws -> WasmProgram? {
        var values = DecodedValues(try ABIValue.decode(answer[...], as: [.uint8, .bytes]))
        return try values.next() == MachineKind.wasm.rawValue ? WasmProgram(lowered: values.next()) : nil
    }
}
