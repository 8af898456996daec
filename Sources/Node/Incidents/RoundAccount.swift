import Chain
import FaultProofs
public import Primitives
import Ranger

/// One round of a height, by node name, from the messages that other nodes have received.
public struct RoundAccount: Sendable {
    public struct Votes: Sendable {
        public let block: Hash32
        public let prepares, commits: [String]
    }

    static let roundsMax: UInt64 = 64

    public let number: UInt64
    public let proposer: String
    /// Whether any node still has the round's votes. If not, nobody counts as missing.
    public let isRecorded: Bool
    public let blocks: [Hash32]
    public let votes: [Votes]
    public let sealed: [(block: Hash32, signers: [String])]
    /// Each reason names the rule, with the expected and the actual value.
    public let rejections: [(nodes: [String], reason: String)]
    public let missingPrepares, missingCommits: [String]
    /// The members that have recorded a failed round without its proposal.
    public let missingProposal: [String]
    /// The members that have asked for this round or a later one, and the others. Both are empty in round 0.
    public let roundChanges, missingRoundChanges: [String]
    /// Whether the proposer had to propose a block again that a quorum had prepared.
    public let repeatsPreparedBlock: Bool
    let quorum: Int
    /// Whether the proposer was allowed to propose.
    let hasBegun: Bool
    /// Whether a quorum has left it, or a validator has also timed out in the next round.
    package let hasFailed: Bool
    /// The members from which nothing of a later round has come.
    private let unheardLater: [String]
    /// False if no node that was sent the prepares and commits has them. Nobody then counts as missing.
    private let hasTally: Bool
    /// The most votes for one block that one node has received.
    let prepares, commits: Int
    /// A proof that its block is invalid.
    let refutation: Hash32?

    /// All rounds up to the one that sealed a block, or else the latest.
    static func all(
        at height: Height, of committee: (members: [Address], quorum: Int), _ received: ReceivedVotes,
        _ views: [HeightView]
    ) -> [RoundAccount] {
        guard !committee.members.isEmpty, !received.records.isEmpty || !received.certificates.isEmpty else { return [] }
        // Validators that have rejected a sealed block have entered later rounds by themselves.
        let last: UInt64 = received.certificates.map(\.round).max() ?? received.latestRound
        return (0...min(last, roundsMax - 1)).map { RoundAccount($0, at: height, of: committee, received, views) }
    }

    private init(
        _ number: UInt64, at height: Height, of committee: (members: [Address], quorum: Int), _ received: ReceivedVotes,
        _ views: [HeightView]
    ) {
        let (members, count): ([Address], UInt64) = (committee.members, UInt64(committee.members.count))
        let leader: Address = members[Int((height % count + number) % count)]
        let own: [HeightRecord.Statement] = received.votes.filter { $0.round == number }
        // Commits alone come with a fetched block.
        let isRecorded: Bool =
            number == 0
            ? received.certificates.isEmpty || received.votes.contains { $0.kind != .commit }
            : received.records.contains { $0.record.votes.contains { $0.round >= number && $0.kind != .commit } }
        func authors(_ kind: VoteKind, _ block: Hash32? = nil) -> Set<Address> {
            Set(own.filter { $0.kind == kind && $0.block == block ?? $0.block }.map(\.validator))
        }
        func names(_ set: Set<Address>) -> [String] { members.filter(set.contains).map(views.name) }
        func others(_ set: Set<Address>) -> [String] { isRecorded ? names(Set(members).subtracting(set)) : [] }
        let blocks: [Hash32] = own.filter { $0.kind == .proposal && $0.validator == leader }.map(\.block).distinct
        func most(_ kind: VoteKind) -> Int {
            received.records.flatMap { _, record in
                blocks.map { block in record.votes.count { ($0.kind, $0.round, $0.block) == (kind, number, block) } }
            }.max() ?? 0
        }
        (self.number, proposer, self.isRecorded, self.blocks, quorum) = (
            number, views.name(of: leader), isRecorded, blocks, committee.quorum
        )
        let voted: [Hash32] = own.filter { ($0.kind == .prepare || $0.kind == .commit) && $0.block != .zero }.map(
            \.block)
        votes = (blocks + voted).distinct.map {
            Votes(block: $0, prepares: names(authors(.prepare, $0)), commits: names(authors(.commit, $0)))
        }
        sealed = received.certificates.filter { $0.round == number }.map { ($0.block, $0.signers.map(views.name)) }
        let reasons: [(node: Address, reason: String)] = received.records.filter { members.contains($0.node) }.flatMap {
            node, record in
            record.rejections.filter { blocks.contains($0.block) }.map { (node, $0.reason) }
        }
        rejections = reasons.map(\.reason).distinct.map { reason in
            (reasons.filter { $0.reason == reason }.map { views.name(of: $0.node) }.distinct, views.naming(reason))
        }
        let signers: [Address] = received.certificates.filter { $0.round == number }.flatMap(\.signers)
        hasTally = !received.lacksTally(of: number)
        missingPrepares = hasTally ? others(authors(.prepare)) : []
        missingCommits = hasTally ? others(authors(.commit).union(signers)) : []
        let askers: Set<Address> = received.askers(of: number)
        (roundChanges, missingRoundChanges) = number == 0 ? ([], []) : (names(askers), others(askers))
        repeatsPreparedBlock = own.contains { $0.kind == .roundChange && blocks.contains($0.block) }
        hasBegun = number == 0 || authors(.roundChange).count >= committee.quorum
        hasFailed =
            sealed.isEmpty
            && (!received.certificates.isEmpty || received.askers(of: number + 1).count >= committee.quorum
                || received.latestRound > number + 1)
        let uninformed: [Address] = received.records.filter { _, record in
            record.votes.contains { $0.round > number && $0.kind != .commit }
                && !record.votes.contains { $0.kind == .proposal && $0.round == number }
        }.map(\.node)
        missingProposal = blocks.isEmpty || !hasFailed ? [] : names(Set(uninformed).subtracting(authors(.prepare)))
        unheardLater = others(received.authors { $0.round > number })
        (prepares, commits) = (most(.prepare), most(.commit))
        refutation = views.lazy.flatMap(\.proofs).first { $0.kind.refutesBlock && blocks.contains($0.block) }?.id
    }

