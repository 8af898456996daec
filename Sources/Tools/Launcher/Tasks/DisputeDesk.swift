internal import Advocacy
internal import Chain
internal import Dispatch
internal import Primitives
internal import Synchronization
internal import SystemContracts
internal import Wasm

/// Works out a party's replies in the disputes that concern it. It keeps nothing of one that is decided.
final class DisputeDesk {
    fileprivate typealias Advice = [(to: DocketEntry, reply: CourtReply)]

    private final class Dossier {
        /// Nil where the claim cannot be checked here.
        var study: ClaimStudy?
        var chore: Chore<ClaimStudy.Opinion>?
        /// The moves that the latest chore was given.
        var studied: [DocketEntry] = []
        var advice: Advice?
        /// How far the next chore may run to find out whether the claim holds.
        var steps: UInt64 = DisputeDesk.stepsAtFirst
    }

    private let party: CourtParty
    private let shelf: ProgramShelf
    private var disputes: [[DocketEntry]] = []
    /// By root.
    private var dossiers: [UInt64: Dossier] = [:]
    /// Open moves against which it has put a deposit. A liar would else repeat a report that has fallen.
    private var answered: Set<UInt64> = []

    /// Machines that check claims of one effort at once.
    private static let checksMax = 2
    /// A check that needs more goes back into the line for four times as many, behind all that have had fewer. So claims
    /// about endless runs keep it from no short one.
    private static let stepsAtFirst: UInt64 = 1 << 22

    init(for party: CourtParty, _ shelf: ProgramShelf) { (self.party, self.shelf) = (party, shelf) }

    var choreCount: Int { dossiers.values.count { $0.chore != nil } }

    func take(_ entries: [DocketEntry], after done: [CourtDeed]) {
        var byRoot = [UInt64: [DocketEntry]](grouping: entries, by: \.move.root)
        if party.solving != nil {
            // A solver need not look at its claim before somebody replies.
            byRoot = byRoot.filter { _, moves in
                moves.contains { $0.move.owner == party.account } && moves.contains { $0.move.parent != 0 }
            }
        }
        disputes = byRoot.values.sorted { ($0[0].move.window, $0[0].id) < ($1[0].move.window, $1[0].id) }
        // A machine that still runs still counts.
        dossiers = dossiers.filter { byRoot[$0.key] != nil || ($0.value.chore != nil && $0.value.chore?.value == nil) }
        for deed in done where !deed.value.isZero {
            if case .move(let id) = deed.matter { answered.insert(id) }
        }
        // What it had sent before it was started again may arrive while advice is worked out.
        answered.formUnion(entries.filter { $0.move.owner == party.account }.map(\.move.parent))
        answered.formIntersection(entries.map(\.id))
    }

    func deeds(by end: ChainEnd, at height: Height) async throws(TestnetError) -> [CourtDeed] {
        var deeds: [CourtDeed] = []
        for moves in disputes {
            guard let dossier = dossiers[moves[0].move.root] else { continue }
            hear(dossier, on: moves[0].move.root)
            // Advice holds for as long as its move is the same, however many others have come since.
            for (entry, reply) in dossier.advice ?? [] where moves.contains(entry) {
                if !(reply.takesDeposit && answered.contains(entry.id)) { deeds.append(CourtDeed(reply, to: entry)) }
            }
        }
        for moves in disputes.sorted(by: { effort($0) < effort($1) }) { try await study(moves, end, height) }
        return deeds
    }

    private func effort(_ moves: [DocketEntry]) -> UInt64 { dossiers[moves[0].move.root]?.steps ?? Self.stepsAtFirst }

    /// Machines are kept free for each lesser effort, and for disputes that have begun.
    private func hasRoom(for moves: [DocketEntry]) -> Bool {
        let (steps, hasBegun) = (effort(moves), dossiers[moves[0].move.root]?.advice != nil)
        let rivals = dossiers.values.count { $0.chore != nil && $0.steps <= steps }
        return rivals < Self.checksMax * (hasBegun ? 2 : 1)
    }

    private func hear(_ dossier: Dossier, on root: UInt64) {
        guard let opinion = dossier.chore?.value else { return }
        dossier.chore = nil
        guard case .formed(let holds, let advice) = opinion else {
            guard dossier.steps >= party.stepsMax else {
                return (dossier.steps, dossier.studied) = (4 * dossier.steps, [])
            }
            dossier.study = nil
            return party.complain(
                "cannot check claim \(root): it exceeds the limit of \(party.stepsMax.counted("step"))")
        }
        if dossier.advice == nil, party.solving == nil {
            party.tell("checked claim \(root): the result is \(holds ? "correct" : "wrong")")
        }
        dossier.advice = advice
    }

