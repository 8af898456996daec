internal import Configuration
import Incidents
internal import NodeAPI
internal import Primitives
import Ranger

// From what nodes say to what people need to know.
extension ChainCondition {
    public init(_ statuses: [NodeStatus], in surroundings: ChainSurroundings) {
        let assembly = Assembly(statuses)
        let leader = statuses.filter { $0.height != nil && $0.expectedGenesis == nil }.max {
            ($0.height ?? 0) < ($1.height ?? 0)
        }
        // A timestamp comes from the proposer's clock, which may be wrong.
        let measured: UInt64? = statuses.filter { $0.height == leader?.height }.compactMap {
            $0.watch?.headAgeMilliseconds
        }.max()
        let age = measured.map { $0 / 1_000 } ?? leader?.headAge(at: surroundings.now)
        let awaited = leader?.awaited
        let isLate = awaited == nil && Duration.seconds(age ?? 0) > max(surroundings.blockPeriod * 3, Self.patience)
        let words = ConditionWords(statuses, assembly, surroundings)
        (height, lastBlock) = (leader?.height, leader?.headTime)
        goesOn = assembly.canAgree && !isLate
        conduct = statuses.conduct
        states = words.states(convicted: conduct.validators.filter { $0.proven != nil }.map(\.score.validator))
        names = [Address: String](
            statuses.map { ($0.node.address, $0.node.name) }, uniquingKeysWith: { first, _ in first })

        disturbanceLines = (assembly.diagnosis?.disturbanceLines ?? []).map { WatchFrame.cut($0, 600) }
        let hindrances = words.hindrances + disturbanceLines
        guard statuses.contains(where: { $0.state != .stopped }) else {
            let advice: [String] =
                statuses.contains(where: \.isLost) ? hindrances : ["Run \(words.command("up")) to resume the chain."]
            (cause, text) = (.down, (["No node is running."] + advice).joined(separator: " "))
            return
        }
        guard !assembly.mayBeCutOff else {
            cause = words.cause == .fault ? .fault : .unknown
            let forward: String? = leader == nil ? surroundings.forwardCommand : nil
            let advice: [String] = forward.map { ["Forward a port with `\($0)`."] } ?? hindrances
            text = (["It is not known whether the chain is live: \(ConditionWords.outOfReach(statuses))."] + advice)
                .joined(separator: " ")
            return
        }
        let place = leader?.height.map { "block \($0)" } ?? "an unknown block"
        guard !goesOn else {
            cause = words.cause
            let moment = age.map { $0 < 2 ? ", just now" : ", \(Self.text(ofAge: $0)) ago" } ?? ""
            let next = awaited.map { " The next block is waiting for \($0)." } ?? ""
            // That blocks come is no good news where they build on what is false.
            let isFalse = cause == .fault
            let state = isFalse ? "Other nodes keep producing blocks despite the fault" : "The chain is live"
            let progress = "\(state): \(place)\(moment).\(next)"
            text = (isFalse ? hindrances + [progress] : [progress] + hindrances).joined(separator: " ")
            return
        }
        let since =
            age.map {
                " since \(System.clockTime(surroundings.now - min(surroundings.now, $0))) (\(Self.text(ofAge: $0)))"
            } ?? ""
        let standing = "The chain has stalled at \(place)\(since)"
        cause = words.cause ?? (assembly.canAgree ? .unknown : .partition)
        text = (["\(standing): \(words.want)."] + hindrances + words.quorumAdvice).joined(separator: " ")
    }

    /// No chain is called late before.
    private static let patience = Duration.seconds(10)

    /// "25 s", "3 min", "2 h", "3 days".
    static func text(ofAge seconds: UInt64) -> String {
        switch seconds {
        case ..<120: "\(seconds) s"
        case ..<7_200: "\(seconds / 60) min"
        case ..<172_800: "\(seconds / 3_600) h"
        default: "\((seconds / 86_400).grouped) days"
        }
    }
}

extension NodeStatus {
    /// When the newest block became the head, by the clocks of the nodes: when it was made, or when the chain went back.
    var headSince: UInt64? {
        guard let headTime, let clock = watch?.clock else { return headTime }
        let made: UInt64 =
            (headTime - min(headTime, clock.aheadMilliseconds / 1_000)) &+ clock.behindMilliseconds / 1_000
        return max(made, clock.rolledBackAt ?? 0)
    }

    /// Seconds since then.
    fileprivate func headAge(at now: UInt64) -> UInt64? { headSince.map { now - min($0, now) } }
}

/// The parts of a sentence about a chain.
struct ConditionWords {
    private let statuses: [NodeStatus]
    private let assembly: Assembly
    private let surroundings: ChainSurroundings

    init(_ statuses: [NodeStatus], _ assembly: Assembly, _ surroundings: ChainSurroundings) {
        (self.statuses, self.assembly, self.surroundings) = (statuses, assembly, surroundings)
    }

    /// `arguments` as a command that can be pasted.
    func command(_ arguments: String) -> String {
        surroundings.location.map { "`\($0.command(arguments))`" } ?? "`firetower \(arguments)`"
    }

    /// Nodes with one and the same hindrance, in the network's order.
    private var groups: [(hindrance: Hindrance, names: [String])] {
        var groups: [(hindrance: Hindrance, names: [String])] = []
        for status in statuses {
            guard let hindrance = assembly.hindrances[status.node.name] else { continue }
            if let index = groups.firstIndex(where: { $0.hindrance == hindrance }) {
                groups[index].names.append(status.node.name)
            } else {
                groups.append((hindrance, [status.node.name]))
            }
        }
        return groups
    }

