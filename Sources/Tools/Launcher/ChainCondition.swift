internal import Configuration
import Health
import Incidents
internal import JSON
package import NodeAPI
public import Primitives
internal import Ranger

/// Whether a network's chain goes on, judged by what all its nodes say at one moment.
public struct ChainCondition: Sendable {
    /// What stands in the way of the chain, or of some of its nodes.
    public enum Cause: String, Sendable {
        /// No node runs.
        case down
        /// Processes are missing: stopped, paused or silent.
        case processes
        /// Nodes are cut off from one another.
        case partition
        /// Validators do not know any more how they voted.
        case votesLost
        /// Nodes cannot go on by themselves, as with a full disk.
        case halted
        /// A quorum has sealed what breaks the rules, or two blocks at one height.
        case fault
        /// Everybody seems to be there.
        case unknown
    }

    public let goesOn: Bool
    /// Nil where nothing is wrong.
    public let cause: Cause?
    public let height: Height?
    /// When the newest block was made, in seconds since 1970.
    public let lastBlock: UInt64?
    /// All of it in a sentence for people, with what to do.
    public let text: String
    /// By a node's name, what it is in a word or two: more than its process shows.
    let states: [String: String]
    let names: [Address: String]
    /// Of the members of the council.
    package let conduct: CouncilConduct
    /// What is injected, as sentences.
    let disturbanceLines: [String]

    /// Those, followed by what the nodes have observed of the validators.
    package var conductLines: [String] {
        let findings: [HealthFinding] = conduct.validators.flatMap {
            $0.findings(about: names[$0.score.validator] ?? $0.score.validator.hex)
        }
        return disturbanceLines + findings.map { WatchFrame.cut("\($0.subject): \($0.message).", 600) }
    }

    /// For `status --json`.
    var json: JSONValue {
        [
            "goesOn": .bool(goesOn), "cause": cause.map { .string($0.rawValue) } ?? .null,
            "height": height.map { .integer(Int64(clamping: $0)) } ?? .null,
            "lastBlock": lastBlock.map { .integer(Int64(clamping: $0)) } ?? .null, "text": .string(text),
        ]
    }
}

extension ChainCondition {
    /// Asks every node of `network` once.
    package init(of network: any NetworkView) async {
        let reader = StatusReader(network)
        defer { reader.close() }
        self.init(await reader.read(), in: ChainSurroundings(network))
    }
}

/// What a judgement of the chain takes beside the nodes' own words.
public struct ChainSurroundings: Sendable {
    /// An idle chain makes a block so often.
    var blockPeriod: Duration
    /// Whether links are cut on purpose.
    var isParted: Bool
    /// Seconds since 1970.
    var now: UInt64
    /// Nil to write commands as "firetower heal", without paths.
    var location: NetworkLocation? = .init(directory: Invocation.usualDirectory)
    /// Whether `recover` can take validators out of the council. The parent of a child chain decides that.
    var canRecover: Bool = true
    /// Set outside a cluster.
    var forwardCommand: String?

    /// For a health report, which must read the same in every process, and which nodes send to any client.
    package var withoutPaths: ChainSurroundings {
        ChainSurroundings(blockPeriod: blockPeriod, isParted: isParted, now: now, location: nil, canRecover: canRecover)
    }
}

extension ChainSurroundings {
    /// Those of `network` at this moment.
    package init(_ network: any NetworkView) {
        let isBusy = network.record.blockTime > .zero && (try? network.skipsEmptyBlocks()) != true
        self.init(
            blockPeriod: isBusy ? network.record.blockTime : (try? network.blockIntervalMax()) ?? .seconds(1),
            isParted: Links(network).areCut, now: System.wallMilliseconds() / 1_000, location: network.location,
            canRecover: !network.hasParent, forwardCommand: network.forwardCommand)
    }
}

/// Why a node does not do its part.
enum Hindrance: Hashable {
    case stopped
    /// It has stopped, and its files are gone.
    case lost
    case paused
    case silent
    case halted(String)
    /// It trusts nothing above a height: the chain is at fault.
    case distrusts(Height, String)
    /// It has lost its log of votes, and casts none before it knows what it has signed.
    case votesLost
    case cutOff
    /// Its genesis is not this one.
    case otherGenesis(expected: Hash32)

