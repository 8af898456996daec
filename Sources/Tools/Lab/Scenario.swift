public import FaultCatalog
import Incidents
public import Primitives

/// One run of the lab: a network, what is done to it, and what must be seen.
///
/// The same value runs on the simulator and on real processes. Nodes are `cn1`… and `rn1`…; validators are numbered by
/// address, so cn2 proposes height 1.
public struct Scenario: Sendable, Hashable {
    /// Its own name, which is that of its file: the fault's, and the level's where the fault has several.
    public var name: String
    /// One sentence for people.
    public var summary: String
    /// The fault of the catalogue that is shown, and at which of its levels. Nil if it is about no single fault.
    public var fault: String?
    public var level: FaultLevel?
    /// The validators of the genesis.
    public var council: Int
    public var rangers: Int
    /// The least time between two blocks.
    public var blockTime: Duration
    /// Chooses among the forms of a fault, and draws jitter and loss.
    public var seed: UInt64
    public var traffic: Traffic
    /// In this order; each begins when the expectations of the one before are decided.
    public var steps: [Step]
    /// A run that takes longer, from the network's first block on, is red.
    public var patience: Duration
    /// Nil if the network has the defaults.
    public var settings: NetworkSettings?

    public init(
        name: String, summary: String, fault: String?, level: FaultLevel?, council: Int = 4, rangers: Int = 2,
        blockTime: Duration = .seconds(1), seed: UInt64 = 1, traffic: Traffic = .none, steps: [Step],
        patience: Duration = Self.usualPatience
    ) {
        (self.name, self.summary, self.fault, self.level) = (name, summary, fault, level)
        (self.council, self.rangers, self.blockTime, self.seed) = (council, rangers, blockTime, seed)
        (self.traffic, self.steps, self.patience) = (traffic, steps, patience)
    }

    public static let usualPatience = Duration.seconds(60)
    public static let councilMax = NetworkSize.councilMax
    public static let rangersMax = NetworkSize.rangersMax
    public static let stepsMax = 1_024
    public static let expectationsMax = 32

    /// What fills the blocks meanwhile.
    public enum Traffic: String, Sendable, Hashable, CaseIterable {
        /// Empty blocks.
        case none
        /// A few transfers of native coins in every block.
        case transfers
        /// A few calls of a token contract, which write storage.
        case token
    }

    /// One thing done, when, and what must follow from it.
    public struct Step: Sendable, Hashable {
        public var moment: Moment
        public var disruption: Disruption
        public var expectations: [Expectation]
        /// The fault file of a custom fault, by key path.
        public var edits: [String: String]?
        /// Whether its fault occurs at every turn until a step cancels it.
        public var repeats: Bool = false
        /// Whether its height is only the earliest, so that a fault that misses its turn is tried again.
        public var isFlexible: Bool = false
        /// For censorship: the validators that take part, or none for all. Nil for other steps.
        public var censors: [String]?
        /// For an injection. Nil for as many as its fault needs.
        public var colluders: Colluders<String>?
        /// Whether its action must be refused. The run then continues.
        public var expectsRefusal: Bool = false

        public init(_ moment: Moment, _ disruption: Disruption, expecting expectations: [Expectation]) {
            (self.moment, self.disruption, self.expectations) = (moment, disruption, expectations)
        }

        /// Whether a step that has been due since `begin` must still wait. A node that is stopped can no longer confirm
        /// a fault that it has just committed.
        public func awaitsConfirmation(in seen: Observations, dueSince begin: Duration) -> Bool {
            disruption.interruptsNodes && seen.now <= begin + Comparison.confirmationGrace
                && seen.acts.contains { $0.effect != nil && !$0.isConfirmed }
        }
    }

    /// When a disruption is done. Never by wall time alone: a scenario means the same on a fast and on a slow machine.
    public enum Moment: Sendable, Hashable {
        /// Faults inside nodes happen at this height and round (nil: from round 0 on); every other disruption is done
        /// once some node has the block.
        case height(Height, round: UInt64? = nil)
        /// So long after the expectations of the step before were decided, or after the start. A fault inside nodes
        /// happens a few blocks later.
        case afterwards(Duration = .zero)
    }

    /// Whether the moment of a step has come, for a runner that has waited for it since `begin`.
    public func isDue(_ step: Int, in seen: Observations, waitingSince begin: Duration) -> Bool {
        switch steps[step].moment {
        case .height(let height, _):
            let orders: Int = steps[step...].prefix { next in
                if case .inject = next.disruption, case .height(height, _) = next.moment { true } else { false }
            }.count
            // A fault inside nodes is ordered ahead, so that each knows its part in time. The faults of one height are
            // ordered one after the other, and each gets the time of a block.
            let lead: Height = orders == 0 ? 0 : Height(orders) + 1
            return height <= lead || seen.highest(atStep: .max, until: seen.now) >= height - lead
        case .afterwards(let delay): return seen.now >= begin + delay
        }
    }

    /// The nodes that are killed or paused once step `last` is executed.
    func stopped(afterStep last: Int) -> [String] {
        var stopped: [String] = []
        for step in steps.prefix(last + 1) {
            switch step.disruption {
            case .kill(let names), .pause(let names): stopped += names
            case .start(let names), .resume(let names), .restart(let names):
                stopped.removeAll(where: names.contains)
            default: break
            }
        }
        return stopped
    }

    /// The twins that `duplicate` steps start.
    public var duplicates: [String] {
        steps.filter { $0.disruption.kind == .twin }.flatMap(\.disruption.names).map(Partition.twinName)
    }

    /// How long the network may take to its first block, which slow links delay like any other.
    public var startPatience: Duration { max(.seconds(30), patience) }

    public var hasCensorship: Bool { steps.contains { $0.censors != nil } }

    /// The row of its fault in faults.md.
    public var faultID: String? { fault.flatMap(Catalogue.fault)?.id }

    /// The names of all nodes, the council first.
    public var nodeNames: [String] { councilNames + rangerNames }
    public var councilNames: [String] { (0..<council).map { "cn\($0 + 1)" } + newcomers }
    /// The validators that steps add. They run from the start, so that their turns are the same in both runners.
    public var newcomers: [String] { steps.compactMap(\.disruption.newcomer) }
    public var rangerNames: [String] { (0..<rangers).map { "rn\($0 + 1)" } }
}
