public import FaultCatalog
public import Primitives

/// A fault that nodes commit on purpose, keyed by height and round so that a run can be repeated.
///
/// The order goes to every node, and who plays what in it is a pure function of the order and the committee
/// (`InjectionCast`): nobody has to be told his part.
public struct Injection: Sendable, Hashable {
    public let fault: FaultKind
    public var level: FaultLevel
    public private(set) var height: Height
    /// At most `FaultKind.roundMax`. To bring a round above 0 about, the proposers of the rounds before it keep silent.
    public let round: UInt64
    /// The validator or ranger that commits it; nil: whose turn it is (`InjectionCast`).
    public var actor: Address?
    /// Draws whatever is free in the fault: the same seed, the same accounts, amounts and forgeries.
    public let seed: UInt64
    public var custom: FaultDefinition?
    public var censorship: CensorshipTarget?
    /// Nil for as many as the fault needs. If they are named, `actor` is one of them.
    public var colluders: Colluders<Address>?
    /// The same at every node. A client chooses it, or else the node's host derives it from the request.
    public var id: UInt64 = 0
    /// The validators that do not get the injection, because they are stopped, paused or cut off.
    public var absent: [Address] = []
    /// How many more heights it may pass if their committees cannot cause it.
    public internal(set) var slack: Height = 0
    /// Whether it occurs at every turn until it is cancelled.
    public var repeats: Bool = false
    /// How often it is tried again if consensus goes past its turn.
    var retriesMax: Int = 0
    /// For its client: whether the scheduled height is only the earliest one, because committees are drawn.
    public var mayMove: Bool = false

    /// A validator of the largest council is the proposer about once in 100 heights.
    static let slackMax: Height = 2_000
    private static let attemptsMax: Int = 4
    /// JavaScript clients read an id as a number, so the ids that this program chooses stay well below 2^53.
    public static let idMax: UInt64 = (1 << 48) - 1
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

    /// Whether a simulation has put it straight into the nodes. Nobody judges it, and it is tried even if it makes no sense.
    var isPlanted: Bool { id == 0 }

    /// The name of its fault file if that has one, or else of its fault.
    public var name: String { custom?.name ?? fault.rawValue }

    /// The same order at another height.
    public func moved(to height: Height) -> Injection {
        var moved: Injection = self
        moved.height = height
        return moved
    }

    /// - Parameter isFlexible: Whether its height is only the earliest one. A named proposer always waits for its turn.
    public mutating func setTiming(isFlexible: Bool, repeats: Bool) {
        let repeats: Bool = repeats || fault.row.duration == .untilCancelled
        let waitsForTurn: Bool = actor != nil && fault.isByProposer
        (slack, self.repeats) = (repeats ? .max : isFlexible || waitsForTurn ? Self.slackMax : 0, repeats)
        retriesMax = isFlexible && !repeats ? Self.attemptsMax - 1 : 0
    }
}
