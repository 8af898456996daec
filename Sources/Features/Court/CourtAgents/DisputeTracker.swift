import ABI
import Chain
import ChainAccess
import CourtContracts
import Primitives
import Synchronization
import Wasm

/// Computes an agent's replies in the disputes that concern it. It forgets a dispute once that is decided.
struct DisputeTracker: Sendable {
    fileprivate typealias Replies = [(to: DocketEntry, reply: CourtReply)]

    /// The undecided moves that have one claim as their root, in the order in which they were made.
    private struct Dispute {
        let root: UInt64
        var moves: [DocketEntry]

        /// Nil if the claim is decided already.
        var claim: DocketEntry? { moves.first { $0.id == root } }
    }

    private struct Analysis {
        /// Nil if the claim cannot be checked here.
        var checker: ClaimChecker?
        /// The moves that the latest job was given.
        var analysed: [DocketEntry] = []
        var replies: Replies?
        /// How far the next job may run to find out whether the claim is correct.
        var steps = DisputeTracker.initialSteps
    }

    private struct RunningJob {
        let root: UInt64
        let steps: UInt64
        let job: any BackgroundJob<ClaimChecker.Outcome>
    }

    private let settings: CourtAgentSettings
    private let jobs: any JobRunner
    /// The shortest challenge period first.
    private var disputes: [Dispute] = []
    /// By root.
    private var analyses: [UInt64: Analysis] = [:]
    /// Also those of decided disputes, because they still occupy a thread.
    private var running: [RunningJob] = []
    /// Open moves against which the agent has placed a deposit. Otherwise a cheater would repeat a refuted report.
    private var answered: Set<UInt64> = []
    private var schedule = FallbackSchedule()
    /// The latest ones that nobody has taken from here yet.
    var falseClaims: [FalseClaim] = []

    private static let falseClaimsMax: Int = 64
    /// Jobs with the same step budget that check new claims at once.
    private static let checksMax = 2
    /// A check that needs more steps queues again with four times the budget, behind all smaller ones. So claims about
    /// endless runs cannot delay the check of a short one.
    private static let initialSteps: UInt64 = 1 << 22

    init(_ settings: CourtAgentSettings, jobs: any JobRunner) { (self.settings, self.jobs) = (settings, jobs) }

    var isComputing: Bool { !running.isEmpty }

    func cancelJobs() { for entry in running { entry.job.cancel() } }

    /// Takes the undecided moves of a new block, in ascending order.
    mutating func update(_ entries: [DocketEntry]) {
        var (found, positions): ([Dispute], [UInt64: Int]) = ([], [:])
        for entry in entries {
            let position = positions[entry.move.root] ?? found.count
            if position == found.count { found.append(Dispute(root: entry.move.root, moves: [])) }
            positions[entry.move.root] = position
            found[position].moves.append(entry)
        }
        let account = settings.account
        if settings.solving != nil {
            // A solver need not look at its claim before somebody replies.
            found = found.filter { dispute in
                dispute.moves.contains { $0.move.owner == account } && dispute.moves.contains { $0.move.parent != 0 }
            }
        }
        found.removeAll { isLeftToOthers($0) && $0.claim == nil }
        disputes = found.sorted {
            ($0.moves[0].move.window, $0.moves[0].id) < ($1.moves[0].move.window, $1.moves[0].id)
        }
        let roots = disputes.map(\.root) + running.map(\.root)
        analyses = roots.reduce(into: [:]) { [analyses] kept, root in kept[root] = analyses[root] }
        // A move from before a restart may arrive while replies are being computed.
        answered.formUnion(entries.filter { $0.move.owner == account }.map(\.move.parent))
        answered.formIntersection(entries.map(\.id))
    }

    /// Stops counting on the seconds that are left of each challenge period.
    mutating func hurry() { schedule.hurry(disputes.flatMap(\.moves).map(\.id)) }

    mutating func didSend(_ action: CourtAction) {
        if case .move(let id) = action.subject, !action.call.value.isZero { answered.insert(id) }
    }

