public import Chain
import FaultCatalog
public import Misconduct
import Node
public import Primitives

/// Everything about a run that its seed does not decide on the way: who takes part, how bad the network is, who lies.
public struct SimulatedScenario: Sendable, Hashable {
    public var seed: Seed
    public var council = 4
    /// Nil for the default. Injections and conspiracies are cast from the whole council, so they do not work with it.
    var committeeSizeMax: Int?
    /// Whether nodes do not know at their first start that it is the first: no launcher has made their folders.
    public var isHandmade = false
    public var rangers = 1
    public var blockTime = Duration.milliseconds(200)
    /// Nil for the default.
    var roundTimeout: Duration?
    /// Milliseconds that a message takes.
    public var delay: ClosedRange<UInt64> = 1...20
    /// Percent of messages that are lost, and that arrive twice, in the safety phase.
    public var loss: UInt64 = 0
    public var duplication: UInt64 = 0
    /// Milliseconds by which a machine's clock may be ahead of or behind the true time.
    public var clockSkew: UInt64 = 0
    /// Whether a power cut takes the latest blocks along: they are not synced as votes are.
    public var losesLatestBlocks = false
    public var accidents: [Accident] = []
    /// How long the network behaves badly; afterwards every message arrives.
    public var safetyPhase = Duration.seconds(5)
    /// Blocks that must be sealed by everybody after that, and how long it may take.
    public var livenessBlocks: Height = 3
    public var livenessPatience = Duration.seconds(90)
    /// Transfers handed to random nodes, evenly over the safety phase.
    public var transfers = 20
    /// How long a machine takes to execute a plain transfer, and as much gas of anything else.
    public var transferTime = Duration.zero
    /// Whether every second transfer has blobs.
    var sendsBlobs: Bool = false
    var pool: PoolLimits = .init()
    /// The machines whose pools refuse the tip of the usual transfers.
    var strictPools: [Int] = []
    /// How long a machine takes to verify a blob.
    var blobTime: Duration = .milliseconds(10)
    /// Nil for the default of nodes.
    var blobRetention: Int?
    public var injections: [Injection] = []
    /// Validators that tell everybody something else, all the time; at most as many as the council withstands.
    public var traitors: [Int] = []
    /// Machines that change single fields of what they say: validators among them count as traitors.
    public var garblers: [Int] = []
    /// More liars than that, who try to make the honest seal two blocks.
    public var conspiracy: Conspiracy?
    /// Changes of the council, ascending; none in most runs.
    public var handovers: [Handover] = []
    /// By machine, the validators' names. Empty to number them as the machines are.
    var councilNames: [String] = []
    public var frames = Frames.values
    var initialMining: ChainClock.Rhythm = .configured
    /// Whether members have stakes, rangers claim what they find, and a thief tries to take it from them.
    public var hasEconomy = false
    /// How many cheat codes clients call. Nil for a chain that has none.
    var cheatCodes: UInt64?
    /// Later rules that the council is to take up, and the machines that nobody has told of it.
    public var rulesChange: RulesChange?
    public var untold: [Int] = []

    /// How messages travel.
    public enum Frames: Sendable, Hashable {
        /// Encoded and decoded, as between processes; and nothing that one machine computed is believed by another.
        case bytes
        /// As what they mean: the same story, told faster.
        case values
    }

    public init(seed: Seed) {
        self.seed = seed
    }
}

extension SimulatedScenario {
    /// ⌈2n/3⌉, or all of fewer than four.
    var quorum: Int { council < 4 ? council : (2 * council + 2) / 3 }

    /// How many validators every fork convicts: what two quorums have in common at least.
    public var convictedMin: Int { 2 * quorum - council }

    /// Machines of which a second one runs with the same key, ascending.
    var doubled: [Int] { Set(accidents.compactMap(\.doubled)).sorted() }

    /// Machines that lie without being told to, for whatever reason, ascending.
    package var deceivers: [Int] {
        Set(traitors).union(garblers).union(doubled).union(conspiracy?.liars ?? []).sorted()
    }

    /// Whether there are too few liars for a fork. Two quorums have more in common than those.
    var withstandsLiars: Bool {
        deceivers.count { $0 < council } < convictedMin && !injections.contains { $0.level == .fork }
    }
}

extension SimulatedScenario: CustomStringConvertible {
    /// A run seldom sees more.
    private static let handoversTold = 8

    /// On one line, what is not as usual.
    public var description: String {
        var parts = [
            council.counted("validator"), rangers.counted("ranger"),
            "blocks every \(blockTime.milliseconds.grouped) ms",
        ]
        parts.append("delay \(delay.lowerBound.grouped)-\(delay.upperBound.grouped) ms")
        if let committeeSizeMax { parts.append("committees of \(committeeSizeMax)") }
        if isHandmade { parts.append("nodes set up without the launcher") }
        if loss > 0 { parts.append("loss \(loss)%") }
        if duplication > 0 { parts.append("duplication \(duplication)%") }
        if clockSkew > 0 { parts.append("clock skew ±\(clockSkew.grouped) ms") }
        if transferTime > .zero { parts.append("transfers take \(transferTime.milliseconds) ms") }
        if sendsBlobs { parts.append("blobs take \(blobTime.milliseconds) ms") }
        if let blobRetention { parts.append("\(blobRetention.counted("blob")) retained") }
        if losesLatestBlocks { parts.append("power cuts lose the latest blocks") }
        parts += accidents.map { "\($0)" }
        for injection in injections {
            let actor = injection.actor.map { " by \($0.short)" } ?? ""
            parts.append(
                "\(injection.fault.rawValue) (\(injection.level.rawValue)) at height \(injection.height)\(actor)")
        }
        for handover in handovers.prefix(Self.handoversTold) {
            parts.append("council of \(handover.seats.machineList) from height \(handover.first)")
        }
        if let conspiracy { parts.append("\(conspiracy)") }
        if !traitors.isEmpty { parts.append("Byzantine \(traitors.machineList)") }
        if !garblers.isEmpty { parts.append("corrupted messages from \(garblers.machineList)") }
        return parts.joined(separator: ", ")
    }
}
