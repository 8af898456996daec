import Chain
import Consensus
import Primitives
import Validation

/// What a node keeps beside `QBFT`: the blocks of the current height, early messages of the next, and past rounds.
struct ConsensusBuffer: Sendable {
    /// Proposals kept for one height: a faulty proposer can sign many in one round.
    static let proposalsMax = 64
    /// Messages of the next height kept for each validator.
    static let waitingPerValidatorMax = 8
    /// Messages of the next height kept for all peers together that are not in the council yet.
    static let newcomersWaitingMax = 16
    static let roundsMax = 64

    private var executed: [Hash32: ValidatedBlock] = [:]
    private var proposals: [Hash32: Proposal] = [:]
    /// The certificate of a decided block of the current height that is not executed here yet.
    private(set) var decided: Verified<CommitCertificate>?
    /// Messages of the next height. Their signatures are checked when that height begins.
    private(set) var waiting: [ConsensusMessage] = []
    /// The latest rounds of the latest heights, oldest first.
    private(set) var rounds: [RoundSummary] = []

    // MARK: The current height

    func executedBlock(_ hash: Hash32) -> ValidatedBlock? { executed[hash] }
    func proposal(of hash: Hash32) -> Proposal? { proposals[hash] }

    /// Forgets the blocks, proposals and decision of the previous height.
    mutating func beginHeight() {
        executed = [:]
        proposals = [:]
        decided = nil
    }

    mutating func add(_ block: ValidatedBlock, as hash: Hash32) {
        executed[hash] = block
    }

    /// Keeps a verified proposal in case it has to be shown to rangers.
    mutating func add(_ proposal: Proposal, as hash: Hash32) {
        if proposals.count < Self.proposalsMax { proposals[hash] = proposal }
    }

    mutating func awaitBlock(of certificate: Verified<CommitCertificate>) {
        precondition(executed[certificate.value.block] == nil, "a decided block that is executed is sealed at once")
        decided = certificate
    }

    mutating func stopAwaitingBlock() {
        decided = nil
    }

    // MARK: The next height

    /// Keeps a message if it is new and its author has room left (consensus.md 17).
    ///
    /// - Parameter admitsNewcomers: Whether authors outside `council` may be in the next one. They share one quota.
    mutating func hold(_ message: ConsensusMessage, council: Council, admitsNewcomers: Bool) {
        let signed = message.signedVote
        if council.member(signed.validator) == nil {
            let newcomers = waiting.count { council.member($0.signedVote.validator) == nil }
            guard admitsNewcomers, newcomers < Self.newcomersWaitingMax else { return }
        }
        let held = waiting.map(\.signedVote).filter { $0.validator == signed.validator }
        guard held.count < Self.waitingPerValidatorMax, !held.contains(where: { $0.vote == signed.vote }) else {
            return
        }
        waiting.append(message)
    }

    /// Removes and returns the messages of `height` in their order of arrival, and drops those of lower heights.
    mutating func takeWaiting(at height: Height) -> [ConsensusMessage] {
        let ready = waiting.filter { $0.signedVote.vote.height == height }
        waiting.removeAll { $0.signedVote.vote.height <= height }
        return ready
    }

    // MARK: Past rounds

    mutating func record(_ summary: RoundSummary) {
        rounds.append(summary)
        if rounds.count > Self.roundsMax { rounds.removeFirst() }
    }
}