    /// The gravest of what is wrong.
    var cause: ChainCondition.Cause? {
        guard statuses.ignoredFault == nil else { return .fault }
        let causes = groups.map(\.hindrance.cause)
        let order: [ChainCondition.Cause] = [.fault, .halted, .votesLost, .partition, .processes]
        return order.first { causes.contains($0) }
    }

    /// One sentence for each hindrance, with what to do.
    var hindrances: [String] {
        let sentences: [String] = groups.map { sentence($0.hindrance, $0.names) }
        guard let (node, fault) = statuses.ignoredFault else { return sentences }
        return ["\(node.name) has a proof that \(WatchFrame.cut(fault.reason, 200))."] + sentences
    }

    private func sentence(_ hindrance: Hindrance, _ names: [String]) -> String {
        let who = names.listing
        func commands(_ command: String) -> String {
            names.prefix(3).map { self.command("\(command) \($0)") }.joined(separator: ", ")
                + (names.count > 3 ? " and so on" : "")
        }
        switch hindrance {
        case .stopped:
            // `up` needs the files of all nodes.
            let isOneByOne: Bool = names.count == 1 || statuses.contains(where: \.isLost)
            return "Stopped: \(who) (\(isOneByOne ? commands("start") : "\(command("up")) starts them"))."
        case .lost:
            return "The directory of \(names.enumeration) is gone. Restore it from a backup, or run "
                + "\(command("remove \(names.joined(separator: " "))")) while the chain is live."
        case .otherGenesis(let expected):
            return "Refused for another genesis: \(who). \(Self.genesisAdvice(expected, commands("resync")))"
        case .paused: return "Paused: \(who) (\(commands("resume")))."
        case .silent: return "Not responding: \(who) (check \(commands("logs")))."
        case .halted(let why):
            let reason = WatchFrame.cut(why, 300) + (why.hasSuffix(".") ? "" : ".")
            // What a node waits for needs no restart, and it says so itself.
            let remedy = why.hasPrefix(NodeStatus.waitingPrefix) ? "" : " Fix that, then run \(commands("restart"))."
            return "Halted: \(who): \(reason)\(remedy)"
        case .distrusts(let height, let reason):
            return "\(names.enumeration) halted after block \(height): \(WatchFrame.cut(reason, 200))."
        case .votesLost:
            return
                "Not voting: \(who). The vote log was lost, so voting resumes after every other validator has reported "
                + "the votes that it has seen."
        case .cutOff: return cutOffSentence(names, who)
        }
    }

    private func cutOffSentence(_ names: [String], _ who: String) -> String {
        let addresses = statuses.filter { names.contains($0.node.name) }.map(\.node.address)
        let banners = statuses.filter { status in addresses.contains { status.watch?.banned.contains($0) == true } }
            .map(\.node.name)
        guard banners.isEmpty else {
            return
                "Banned for a minute for a protocol violation: \(who) (see \(command("logs \(banners[0])")))."
        }
        let refusal: PeerRefusal? = statuses.first { names.contains($0.node.name) }?.watch?.refusals.first
        let detail: String = refusal.flatMap { surroundings.isParted ? nil : $0.text } ?? remedy
        return "Cut off from \((assembly.sides.first ?? []).enumeration): \(who) (\(WatchFrame.cut(detail, 300)))."
    }

    static func genesisAdvice(_ expected: Hash32, _ command: String) -> String {
        "Let \"genesis\" in its config.json name the file whose block 0 is \(expected), and run \(command)."
    }

    /// The way out if the validators that the quorum lacks never return. Empty if there is none, or no need for it.
    var quorumAdvice: [String] {
        let absent: [String] = statuses.filter {
            $0.hasSeat == true && assembly.hindrances[$0.node.name]?.cause == .processes
        }
        .map(\.node.name)
        guard surroundings.canRecover, !assembly.canAgree, assembly.sides.count == 1, !absent.isEmpty,
            cause == .processes
        else { return [] }
        let line: String = command("recover --without \(absent.joined(separator: ","))")
        return [
            "If \(absent.count == 1 ? "\(absent[0]) is" : "they are") lost for good, \(line) continues with the others."
        ]
    }

    private var remedy: String {
        surroundings.isParted ? "\(command("heal")) restores the links" : "the nodes retry automatically"
    }

    /// Why no block can be made.
    var want: String {
        guard let diagnosis = assembly.diagnosis else { return "no node responds" }
        guard let reason = diagnosis.reason else {
            return "enough validators are running; check \(command("logs")) for the cause"
        }
        return WatchFrame.cut(reason, 600) + (diagnosis.isPartitioned ? "; \(remedy)" : "")
    }

    static func outOfReach(_ statuses: [NodeStatus]) -> String {
        statuses.allSatisfy { $0.height == nil }
            ? "no node can be reached from here"
            : "a quorum of the validators cannot be reached from here, and may be working behind a partition"
    }

    /// The state of a validator that was removed from the council.
    static let notInCouncil = "not in council"
    static let convicted: String = "convicted"

    /// A word or two for each node whose process shows too little.
    func states(convicted: [Address]) -> [String: String] {
        var states: [String: String] = [:]
        for status in statuses where status.state == .running {
            let name = status.node.name
            switch assembly.hindrances[name] {
            case .cutOff, .otherGenesis: states[name] = "cut off"
            case .votesLost: states[name] = "not voting"
            case nil where status.node.role == .council && status.hasSeat == false: states[name] = Self.notInCouncil
            case nil where !assembly.canAgree && status.node.role == .council: states[name] = "no quorum"
            case nil where convicted.contains(status.node.address): states[name] = Self.convicted
            default: break
            }
        }
        return states
    }
}