    private func study(_ moves: [DocketEntry], _ end: ChainEnd, _ height: Height) async throws(TestnetError) {
        let root = moves[0].move.root
        guard dossiers[root]?.studied != moves,
            moves.contains(where: { $0.verdict == .open || $0.move.owner == party.account }),
            hasRoom(for: moves)
        else { return }
        if dossiers[root] == nil { dossiers[root] = try await open(moves[0], end, height) }
        guard let dossier = dossiers[root], dossier.chore == nil, let study = dossier.study else { return }
        dossier.studied = moves
        let steps = min(dossier.steps, party.stepsMax)
        // A queue of its own has a thread at once, however few cores there are.
        dossier.chore = Chore(on: DispatchQueue(label: "dispute")) { study.opinion(on: moves, within: steps) }
    }

    private func open(_ first: DocketEntry, _ end: ChainEnd, _ height: Height) async throws(TestnetError) -> Dossier {
        let (dossier, root) = (Dossier(), first.move.root)
        guard let program = try await shelf.program(first.move.program, from: end) else {
            party.complain("cannot check claim \(root): its program is not WebAssembly")
            return dossier
        }
        let claim = first.id == root ? first : try await end.moves([root], at: height)[0]
        let input: Bytes = try await end.askCourt(CourtCall.input(root), at: height)
        try TaskQuestion.check(input)
        dossier.study = ClaimStudy(claim.move, program, input, party)
        return dossier
    }
}

/// What a party has computed of the run that a claim is about. Only chores call it, one at a time.
private final class ClaimStudy: Sendable {
    enum Opinion {
        case tooLong
        case formed(holds: Bool, DisputeDesk.Advice)
    }

    private let claim: CourtMove
    private let party: CourtParty
    private let knowledge: Mutex<(run: Computation, finding: Computation.Finding)>

    init(_ claim: CourtMove, _ program: WasmProgram, _ input: Bytes, _ party: CourtParty) {
        (self.claim, self.party) = (claim, party)
        knowledge = Mutex((Computation(program, input: input), .undecided))
    }

    func opinion(on moves: [DocketEntry], within steps: UInt64) -> Opinion {
        knowledge.withLock { known in
            if known.finding == .undecided { known.finding = check(known.run, moves, within: steps) }
            var reach = claim.steps
            switch known.finding {
            case .undecided: return .tooLong
            case .right: break
            case .wrong(let index): reach = claim.boundaries[index]
            }
            // Behind the first false state the run may be endless.
            let moves = moves.filter { $0.move.parent == 0 || $0.move.first < reach }
            // One pass for a whole game that it finds under way.
            _ = known.run.states(after: Set(moves.flatMap(\.move.boundaries)).filter { $0 <= reach }.sorted())
            let advocate = Advocate(party.account, manner: party.parts.map { .game(parts: $0) } ?? .quick)
            // A solver has the market finalize its claim.
            let advice = advocate.replies(in: moves, knowing: known.run)
                .filter { party.solving == nil || $0.to.move.parent != 0 }
            return .formed(holds: known.finding == .right, advice)
        }
    }

    private func check(_ run: Computation, _ moves: [DocketEntry], within steps: UInt64) -> Computation.Finding {
        // Anybody can name it as the owner of a first claim.
        let hasStake = moves.contains { $0.move.owner == party.account && $0.move.parent != 0 }
        let finding = run.check(claim, stepsMax: hasStake ? .max : steps)
        guard case .wrong = finding, claim.owner == party.account, let lie = party.solving?.lieAt else {
            return finding
        }
        _ = run.solve(stepsMax: claim.steps, stride: .max, lieAt: lie)
        return .right
    }
}

extension CourtDeed {
    fileprivate init(_ reply: CourtReply, to entry: DocketEntry) {
        let move = entry.move
        let name =
            move.parent == 0
            ? "claim \(entry.id)" : "\(move.isClaim ? "report" : "challenge") \(entry.id) of claim \(move.root)"
        func steps(_ segment: Int) -> String {
            let (first, last) = (move.boundaries[segment] + 1, move.boundaries[segment + 1])
            return first == last ? "step \(last.grouped)" : "steps \(first.grouped) to \(last.grouped)"
        }
        let action =
            switch reply {
            case .refute(let segment, _): Action("refute", "refuted", "\(name) by replaying \(steps(segment))")
            case .challenge(let segment, _): Action("challenge", "challenged", "\(name) on \(steps(segment))")
            case .report(let checkpoints):
                Action(
                    "answer", "answered",
                    "\(name) by splitting \(steps(0)) into \((checkpoints.count + 1).counted("part"))")
            case .settle: Action("defeat", "defeated", "\(name) by replaying \(steps(0))")
            case .finalize: Action("finalize", "finalized", name)
            }
        self.init(
            matter: .move(entry.id), contract: SystemAddress.court, data: reply.data(to: entry),
            value: reply.takesDeposit ? move.deposit : 0, action: action)
    }
}