    /// Returns the replies that are ready, and starts the jobs for the next ones.
    mutating func actions(
        on chain: some ChainView, at head: BlockSummary, _ programs: inout ProgramCache,
        _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) -> [CourtAction] {
        try await schedule.read(disputes.filter(isLeftToOthers).flatMap(\.moves).map(\.id), on: chain, at: head.height)
        collectJobs(&events)
        var actions: [CourtAction] = []
        for dispute in disputes {
            // A reply stays valid while its move is unchanged, however many other moves have come since.
            for (entry, reply) in analyses[dispute.root]?.replies ?? [] where dispute.moves.contains(entry) {
                if isLeftToOthers(dispute), !schedule.isTimeToSend(reply, to: entry, at: head) { continue }
                if !(reply.takesDeposit && answered.contains(entry.id)) {
                    actions.append(CourtAction(reply, to: entry))
                }
            }
        }
        let backlog = uncheckedSteps
        for dispute in disputes.sorted(by: { budget(of: $0) < budget(of: $1) }) where isDue(dispute) {
            if analyses[dispute.root] == nil {
                if isLeftToOthers(dispute), let claim = dispute.claim,
                    !schedule.isTimeToCheck(claim, backlog: backlog, at: head)
                {
                    continue
                }
                let checker = try await checker(for: dispute, on: chain, at: head.height, &programs)
                if checker == nil {
                    events.append(.warning("cannot check claim \(dispute.root): its program is not WebAssembly"))
                }
                analyses[dispute.root] = Analysis(checker: checker)
            }
            startJob(for: dispute)
        }
        return actions
    }

    /// Whether a fallback challenger has not joined the dispute. Once it has, it plays like any other challenger.
    private func isLeftToOthers(_ dispute: Dispute) -> Bool {
        settings.isFallback && !dispute.moves.hasReply(by: settings.account)
    }

    /// The steps of the open claims whose check has not finished.
    private var uncheckedSteps: UInt64 {
        disputes.filter { analyses[$0.root]?.replies == nil }.compactMap(\.claim).filter { $0.verdict == .open }
            .reduce(0) { $0 + min($1.move.steps, settings.stepsMax) }
    }

    private func budget(of dispute: Dispute) -> UInt64 { analyses[dispute.root]?.steps ?? Self.initialSteps }

    /// Whether the dispute has changed since its last job, and there is capacity for another.
    private func isDue(_ dispute: Dispute) -> Bool {
        let (analysis, steps) = (analyses[dispute.root], budget(of: dispute))
        // It is too late to refute such a claim, but not to report it.
        let isMissed: Bool = settings.solving == nil && analysis?.replies == nil && dispute.claim?.verdict == .ripe
        guard analysis?.analysed != dispute.moves, !running.contains(where: { $0.root == dispute.root }),
            isMissed || dispute.moves.contains(where: { $0.verdict == .open || $0.move.owner == settings.account })
        else { return false }
        // Capacity is reserved for each smaller budget, and for disputes that have begun.
        let capacity = analysis?.replies == nil ? Self.checksMax : 2 * Self.checksMax
        return running.count { $0.steps <= steps } < capacity
    }

    private mutating func startJob(for dispute: Dispute) {
        guard let checker = analyses[dispute.root]?.checker else { return }
        analyses[dispute.root]?.analysed = dispute.moves
        let (moves, budget) = (dispute.moves, budget(of: dispute))
        let steps = min(budget, settings.stepsMax)
        let job = jobs.start(.dispute) { checker.analyse(moves, within: steps) }
        running.append(RunningJob(root: dispute.root, steps: budget, job: job))
    }

    private mutating func collectJobs(_ events: inout [CourtAgentEvent]) {
        for entry in running {
            guard let outcome = entry.job.poll()?.value else { continue }
            let root = entry.root
            running.removeAll { $0.root == root }
            // Also if the claim has been decided meanwhile.
            if case .checked(isCorrect: false, _) = outcome, settings.solving == nil, analyses[root]?.replies == nil,
                let claim = analyses[root]?.checker?.claim
            {
                falseClaims = (falseClaims + [FalseClaim(root, claim)]).suffix(Self.falseClaimsMax)
            }
            guard var analysis = analyses[root], disputes.contains(where: { $0.root == root }) else {
                analyses[root] = nil
                continue
            }
            switch outcome {
            case .tooLong where analysis.steps < settings.stepsMax:
                (analysis.steps, analysis.analysed) = (4 * analysis.steps, [])
            case .tooLong:
                analysis.checker = nil
                events.append(
                    .warning("cannot check claim \(root): it exceeds the limit of \(settings.stepsMax.counted("step"))")
                )
            case .checked(let isCorrect, let replies):
                if analysis.replies == nil, settings.solving == nil {
                    events.append(.progress("checked claim \(root): the result is \(isCorrect ? "correct" : "wrong")"))
                }
                analysis.replies = replies
            }
            analyses[root] = analysis
        }
    }