    init?(_ status: NodeStatus) {
        if let expected = status.expectedGenesis {
            self = .otherGenesis(expected: expected)
            return
        }
        switch status.state {
        case .stopped: self = status.isLost ? .lost : .stopped
        case .paused: self = .paused
        case .running where status.reach == .peersOnly: return nil
        case .running where status.trouble != nil: self = .silent
        case .running:
            if let halted = status.halted {
                self = .halted(halted)
            } else if let stopped = status.stopped {
                self = .distrusts(stopped.lastGoodHeight, stopped.reason)
            } else if status.watch?.silentThrough != nil {
                self = .votesLost
            } else {
                return nil
            }
        }
    }

    var cause: ChainCondition.Cause {
        switch self {
        case .stopped, .lost, .paused, .silent: .processes
        case .halted: .halted
        case .distrusts: .fault
        case .votesLost: .votesLost
        case .cutOff, .otherGenesis: .partition
        }
    }
}

/// Who can reach whom, and who of the council can agree on a block together.
struct Assembly {
    /// Why each node that does not do its part does not.
    private(set) var hindrances: [String: Hindrance] = [:]
    /// Nil if no node has reported the committee.
    let diagnosis: StallDiagnosis?
    /// The members of the council that the roster lacks.
    let unlisted: [Address]

    /// Whether the validators that nobody here can reach could be producing blocks among themselves.
    private(set) var mayBeCutOff: Bool = false

    init(_ statuses: [NodeStatus]) {
        let leader = statuses.filter { $0.council != nil }.max { ($0.height ?? 0) < ($1.height ?? 0) }
        let council = statuses.filter { status in
            // Votes may have seated a node that was made as a ranger.
            leader?.council?.committee.contains(status.node.address) ?? (status.node.role == .council)
        }
        let listed: Set<Address> = Set(statuses.map(\.node.address))
        let voters: [Address] = leader?.council?.committee.filter { !listed.contains($0) } ?? []
        unlisted = leader?.council?.members.map(\.address).filter { !listed.contains($0) } ?? []
        let next: Height = (leader?.height ?? 0) + 1
        diagnosis = leader?.council.map {
            StallDiagnosis(at: next, of: ($0.committee, $0.quorum), statuses.map { $0.view(of: next) })
        }
        for status in statuses { hindrances[status.node.name] = Hindrance(status) }

        let largest: [String] = sides.first ?? []
        let linked: [Address] = statuses.filter { largest.isEmpty || largest.contains($0.node.name) }.flatMap {
            $0.watch?.peers ?? []
        }

        let lost: Int = council.count { $0.reach == .lost }
        mayBeCutOff = lost > 0 && lost + voters.count(where: { !linked.contains($0) }) >= leader?.council?.quorum ?? 0
        // Without a quorum nobody is more cut off than the others.
        if canAgree { for name in sides.dropFirst().joined() { hindrances[name] = .cutOff } }
        // Where no side makes blocks, a ranger misses none on any of them.
        let sources = canAgree ? largest : sides.flatMap(\.self)
        // Where no validator is there, nobody is cut off from one.
        guard !sources.isEmpty else { return }
        let reached = Self.reached(from: sources, among: statuses.filter { $0.state == .running })
        for status in statuses where status.node.role == .ranger && hindrances[status.node.name] == nil {
            if !reached.contains(status.node.name) { hindrances[status.node.name] = .cutOff }
        }
    }

    var sides: [[String]] { diagnosis?.sides ?? [] }

    var canAgree: Bool { diagnosis?.canAgree == true }

    private static func reached(from start: [String], among statuses: [NodeStatus]) -> Set<String> {
        var reached = Set(start)
        var frontier = statuses.filter { reached.contains($0.node.name) }
        while let one = frontier.popLast() {
            for other in statuses where !reached.contains(other.node.name) && one.isConnected(to: other) {
                reached.insert(other.node.name)
                frontier.append(other)
            }
        }
        return reached
    }
}

extension NodeStatus {
    /// Whether one of the two says so. It is assumed if one of them has not responded.
    fileprivate func isConnected(to other: NodeStatus) -> Bool {
        guard let mine = watch?.peers, let theirs = other.watch?.peers else { return true }
        return mine.contains(other.node.address) || theirs.contains(node.address)
    }
}
