import Chain
import Crypto
import Primitives
import Ranger
import Testing

/// Silence is counted, never accused.
@Suite struct ScoreTests {
    let council: Council

    init() throws {
        council = try Council(
            (0..<4).map {
                CouncilMember(publicKey: try NodeKey(keccak256([UInt8($0)])).publicKey, rewardAddress: .zero)
            })
    }

    private func committee(_ height: Height, _ parent: Hash32) -> Committee {
        council.committee(at: height, parent: parent, sizeMax: 22)
    }

    /// Sealed by the members at `signers`.
    private func sealed(_ height: Height, round: UInt64, by signers: [Int]) -> SealedHeader {
        var header = Header()
        header.number = height
        let seals = signers.map { Seal(validator: council.members[$0].address, signature: MessageTests.signature) }
        return SealedHeader(
            header, hash: header.hash,
            certificate: CommitCertificate(height: height, round: round, block: header.hash, seals: seals))
    }

    @Test func `missing seals and missed proposals are counted from certificates alone`() {
        let seals = RecentSeals([
            sealed(1, round: 0, by: [0, 1, 2]), sealed(2, round: 2, by: [0, 1, 2]), sealed(3, round: 0, by: [1, 2, 3]),
        ])
        let scores = RangerState(seals: seals).scores(
            of: council.members.map(\.address), at: .zero, committee: committee)
        #expect(scores.map(\.sealsMissed) == [1, 0, 0, 2])
        #expect(scores.map(\.lastSealMissed) == [3, nil, nil, 2])
        #expect(scores.allSatisfy { $0.heights == 3 && $0.heightsHeard == 0 && $0.unheard == 0 })
        let late = (0..<2 as Range<UInt64>).map { committee(2, .zero).proposer(height: 2, round: $0).address }
        for score in scores {
            let missed = late.contains(score.validator)
            #expect(score.proposalsMissed == (missed ? 1 : 0) && score.lastProposalMissed == (missed ? 2 : nil))
        }
    }

    /// The last validator's score after 21 blocks. It proposes at heights 3, 7, 11, 15 and 19.
    private func score(
        votesAt votes: (Height) -> Bool, proposes: Bool, announces: Bool = true, isWitnessed: Bool = true
    ) -> ValidatorScore {
        var (state, members) = (RangerState(), council.members.map(\.address))
        for height in Height(1)...21 {
            let round: UInt64 = height % 4 == 3 && !proposes ? 1 : 0
            for member in members.prefix(votes(height) ? 4 : 3) where isWitnessed {
                state.participation.add(
                    SignedVote(
                        vote: .prepare(height: height, round: round, block: .zero), validator: member,
                        signature: MessageTests.signature), at: .zero)
            }
            if announces { state.participation.addAnnouncement(of: height, by: members[3]) }
            state.sealed(sealed(height, round: round, by: [0, 1, 2]), at: .zero)
        }
        return state.scores(of: members, at: .seconds(1), committee: committee)[3]
    }

    @Test func `a validator that is slower than the quorum is not silent`() {
        let slow = score(votesAt: { $0 % 4 == 3 }, proposes: true)
        #expect(slow.heightsHeard == 20 && slow.unheard == 0 && slow.observed == [])
        #expect(score(votesAt: { $0 != 6 }, proposes: true, announces: false).lastUnheard == 6)
    }

    @Test func `announcements do not hide a lasting silence, and a vote ends it`() {
        let silent = score(votesAt: { _ in false }, proposes: false)
        #expect(silent.unheard == 20 && silent.observed.map(\.kind) == [.silence])
        #expect(score(votesAt: { $0 == 21 }, proposes: false).observed == [])
        #expect(score(votesAt: { _ in true }, proposes: false).observed.map(\.kind) == [.failedTurns])
    }

    @Test func `blocks that were only fetched count against nobody`() {
        let unseen = score(votesAt: { _ in false }, proposes: false, isWitnessed: false)
        #expect(unseen.heightsHeard == 0 && unseen.unheard == 0 && unseen.observed == [])
    }

    @Test func `a round that a certificate makes up costs no time`() {
        let seals = RecentSeals([sealed(1, round: .max, by: [0])])
        let scores = RangerState(seals: seals).scores(
            of: council.members.map(\.address), at: .zero, committee: committee)
        #expect(scores.map(\.proposalsMissed) == [1, 1, 1, 1])
    }

    @Test func `the window has an end, and spans a run of derived blocks`() {
        var seals = RecentSeals((1...Height(RecentSeals.heightsMax) + 10).map { sealed($0, round: 0, by: [0]) })
        #expect(seals.headers.count == RecentSeals.heightsMax && seals[10] == nil && seals[11] != nil)
        seals.add(sealed(900, round: 0, by: [0]))
        #expect(seals[900] != nil && seals[12] != nil && seals[899] == nil && seals[.max] == nil)
    }
}