    /// Nil if the claim's program is not WebAssembly.
    private func checker(
        for dispute: Dispute, on chain: some ChainView, at height: Height, _ programs: inout ProgramCache
    ) async throws(ChainError) -> ClaimChecker? {
        let (first, root) = (dispute.moves[0], dispute.root)
        guard let program = try await programs.program(first.move.program, on: chain) else { return nil }
        let claim = first.id == root ? first : try await chain.courtMoves([root], at: height)[0]
        let input = try await chain.read(CourtABI.input, root, of: SystemAddress.court, at: .height(height))
        try Computation.validate(input: input)
        return ClaimChecker(claim.move, program, input, settings)
    }
}

/// What an agent has computed of the run that a claim is about. Only jobs call it, one at a time.
private final class ClaimChecker: Sendable {
    enum Outcome {
        case tooLong
        case checked(isCorrect: Bool, DisputeTracker.Replies)
    }

    let claim: CourtMove
    private let settings: CourtAgentSettings
    private let state: Mutex<(run: Computation, finding: Computation.Finding)>

    init(_ claim: CourtMove, _ program: WasmProgram, _ input: Bytes, _ settings: CourtAgentSettings) {
        (self.claim, self.settings) = (claim, settings)
        state = Mutex((Computation(program, input: input), .undecided))
    }

    func analyse(_ moves: [DocketEntry], within steps: UInt64) -> Outcome {
        state.withLock { known in
            if known.finding == .undecided { known.finding = check(known.run, moves, within: steps) }
            var reach = claim.steps
            switch known.finding {
            case .undecided: return .tooLong
            case .right: break
            case .wrong(let index): reach = claim.boundaries[index]
            }
            // After the first false state, the run may be endless.
            let moves = moves.filter { $0.move.parent == 0 || $0.move.first < reach }
            // One pass computes the states of a whole game that is already under way.
            _ = known.run.states(after: moves.flatMap(\.move.boundaries).filter { $0 <= reach }.sorted())
            let advocate = Advocate(settings.account, manner: settings.parts.map { .game(parts: $0) } ?? .quick)
            if settings.isFallback, !moves.hasReply(by: settings.account) {
                let isCorrect = known.finding == .right
                return .checked(
                    isCorrect: isCorrect, isCorrect ? [] : advocate.fallbackReplies(in: moves, knowing: known.run))
            }
            // A solver has the market finalize its claim.
            let replies = advocate.replies(in: moves, knowing: known.run)
                .filter { settings.solving == nil || $0.to.move.parent != 0 }
            return .checked(isCorrect: known.finding == .right, replies)
        }
    }

    private func check(_ run: Computation, _ moves: [DocketEntry], within steps: UInt64) -> Computation.Finding {
        let finding = run.check(claim, stepsMax: moves.hasReply(by: settings.account) ? .max : steps)
        guard case .wrong = finding, claim.owner == settings.account, let lie = settings.solving?.lieAt else {
            return finding
        }
        _ = run.solve(stepsMax: claim.steps, stride: .max, lieAt: lie)
        return .right
    }
}

extension [DocketEntry] {
    /// Only a reply proves a stake in a dispute: anybody can name an account as the owner of a claim.
    func hasReply(by account: Address) -> Bool { contains { $0.move.owner == account && $0.move.parent != 0 } }
}

extension CourtAction {
    fileprivate init(_ reply: CourtReply, to entry: DocketEntry) {
        let move = entry.move
        let name =
            move.parent == 0
            ? "claim \(entry.id)" : "\(move.isClaim ? "report" : "challenge") \(entry.id) of claim \(move.root)"
        func steps(_ segment: Int) -> String {
            let (first, last) = (move.boundaries[segment] + 1, move.boundaries[segment + 1])
            return first == last ? "step \(last.grouped)" : "steps \(first.grouped) to \(last.grouped)"
        }
        let wording =
            switch reply {
            case .refute(let segment, _): Wording("refute", "refuted", "\(name) by replaying \(steps(segment))")
            case .challenge(let segment, _): Wording("challenge", "challenged", "\(name) on \(steps(segment))")
            case .report(let checkpoints):
                Wording(
                    "answer", "answered",
                    "\(name) by splitting \(steps(0)) into \((checkpoints.count + 1).counted("part"))")
            case .settle: Wording("defeat", "defeated", "\(name) by replaying \(steps(0))")
            case .finalize: Wording("finalize", "finalized", name)
            }
        let deposit = reply.takesDeposit ? move.deposit : 0
        let call = ContractCall(to: SystemAddress.court, data: reply.data(to: entry), value: deposit)
        self.init(subject: .move(entry.id), call: call, wording: wording)
    }
}