    /// The vote at which the round has ended, and the members that have neither cast it nor rejected the block.
    var lastStep: (kind: String, count: Int, missing: [String]) {
        let (kind, count, missing): (String, Int, [String]) =
            !sealed.isEmpty || prepares >= quorum
            ? ("commit", commits, missingCommits) : ("prepare", prepares, missingPrepares)
        return (kind, count, missing.filter { node in !rejections.contains { $0.nodes.contains(node) } })
    }

    /// Records have no times, so a proposer that takes part may have timed out before the last round change reached it.
    private var mayHaveLeftEarly: Bool { number > 0 && !unheardLater.contains(proposer) }

    /// The members whose silence has made the round fail. One that asked for the next round may just have lacked the
    /// proposal or the prepares, and a rejected proposal ends its round before everybody has responded.
    public var silent: [String] {
        guard hasFailed, isRecorded, rejections.isEmpty, refutation == nil else { return [] }
        guard blocks.isEmpty else { return lastStep.missing.filter(unheardLater.contains) }
        return hasBegun && votes.isEmpty && !mayHaveLeftEarly ? [proposer] : []
    }
}

extension RoundAccount {
    var lines: [String] {
        let seals: [String] = sealed.map { "  \($0.signers.enumeration) sealed \($0.block.short)." }
        guard !blocks.isEmpty else { return ["Round \(number): \(absenceOfProposal)"] + seals }
        let again: String = repeatsPreparedBlock ? " again, as it had to, because a quorum had prepared that block" : ""
        var lines: [String] = ["Round \(number): \(proposer) proposed \(blocks.map(\.short).enumeration)\(again)."]
        lines += rejections.map { "  \($0.nodes.enumeration) rejected it: \($0.reason)" }
        for tally in votes where votes.count > 1 {
            let voters: [String] = [tally.prepares, tally.commits].map { $0.isEmpty ? "nobody" : $0.enumeration }
            lines.append("  \(tally.block.short) has prepares from \(voters[0]), and commits from \(voters[1]).")
        }
        if rejections.isEmpty, sealed.isEmpty, let refutation {
            return lines + ["  It is invalid, as proof \(refutation.hex.prefix(10)) shows."]
        }
        let (kind, count, missing): (String, Int, [String]) = lastStep
        if !silent.isEmpty { lines.append("  No \(kind) came from \(silent.enumeration).") }
        if !missingProposal.isEmpty { lines.append("  The proposal did not reach \(missingProposal.enumeration).") }
        if case let rest = missing.filter({ !silent.contains($0) && !missingProposal.contains($0) }), !rest.isEmpty {
            let start: String =
                !sealed.isEmpty
                ? "The quorum was complete without a" : hasFailed ? "The round ended without a" : "So far there is no"
            lines.append("  \(start) \(kind) from \(rest.enumeration).")
        }
        if sealed.isEmpty, hasTally, count < quorum {
            lines.append("  No validator received more than \(count) of the \(quorum.counted(kind)) that it needs.")
        }
        return lines + seals
    }

    private var absenceOfProposal: String {
        guard isRecorded, sealed.isEmpty else {
            return "it was \(proposer)'s turn. No validator has the round's messages."
        }
        guard hasBegun else {
            return
                "\(proposer) \(hasFailed ? "could not propose" : "cannot propose yet"), "
                + "because fewer than \(quorum.counted("validator")) asked for this round."
        }
        return "it was \(proposer)'s turn. No validator has a proposal from it\(hasFailed ? "" : " yet")."
            + (mayHaveLeftEarly ? " The round changes may have reached it too late." : "")
    }
}
