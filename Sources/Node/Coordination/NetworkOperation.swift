import Chain
import Primitives

/// One barrier, snapshot or rollback as its coordinator sees it: events in, actions out
/// (Sources/Node/Coordination/README.md).
///
/// Each phase asks some participants to reach a position, and ends when all of them have confirmed or are excused.
package struct NetworkOperation: Sendable {
    private enum Phase: Hashable, Sendable {
        /// All nodes report where they are.
        case survey
        /// The node with the longest chain shows whether all are on its branch.
        case compare
        /// The coordinator's node reaches the target.
        case catchUp
        case pauseServices
        case plan
        case apply
        case nodes
        case replay
        case dependents(stage: Int)
    }

    /// Below the 30 s after which servers and clients give up on a request.
    package static let timeout: Duration = .seconds(25)
    package static let tickInterval: Duration = .milliseconds(100)
    static let linkDelayMax: Duration = .seconds(4)
    /// A service resumes by itself this long after a request to pause, in case the coordinator has crashed.
    package static let pauseLease: Duration = .seconds(3)
    /// Services have deadlines on chain, so no operation pauses them for longer.
    private static let pauseMax: Duration = .seconds(8)
    /// A node whose sync will take longer is absent.
    private static let syncWaitMax: Duration = .seconds(5)

    private let id: UInt64
    private let goal: OperationGoal
    private let end: Duration
    private let phases: [Phase]
    private let indispensable: [String]
    private var step: Int = 0
    private var attendance: Attendance
    /// The coordinator's chain comes first.
    private var targets: [Position] = []
    /// The council at the head that the survey has found.
    private var council: VotingSet?
    private var isRecovery: Bool = false
    private var comparison: BranchComparison?
    private var plan: RollbackPlan?
    private var pause: (since: Duration, renewed: Duration)?
    private var isFinished: Bool = false
    private var actions: [OperationAction] = []

    /// - Parameters:
    ///   - participants: The coordinator's own node comes first.
    ///   - names: The nodes to wait for even during a long sync. By default all for a `connectedBarrier`, and otherwise none.
    package init(
        _ goal: OperationGoal, id: UInt64, among participants: [Participant], awaiting names: [String]? = nil,
        until end: Duration
    ) {
        (self.goal, self.id, self.end) = (goal, id, end)
        indispensable = names ?? (goal == .connectedBarrier ? participants.map(\.name) : [])
        attendance = Attendance(entries: participants.map { Attendance.Entry(participant: $0) })
        let own: [Phase] =
            switch goal {
            case .barrier, .connectedBarrier, .cheatCode: [.survey, .nodes]
            case .snapshot: [.survey, .compare, .nodes]
            case .rollback:
                [
                    .survey, .compare, .catchUp, .pauseServices, .catchUp, .plan, .apply, .catchUp, .nodes, .replay,
                    .nodes,
                ]
            }
        phases = own + Set(participants.compactMap(\.stage)).sorted().map { .dependents(stage: $0) }
    }

    package mutating func handle(_ event: OperationEvent, at now: Duration) -> [OperationAction] {
        guard !isFinished else { return [] }
        switch event {
        case .tick: tick(at: now)
        case .responded(let ticket, let report): if ticket.phase == step { record(report, of: ticket.participant) }
        case .excused(let index, let reason): attendance.entries[index].excuse = reason
        case .planned(let plan): decide(on: plan, at: now)
        case .applied: beginNextPhase(at: now)
        case .objected(let reason): finish(.refused(reason))
        }
        findSyncingNodes()
        while !isFinished, phase != .plan, phase != .apply, awaited.isEmpty, concludePhase() { beginNextPhase(at: now) }
        defer { actions = [] }
        return actions
    }

    // MARK: Asking

    private var phase: Phase { phases[step] }

    /// The participants that the phase still waits for.
    private var awaited: [Int] {
        let entries: [Attendance.Entry] = attendance.entries
        let scope: [Int] =
            switch phase {
            case .survey: attendance.nodes
            case .compare: comparison.map { [$0.witness] } ?? []
            case .catchUp: [0]
            case .replay: plan?.decision.recovery.keepsTransactions == true ? attendance.reachable : []
            case .nodes: attendance.reachable
            case .pauseServices: isRecovery ? [] : entries.indices.filter { entries[$0].participant.pauses }
            case .dependents(let stage): entries.indices.filter { entries[$0].participant.stage == stage }
            case .plan, .apply: []
            }
        return scope.filter {
            !entries[$0].hasConfirmed && entries[$0].excuse == nil && !attendance.syncing.contains($0)
        }
    }

    /// A validator is still awaited if the others have no quorum without it. Agents are absent with their node.
    private mutating func findSyncingNodes() {
        let entries: [Attendance.Entry] = attendance.entries
        guard phase != .survey else { return }
        var found: [Int] = entries.indices.dropFirst().filter { index in
            guard let report = entries[index].report,
                let target = targets.first(where: { $0.chainID == report.position?.chainID }),
                let time = report.timeToSync(to: target.height)
            else { return false }
            return time > Self.syncWaitMax && !indispensable.contains(entries[index].participant.name)
        }
        guard !found.isEmpty else { return attendance.syncing = [] }
        if !hasQuorum(attendance.reachable.filter { !found.contains($0) }, for: plan) {
            let validators: [Address] =
                (council?.members ?? []) + (plan?.decision.recovery.council.members.map(\.address) ?? [])
            found.removeAll { !attendance.addresses(of: [$0]).isDisjoint(with: validators) }
        }
        let hosts: Set<Address> = attendance.addresses(of: found)
        attendance.syncing = found + entries.indices.filter { entries[$0].participant.host.map(hosts.contains) == true }
    }

    private mutating func ask(_ index: Int) {
        var request: PositionRequest = .init([.survey, .compare, .pauseServices].contains(phase) ? [] : targets)
        if phase == .compare { request.heights = comparison?.heights ?? [] }
        request.awaitsReplay = phase == .replay
        if phase == .pauseServices { request.pause = id }
        if phase == .nodes, goal == .connectedBarrier { request.links = attendance.links(of: index) }
        if case .dependents = phase { (request.isForAgents, request.resume) = (true, id) }
        attendance.entries[index].isAsked = true
        actions.append(.ask(RequestTicket(participant: index, phase: step), request))
    }

    /// The responses are not counted.
    private mutating func tellServices(_ field: WritableKeyPath<PositionRequest, UInt64?>) {
        var request: PositionRequest = PositionRequest()
        request[keyPath: field] = id
        for (index, entry) in attendance.entries.enumerated() where entry.participant.pauses && entry.excuse == nil {
            actions.append(.ask(RequestTicket(participant: index, phase: -1), request))
        }
    }

    private mutating func record(_ report: PositionReport, of index: Int) {
        attendance.entries[index].isAsked = false
        if report.position != nil || report.progress == .reached { attendance.entries[index].report = report }
        switch report.progress {
        case .reached where readsOutdatedNode(report, at: index):
            attendance.entries[index].problem = "it reads a node that is behind"
        case .reached: attendance.entries[index].hasConfirmed = true
        case .behind(let problem): attendance.entries[index].problem = problem
        case .blocked(let reason): attendance.entries[index].excuse = reason
        }
        if let fork = openFork(shownBy: report) { return finish(.refused(fork.description)) }
        guard let plan, let position = report.position, position.chainID == plan.target.chainID,
            position.isInLaterEra(than: plan.target)
        else { return }
        finish(.incomplete([Absence(attendance.entries[index].participant.name, reason: Self.conflict)]))
    }

    /// Twins also hold up a recovery, because they would fork the new era.
    private func openFork(shownBy report: PositionReport) -> OpenFork? {
        guard goal == .snapshot || goal == .rollback, plan == nil, let facts = report.node else { return nil }
        guard phase == .compare, let comparison, report.position?.eraID == targets[0].eraID else {
            return OpenFork(hasTwins: facts.hasTwins)
        }
        let names: [String] = attendance.entries.map(\.participant.name)
        let rivals: [String] = comparison.rivals(of: facts.blocks).map { names[$0] }
        return OpenFork(hasTwins: facts.hasTwins, sides: [[names[comparison.witness]], rivals])
    }

    /// A service may change its node between the request and its step.
    private func readsOutdatedNode(_ report: PositionReport, at index: Int) -> Bool {
        guard case .dependents = phase, let position = report.position else { return false }
        // The other participants may have stopped at a fault of their own chain, or lag on purpose.
        if attendance.entries[index].participant.pauses, !isRecovery, position.eraID == targets[0].eraID {
            return position.height < targets[0].height
        }
        return targets.contains { $0.chainID == position.chainID && $0.isInLaterEra(than: position) }
    }

    private mutating func tick(at now: Duration) {
        guard now < end else { return timeOut() }
        if let (since, renewed) = pause, now - renewed >= Self.pauseLease / 3 {
            guard now - since < Self.pauseMax || plan != nil else { return timeOut() }
            pause = now - since < Self.pauseMax ? (since, now) : nil
            tellServices(pause == nil ? \.resume : \.pause)
        }
        for index in awaited {
            if attendance.entries[index].isAsked { actions.append(.check(participant: index)) } else { ask(index) }
        }
    }

    private mutating func timeOut() {
        let missing: [Absence] = (awaited.isEmpty ? [0] : awaited).map { index in
            Absence(
                attendance.entries[index].participant.name, reason: attendance.entries[index].problem ?? "no response")
        }
        let isRefused: Bool = goal == .snapshot || (goal == .rollback && plan == nil)
        finish(isRefused ? .refused("timed out waiting for \(missing.text)") : .incomplete(missing))
    }

    // MARK: Phases

    private mutating func beginNextPhase(at now: Duration) {
        guard step + 1 < phases.count else { return finish(.done(confirmation)) }
        step += 1
        // Their latest reports may show that they need not be asked again.
        let known: [Int] =
            (phase == .catchUp || phase == .nodes) && goal != .connectedBarrier ? attendance.reachable : []
        for index in attendance.entries.indices {
            let report: PositionReport? = attendance.entries[index].report
            (attendance.entries[index].isAsked, attendance.entries[index].problem) = (false, nil)
            attendance.entries[index].hasConfirmed =
                known.contains(index) && report?.progress == .reached && report?.position?.includes(targets[0]) == true
        }
        if case .dependents = phase { attendance.excuseAgentsBehindPartition() }
        findSyncingNodes()
        if phase == .pauseServices, !awaited.isEmpty { pause = (now, now) }
        if phase == .plan { actions.append(.plan(isRecovery: isRecovery)) }
        if phase == .apply, let plan { actions.append(.apply(plan)) }
        for index in awaited { ask(index) }
    }

    /// Draws the conclusions once nobody is awaited. Returns whether the next phase may begin.
    private mutating func concludePhase() -> Bool {
        switch phase {
        case .survey: return concludeSurvey()
        case .nodes:
            guard !isEnough(attendance.nodes.filter { attendance.entries[$0].hasConfirmed }) else { return true }
            finish(goal == .snapshot ? .refused(lackOfQuorum) : .incomplete(attendance.absent))
            return false
        case .catchUp, .replay:
            // The restored cheat codes and the replayed blocks are part of what the others must reach.
            let leaders: [Int] =
                phase == .replay && plan?.decision.recovery.keepsTransactions == true ? attendance.reachable : [0]
            if plan != nil, let furthest = attendance.position(of: leaders) { raiseTarget(to: furthest) }
        // The services follow the larger side of a partition, and the plan is about to be refused.
        case .pauseServices where !hasQuorum(attendance.reachable, for: nil): break
        case .pauseServices, .dependents:
            for entry in attendance.entries where entry.hasConfirmed {
                guard let position = entry.report?.position else { continue }
                // A service's node may be partitioned, so the coordinator may never get its pending overrides.
                let sealed: Position = Position(
                    chainID: position.chainID, era: position.era, eraID: position.eraID, height: position.height)
                if (phase == .pauseServices) == (position.chainID == targets[0].chainID) { raiseTarget(to: sealed) }
            }
        case .compare, .plan, .apply: break
        }
        return true
    }

    private func isEnough(_ confirmed: [Int]) -> Bool {
        switch goal {
        case .barrier, .connectedBarrier: true
        // Any quorum that has rolled back, or takes a snapshot later, then includes one of these nodes.
        case .cheatCode: council?.hasQuorum(without: attendance.addresses(of: confirmed)) == false
        case .snapshot: isRecovery || hasQuorum(confirmed, for: nil)
        case .rollback: hasQuorum(confirmed, for: plan)
        }
    }

    private mutating func raiseTarget(to position: Position) {
        guard let index = targets.firstIndex(where: { $0.chainID == position.chainID }) else {
            return targets.append(position)
        }
        targets[index] = targets[index].merged(with: position)
    }

    private mutating func concludeSurvey() -> Bool {
        let reachable: [Int] = attendance.reachable
        guard var target = attendance.position(of: reachable) else {
            finish(.refused("this node cannot report its position"))
            return false
        }
        let current: [(height: Height, facts: NodeFacts)] = attendance.responding.compactMap { index in
            guard let report = attendance.entries[index].report, let position = report.position,
                position.eraID == target.eraID, let facts = report.node
            else { return nil }
            return (position.height, facts)
        }
        council = current.max { $0.height < $1.height }?.facts.council
        if let lastGood = current.filter(\.facts.hasProvenFault).map(\.height).min() {
            (isRecovery, target.height, target.overrides) = (true, min(lastGood, target.height), [])
        } else if goal == .snapshot {
            // A node that is down may have confirmed a block that the others have only voted for.
            let isAnyDown: Bool = attendance.responding.count < attendance.nodes.count
            target.height = current.reduce(0) { max($0, $1.height + (isAnyDown && $1.facts.hasCommittedNext ? 1 : 0)) }
        }
        targets = [target]
        if case .cheatCode(let eraID) = goal, eraID != target.eraID {
            finish(.refused("the chain was rolled back during the call"))
            return false
        }
        let isOutdated: Bool = attendance.position(of: attendance.responding)?.isInLaterEra(than: target) == true
        if case .cheatCode = goal, isOutdated { finish(.incomplete(attendance.absent)) }
        guard goal == .snapshot || goal == .rollback, !isRecovery else { return !isFinished }
        comparison = BranchComparison(attendance.heads(inEra: target.eraID))
        if isOutdated {
            finish(.refused("another rollback has begun behind a partition: see \(attendance.absent.text)"))
        } else if goal == .snapshot, !hasQuorum(reachable, for: nil) {
            finish(.refused(lackOfQuorum))
        } else if hasQuorum(reachable, for: nil), !hasQuorum(attendance.connected, for: nil) {
            // The links are still opening. The next tick repeats the survey.
            for index in reachable {
                (attendance.entries[index].hasConfirmed, attendance.entries[index].problem) = (
                    false, "links are missing"
                )
            }
            return false
        }
        return !isFinished
    }

    // MARK: Deciding

    private static let conflict: String = "another rollback happened at the same time"

    private mutating func decide(on plan: RollbackPlan, at now: Duration) {
        guard now < end else { return timeOut() }
        guard plan.decision.recovery.previous == targets[0].eraID else {
            return finish(.refused("\(Self.conflict): try again"))
        }
        guard isRecovery || hasQuorum(attendance.reachable, for: plan) else { return finish(.refused(lackOfQuorum)) }
        // Such a node would halt. A recovery is the only way to continue, so it does not wait for one.
        for entry in attendance.entries where !isRecovery {
            guard let oldest = entry.report?.node?.oldestState, oldest > plan.target.height else { continue }
            return finish(.refused("\(entry.participant.name) has pruned the state before block \(oldest)"))
        }
        (self.plan, targets) = (plan, [plan.target])
        beginNextPhase(at: now)
    }

    /// Whether these nodes can seal blocks. After a rollback, the others must also be unable to extend the old era.
    private func hasQuorum(_ nodes: [Int], for plan: RollbackPlan?) -> Bool {
        let addresses: Set<Address> = attendance.addresses(of: nodes)
        guard let plan else { return council?.hasQuorum(among: addresses) == true }
        return VotingSet(plan.decision.recovery.council).hasQuorum(among: addresses)
            && council?.hasQuorum(without: addresses.union(plan.removed)) == false
    }

    private var lackOfQuorum: String {
        "\(attendance.entries[0].participant.name) cannot reach a quorum of the validators"
            + (attendance.absent.isEmpty ? "" : "; absent: \(attendance.absent.text)")
    }

    private var confirmation: OperationReceipt {
        let entries: [Attendance.Entry] = attendance.entries
        return OperationReceipt(
            position: targets[0], absent: attendance.absent,
            blocksAllowed: entries.compactMap { $0.excuse == nil ? $0.report?.blocksAllowed : nil }.min(),
            nodesWithTransactions: attendance.addresses(
                of: attendance.reachable.filter { entries[$0].report?.node?.hasPendingTransactions == true }))
    }

    private mutating func finish(_ result: OperationResult) {
        if case .done = result { pause = nil }
        if pause != nil { tellServices(\.resume) }
        isFinished = true
        actions.append(.finish(result))
    }
}
