import Primitives

/// The validators, and what they have voted since the last epoch.
struct ValidatorTally: Hashable, Sendable {
    /// More than any network has; each takes a place in every header.
    static let validatorsMax = 10_000

    /// Ascending.
    private(set) var validators: [Address]
    /// By subject: who wants it in or out.
    private var votes: [Address: [Address: Bool]] = [:]
    /// In an epoch block Besu discards only the votes to join, and ignores the block's own vote. geth and GoQuorum
    /// discard all votes and then count the block's own.
    private let countsLikeBesu: Bool

    init(_ validators: [Address], countsLikeBesu: Bool) {
        self.validators = validators.sorted()
        self.countsLikeBesu = countsLikeBesu
    }

    /// Applies the next block.
    mutating func take(_ vote: ValidatorVote?, by proposer: Address, isEpoch: Bool) {
        if isEpoch { endEpoch() }
        if let vote, !(isEpoch && countsLikeBesu) { count(vote, by: proposer) }
    }

    /// Counts a vote. More than half of the validators change the list at once.
    private mutating func count(_ vote: ValidatorVote, by proposer: Address) {
        votes[vote.subject, default: [:]][proposer] = vote.isForJoining
        let agreeing = votes[vote.subject]?.values.count { $0 == vote.isForJoining } ?? 0
        guard agreeing > validators.count / 2 else { return }
        votes[vote.subject] = nil
        validators.removeAll { $0 == vote.subject }
        if vote.isForJoining {
            validators = (validators + [vote.subject]).sorted()
        } else {
            for subject in votes.keys { votes[subject]?[vote.subject] = nil }
        }
    }

    private mutating func endEpoch() {
        guard countsLikeBesu else { return votes = [:] }
        for subject in votes.keys { votes[subject] = votes[subject]?.filter { !$0.value } }
    }

    /// Continues with a list that votes did not make. GoQuorum keeps the pending votes.
    mutating func replace(with validators: [Address]) {
        self.validators = validators.sorted()
        if countsLikeBesu { votes = [:] }
    }
}

extension ValidatorTally: RLPEncodable, RLPDecodable {
    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(countsLikeBesu ? 1 : 0 as UInt64)
            list.append(list: validators)
            list.list { list in
                for (subject, voters) in votes.sorted(by: { $0.key < $1.key }) {
                    for (voter, isForJoining) in voters.sorted(by: { $0.key < $1.key }) {
                        list.append(subject)
                        list.append(voter)
                        list.append(isForJoining ? 1 : 0 as UInt64)
                    }
                }
            }
        }
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        countsLikeBesu = try list.uint64() == 1
        validators = try list.array(of: Address.self, max: Self.validatorsMax)
        var votes = try list.list()
        while !votes.isAtEnd {
            let (subject, voter) = (try votes.address(), try votes.address())
            self.votes[subject, default: [:]][voter] = try votes.uint64() == 1
        }
        try list.finish()
    }
}
