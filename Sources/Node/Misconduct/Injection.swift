public import FaultCatalog
import Incidents
public import Primitives

/// A fault that nodes commit on purpose, keyed by height and round so that a run can be repeated.
///
/// The order goes to every node, and who plays what in it is a pure function of the order and the committee
/// (`InjectionCast`): nobody has to be told his part.
public struct Injection: Sendable, Hashable {
    public let fault: FaultKind
    public let level: FaultLevel
    public private(set) var height: Height
    /// At most `FaultKind.roundMax`. To bring a round above 0 about, the proposers of the rounds before it keep silent.
    public let round: UInt64
    /// The validator or ranger that commits it; nil: whose turn it is (`InjectionCast`).
    public let actor: Address?
    /// Draws whatever is free in the fault: the same seed, the same accounts, amounts and forgeries.
    public let seed: UInt64
    public var custom: FaultDefinition?
    public var censorship: CensorshipTarget?
    /// Nil for as many as the fault needs. If they are named, `actor` is one of them.
    public var colluders: Colluders<Address>?
    /// Chosen by the client, and the same at every node. Zero if it has not chosen one.
    public var id: UInt64 = 0
    /// The validators that do not get the injection, because they are stopped, paused or cut off.
    public var absent: [Address] = []
    /// How many more heights it may pass if their committees cannot cause it.
    public internal(set) var slack: Height = 0
    /// Whether it occurs at every turn until it is cancelled.
    public internal(set) var repeats: Bool = false
    /// How often it is tried again if consensus goes past its turn.
    var retriesMax: Int = 0

    /// A validator of the largest council is the proposer about once in 100 heights.
    static let slackMax: Height = 2_000
    private static let attemptsMax: Int = 4
    public static let clockSkewMax: Duration = .seconds(86_400)

    /// - Parameter round: nil: the fault's usual one.
    public init(
        fault: FaultKind, level: FaultLevel, height: Height, round: UInt64? = nil, actor: Address? = nil,
        seed: UInt64 = 0,
        custom: FaultDefinition? = nil
    ) {
        self.fault = fault
        self.level = fault.level(requestedAs: level)
        self.height = height
        self.round = round ?? custom?.round ?? fault.rounds.first ?? 0
        self.actor = actor
        self.seed = seed
        self.custom = custom
    }

    /// The same order at another height.
    public func moved(to height: Height) -> Injection {
        var moved: Injection = self
        moved.height = height
        return moved
    }

    /// - Parameter isFlexible: Whether its height is only the earliest one. A named proposer always waits for its turn.
    public mutating func setTiming(isFlexible: Bool, repeats: Bool) {
        let repeats: Bool = repeats || fault.row.duration == .untilCancelled
        let waitsForTurn: Bool = id != 0 && actor != nil && fault.isByProposer
        (slack, self.repeats) = (repeats ? .max : isFlexible || waitsForTurn ? Self.slackMax : 0, repeats)
        retriesMax = isFlexible && !repeats && id != 0 ? Self.attemptsMax - 1 : 0
    }
}

/// What became of an order to misbehave, at the node that tells.
public struct InjectionReport: Sendable, Hashable {
    public enum Status: Sendable, Hashable {
        /// Its height is yet to be sealed.
        case waiting
        /// The height was sealed, and nothing of it was this node's part.
        case bystander
        /// This node has done its part. A fork counts once the second half was given its votes.
        case applied(height: Height, round: UInt64)
        /// It came to nothing here.
        case missed(String)
    }

    public internal(set) var injection: Injection
    public internal(set) var status: Status = .waiting
    /// Whether this node has proposed the faulty block or run the rules of an injection that was missed. That can be proven against it.
    public internal(set) var hasProposed: Bool = false
    /// By the path of each message rule that names this node: how many messages it has matched.
    public internal(set) var matches: [String: Int] = [:]
    // These are described in `InjectionRecord`.
    var era: UInt64 = 0
    var missCause: InjectionRecord.MissCause = .timing
    var culprits: [Address]?
    var needed: Int?
    var blocks: [Hash32] = []
    var isHarmless: Bool = false
    var silenced: [Address] = []
    var sealedRound: UInt64?
    /// Cancelling sets it to zero, even if the turn has begun.
    var retriesLeft: Int

    public init(_ injection: Injection, _ status: Status = .waiting) {
        self.injection = injection
        self.status = status
        retriesLeft = injection.retriesMax
    }
}
