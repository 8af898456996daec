import Chain
import Health
package import Primitives
import Ranger

/// The state of one chain, concluded from a survey. Commands, health, metrics, the dashboard and the simulator all take
/// the head, the quorum, the halt and the findings from here (docs/reference/health.md).
package struct Diagnosis: Sendable {
    /// How far a node can be seen.
    package enum Reach: Sendable {
        case answered
        /// Its process has stopped or is paused, and it runs nowhere else.
        case absent
        /// It cannot be asked, but runs: it is busy, has moved, or has no reachable JSON-RPC port.
        case peersOnly
        case silent
        /// It may have failed, or be working behind a partition.
        case unknown
    }

    /// No chain is called late sooner.
    fileprivate static let patience: Duration = .seconds(10)

    package let survey: Survey
    /// The nodes that have responded, have the network's genesis, and are in its latest era.
    package let current: [Survey.Node]
    /// The one of them with the highest block. In a partition, the larger side has the later cheat codes.
    package let leader: Survey.Node?
    /// Whether a quorum can agree on the next block. Nil if no node has reported the committee.
    package private(set) var stall: StallDiagnosis?
    package private(set) var findings: [NetworkFinding] = []
    /// Whether the validators that nobody here can reach could be producing blocks among themselves.
    private(set) var mayBeCutOff: Bool = false
    /// When the head was made, as the user's clock shows it.
    private(set) var headClockTime: String?
    let knownBranches: KnownBranches
    private let genesis: Hash32?
    private let currentNames: Set<String>
    /// The keys to which a node is connected.
    private let connected: Set<Address>

    /// - Parameter clockTime: Formats a Unix time.
    package init(_ survey: Survey, clockTime: (UInt64) -> String? = { _ in nil }) {
        (self.survey, current, genesis) = (survey, survey.currentNodes, survey.presentGenesis)
        knownBranches = KnownBranches(current)
        currentNames = Set(current.map(\.name))
        connected = Set(survey.nodes.flatMap { $0.status?.peers ?? [] })
        leader = current.max { $0.rank < $1.rank }
        if let status = leader?.status, !status.committee.isEmpty {
            stall = StallDiagnosis(at: status.servedHeight + 1, of: (status.committee, status.quorum), views)
        }
        mayBeCutOff = isQuorumOutOfReach
        headClockTime = headAge.flatMap { clockTime(survey.now - min(survey.now, $0)) }
        let aboutNodes: [NetworkFinding] = nodeFindings()
        findings = chainFindings(besides: aboutNodes) + aboutNodes
    }

    // MARK: The chain

    package var head: Height? { leader?.status?.servedHeight }

    /// In seconds. A timestamp comes from the proposer's clock, which may be wrong, so a measured age comes first.
    var headAge: UInt64? {
        let measured: [UInt64] = current.compactMap {
            $0.status?.servedHeight == head ? $0.status?.headAgeMilliseconds : nil
        }
        return measured.max().map { $0 / 1_000 } ?? leader?.status.map { survey.now - min(survey.now, $0.headSince) }
    }

    /// Whether a node has seen a block being sealed within the last second.
    package var hasFreshHead: Bool { current.contains { $0.status?.headAgeMilliseconds ?? .max < 1_000 } }

    /// Whether blocks are produced, or would be on request. They may still build on an invalid one.
    package var isLive: Bool {
        let isLate: Bool = .seconds(headAge ?? 0) > max(survey.blockPeriod * 3, Self.patience)
        return stall?.canAgree == true && !keepsFailingRounds && (!isLate || leader?.status?.clock.rhythm.waits == true)
    }

    /// Whether so many validators have been failing rounds of the next block that the others are no quorum.
    ///
    /// A round starts only when a block is due, so this holds in every mining mode, and never on an idle chain.
    private var keepsFailingRounds: Bool {
        guard let status = leader?.status else { return false }
        let failing: Int = current.count { node in
            status.committee.contains(node.address) && node.status?.servedHeight == head
                && node.status?.keepsFailingRounds == true
        }
        return failing > status.committee.count - status.quorum
    }

    /// The lowest invalid block or fork that a node of the present era knows. Its signers do not halt, but may have the proof.
    package var stop: (report: StopReport, witness: Survey.Node)? {
        func rank(_ report: StopReport, _ node: Survey.Node) -> (Height, Int, Int) {
            (
                report.lastGoodHeight, node.status?.stopped == nil ? 1 : 0,
                report.fault == nil ? 1 : -report.signers.count
            )
        }
        return current.compactMap { node in (node.status?.stopped ?? node.status?.ignoredFault).map { ($0, node) } }
            .min { rank($0.0, $0.1) < rank($1.0, $1.1) }
    }

    /// Why results on this chain cannot be trusted. Nil does not show that the chain is valid: see `bestWitness`.
    package var fault: NetworkFinding? { findings.first { $0.cause == .fault } }

    /// A node whose latest block is the highest one that no node knows to be invalid. Nil if all have a later one.
    package var validSource: Survey.Node? {
        stop.map { $0.witness.status?.stopped == nil ? nil : $0.witness } ?? leader
    }

    /// Whether the council would still have a member without the signers of the fault.
    package var canRemoveSigners: Bool {
        stop.map { report, witness in witness.status?.council.allSatisfy(report.signers.contains) == false } ?? false
    }

    /// The rangers of the present era. Validators may have colluded, so only these vouch for a block.
    private var witnesses: [Survey.Node] { current.filter(\.isRanger) }

    /// The one that has validated the most blocks.
    package var bestWitness: (name: String, height: Height)? {
        witnesses.map { ($0.name, $0.status?.servedHeight ?? 0) }.max { $0.1 < $1.1 }
    }

    /// Why the proofs that nodes have may not be all that the blocks up to `height` lead to. Nil if they are.
    package func unfinishedValidation(through height: Height) -> String? {
        if let branches { return "nodes have different sealed blocks at \(branches.place), and no proof yet" }
        for node in current {
            guard let status = node.status else { continue }
            if status.pendingEvidence > 0 { return "\(node.name) is still checking proposals or proofs" }
            if let stopped = status.stopped {
                if stopped.fault == nil { return "\(node.name) has halted at a fault that it has not proven" }
            } else if node.isRanger, status.headHeight < height {
                return
                    "\(node.name) has validated only up to block \(status.headHeight), but the head is block \(height)"
            }
        }
        return witnesses.isEmpty ? "no ranger has followed the latest rollback of this chain" : nil
    }

    /// The height at which nodes have halted or parted, or else the one that is to be sealed next.
    package var currentHeight: Height { branches?.height ?? (stop?.report.lastGoodHeight ?? head ?? 0) + 1 }

    /// Whether a node of the present era is a validator, or is connected to one.
    package var reachesCouncil: Bool {
        current.contains { node in
            ([node.address] + (node.status?.peers ?? [])).contains { leader?.status?.council.contains($0) == true }
        }
    }

    /// The validators of the council that the roster lacks.
    var unlistedMembers: [Address] {
        leader?.status?.council.filter { member in !survey.nodes.contains { $0.address == member } } ?? []
    }

    private var isQuorumOutOfReach: Bool {
        let committee: [Address]? = leader?.status?.committee
        let lost: Int = survey.nodes.count {
            reach(of: $0) == .unknown && committee?.contains($0.address) ?? !$0.isRanger
        }
        guard lost > 0 else { return false }
        let largest: [String] = stall?.sides.first ?? []
        let linked: [Address] = survey.nodes.filter { largest.isEmpty || largest.contains($0.name) }
            .flatMap { $0.status?.peers ?? [] }
        let unseen: Int = unlistedMembers.count { committee?.contains($0) == true && !linked.contains($0) }
        return lost + unseen >= leader?.status?.quorum ?? 0
    }

    private func chainFindings(besides aboutNodes: [NetworkFinding]) -> [NetworkFinding] {
        func finding(_ kind: NetworkFinding.Kind, _ remedy: Remedy?) -> NetworkFinding {
            NetworkFinding(kind: kind, subject: HealthFinding.subject(chain: survey.chainID), remedy: remedy)
        }
        guard survey.nodes.contains(where: { ![.stopped, .lost].contains($0.process) }) else {
            return [finding(.chainDown, .up)]
        }
        let recovery: Remedy? = survey.hasParent ? nil : .recover(keepsValidators: !canRemoveSigners)
        let fault: NetworkFinding? =
            branches.map { finding(.branches($0), .heal) }
            ?? stop.map { finding(.fault($0.report), recovery) }
        guard !isLive, !mayBeCutOff else { return fault.map { [$0] } ?? [] }
        // Starting a validator outside the committee would not help.
        let blocking: [String] = stall?.unavailable.map(\.node) ?? []
        let remedy: Remedy? =
            aboutNodes.first { $0.cause != nil && $0.remedy != nil && blocking.contains($0.subject) }?.remedy
            ?? linkRemedy
        return [fault, finding(.stalled, fault?.remedy ?? remedy)].compactMap(\.self)
    }

    /// Nil unless links are disturbed on purpose.
    var linkRemedy: Remedy? {
        survey.nodes.contains { $0.status?.disturbances.contains { $0.peer != nil } == true } ? .heal : nil
    }

    // MARK: The nodes

    package func isCurrent(_ name: String) -> Bool { currentNames.contains(name) }

    /// The network's genesis hash, if this node has another.
    package func hasOtherGenesis(_ node: Survey.Node) -> Hash32? {
        node.status?.genesisHash ?? genesis == genesis ? nil : genesis
    }

    /// A node runs if a peer is connected to its key, wherever its process is. A frozen one keeps its connections.
    package func reach(of node: Survey.Node) -> Reach {
        guard node.status == nil else { return .answered }
        let isConnected: Bool = connected.contains(node.address)
        return switch node.process {
        case .paused: .absent
        case .stopped, .lost: isConnected ? .peersOnly : .absent
        case .running: isConnected ? .peersOnly : .silent
        case .unknown: node.respondsToPeer.map { $0 ? .peersOnly : .silent } ?? .unknown
        }
    }

    /// Whether it is in the council of the next block. Nil if no node has said so.
    package func isInCouncil(_ node: Survey.Node) -> Bool? { leader?.status?.council.contains(node.address) }

    package func findings(about name: String) -> [NetworkFinding] { findings.filter { $0.subject == name } }

    /// Whether a finding or a halt explains why it takes no part.
    package func isImpaired(_ node: Survey.Node) -> Bool {
        node.status?.stopped != nil || findings(about: node.name).contains { $0.cause != nil }
    }

    /// The nodes as the explanation of a height and the judge see them. A node on another chain or in an earlier era is absent.
    package var views: [HeightView] {
        survey.nodes.map { node in
            var view: HeightView = .init(name: node.name, address: node.address)
            view.isRanger = node.isRanger
            guard let status = node.status else {
                view.canVoteUnseen = reach(of: node) == .peersOnly
                view.absence =
                    node.process == .paused
                    ? "paused" : reach(of: node) == .absent ? "stopped" : "not responding"
                return view
            }
            (view.peers, view.disturbances) = (status.peers, status.disturbances)
            guard isCurrent(node.name) else {
                view.absence = hasOtherGenesis(node) == nil ? "in an earlier era" : "on another chain"
                // It is about to follow.
                view.canVoteUnseen = current.contains { status.peers.contains($0.address) }
                return view
            }
            (view.head, view.hasHalted) = (status.servedHeight, status.stopped != nil)
            view.records = node.records.filter { $0.key.height == (head ?? 0) + 1 }
            view.blocksLackingBlobs = status.unavailableBlobs.map { ($0.height, $0.block) }
            let isHalted: Bool = status.haltedBecause != nil || view.hasHalted
            view.inability = isHalted ? "halted" : status.silentThrough != nil ? "has no current vote log" : nil
            return view
        }
    }

    /// Whether the present era has discarded the height of a proof that a node of an earlier one reports.
    package func hasDiscarded(_ proof: FaultReport) -> Bool {
        guard let status = leader?.status, let kept = status.keptHeight else { return false }
        return proof.era < status.era && proof.height > kept
    }
}

extension Survey.Node {
    fileprivate var rank: (Height, Int) { (status?.servedHeight ?? 0, status?.peers.count ?? 0) }
}

extension WatchReport {
    /// Whether this validator has been failing rounds of the next block for too long.
    package var keepsFailingRounds: Bool { .milliseconds(failingMilliseconds ?? 0) > Diagnosis.patience }
}
