public import ABI
import Crypto
public import Primitives

/// A claim or a challenge: what somebody has put a deposit on. It never changes.
public struct CourtMove: Hashable, Sendable {
    /// The move that it replies to; 0 for the claim that a dispute starts with.
    public var parent: UInt64
    /// That claim.
    public var root: UInt64
    public var owner: Address
    /// Peb. This and the next two are the same in all moves of a dispute.
    public var deposit: UInt256
    /// It takes replies for so many blocks, and at least as many seconds.
    public var window: UInt64
    public var program: Hash32
    /// It is about `steps` steps, which follow the first `first` of the run.
    public var first: UInt64
    public var steps: UInt64
    /// Into how many segments the answer to a challenge cuts them; 0 in a claim.
    public var parts: UInt64
    /// Before, between and after its segments. A challenge has the one segment that it doubts.
    public var states: [Hash32]

    public static let stepsMax: UInt64 = 1 << 40
    /// Of a dispute's first claim.
    public static let segmentsMax: Int = 1_024
    public static let partsAllowed: ClosedRange<UInt64> = 2...64
    public static let windows: ClosedRange<UInt64> = 2...1_000_000

    public var isClaim: Bool { parts == 0 }
    public var segmentCount: Int { states.count - 1 }

    /// After how many steps of the run each of `states` comes.
    public var boundaries: [UInt64] { Self.boundaries(of: first..<first + steps, segments: segmentCount) }

    /// The segments of an answer to this challenge.
    public var answerSegments: Int { Int(min(parts, steps)) }

    /// Nobody chooses where a stretch is cut, so each round divides it.
    ///
    /// - Precondition: `segments` is from 1 to `segmentsMax`, and the stretch ends by `stepsMax`.
    public static func boundaries(of stretch: Range<UInt64>, segments: Int) -> [UInt64] {
        (0...segments).map { stretch.lowerBound + UInt64(stretch.count * $0 / segments) }
    }

    /// What it says of a segment, whatever its number. A reply with a deposit names that: where a chain has gone back, numbers
    /// are given again, and a transaction that waited would be about something else.
    func statement(about segment: Int) -> Hash32 {
        let part = narrowed(to: segment)
        return keccak256(ABIValue.encode([program.abiValue, part.steps.abiValue] + part.states.map(\.abiValue)))
    }

    /// The same about one of its segments.
    func narrowed(to segment: Int) -> CourtMove {
        var (move, ends) = (self, boundaries[segment...])
        move.first = ends.removeFirst()
        move.steps = ends.removeFirst() - move.first
        move.states = Array(states[segment...segment + 1])
        return move
    }
}

extension CourtMove: ABICodable {
    public static let abiType: ABIType = .tuple([
        ABIParameter("parent", .uint64), ABIParameter("root", .uint64), ABIParameter("owner", .address),
        ABIParameter("deposit", .uint256), ABIParameter("window", .uint64), ABIParameter("program", .bytes32),
        ABIParameter("first", .uint64), ABIParameter("steps", .uint64), ABIParameter("parts", .uint64),
        ABIParameter("states", .array(of: .bytes32)),
    ])

    public var abiValue: ABIValue {
        .tuple([
            parent.abiValue, root.abiValue, owner.abiValue, deposit.abiValue, window.abiValue, program.abiValue,
            first.abiValue, steps.abiValue, parts.abiValue, states.abiValue,
        ])
    }

    /// Refuses what the court never writes: a node that answers may lie, and so may the genesis of a chain that is judged.
    public init(abiValue: ABIValue) throws(ABIError) {
        let mismatch = ABIError.mismatch(expected: Self.abiType, found: abiValue)
        guard case .tuple(let values) = abiValue, values.count == 10 else { throw mismatch }
        var fields = DecodedValues(values)
        try self.init(
            parent: fields.next(), root: fields.next(), owner: fields.next(), deposit: fields.next(),
            window: fields.next(), program: fields.next(), first: fields.next(), steps: fields.next(),
            parts: fields.next(), states: fields.next())
        guard max(first, steps) <= Self.stepsMax, 1...Self.segmentsMax ~= segmentCount, segmentCount <= steps,
            parts <= Self.partsAllowed.upperBound
        else { throw mismatch }
    }
}

/// How a move stands.
public enum MoveVerdict: UInt8, Sendable {
    case unknown, open, upheld, fallen
    /// Its window is over and all replies have fallen: nothing can touch it, and `finalize` upholds it.
    case ripe
}
