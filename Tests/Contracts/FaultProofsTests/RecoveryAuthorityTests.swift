import Chain
import Crypto
import FaultProofs
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

/// Votes add two validators. A recovery at height 24 keeps only those, and one at height 28 adds a newcomer.
struct `The authority of a recovery record` {
    private let changing: ChangingCouncil
    private let newcomer: NodeKey = .init()
    private var eras: Eras
    private var councils: ProvenCouncils

    private var genesis: Genesis { changing.chain.genesis }

    init() throws {
        changing = try ChangingCouncil()
        eras = Eras(changing.chain.genesis.identity)
        councils = try changing.proven(changing.history())
    }

    /// One with as few validators of the genesis as possible.
    private func quorum(of council: Council) throws -> [NodeKey] {
        let addresses: [Address] = council.members.map(\.address)
        let ordered: [Address] =
            addresses.filter { genesis.council.member($0) == nil }
            + addresses.filter { genesis.council.member($0) != nil }
        return try ordered.prefix(council.whole.quorum).map {
            $0 == newcomer.publicKey.address ? newcomer : try changing.key($0)
        }
    }

    @discardableResult
    private mutating func recover(at height: Height, with council: Council, by keys: [NodeKey]) -> RecoveryRecord {
        let record: RecoveryRecord = eras.next(from: height, .zero, council, decidedAt: 1, keepsTransactions: true)
        eras.begin(Decision(record, of: genesis.identity, by: keys))
        councils.begin(record)
        return record
    }

    private mutating func recoverTwice() throws -> RecoveryRecord {
        let reduced: Council = try Council(
            changing.councils[2].members.filter { genesis.council.member($0.address) == nil })
        recover(at: 24, with: reduced, by: try quorum(of: changing.councils[2]))
        let last: Council = try Council(
            reduced.members + [CouncilMember(publicKey: newcomer.publicKey, rewardAddress: .zero)])
        return recover(at: 28, with: last, by: try quorum(of: reduced))
    }

    private func authority(for record: RecoveryRecord) -> RecoveryAuthority {
        RecoveryAuthority(for: record, in: eras, councils: councils, genesis: genesis, scheme: P256())
    }

    private func isVouched(_ culprit: NodeKey, in record: RecoveryRecord, by authority: RecoveryAuthority) throws
        -> Bool
    {
        let votes: [SignedVote] = [UInt8(1), 2].map {
            SignedVote(
                .commit(height: record.height + 1, round: 0, block: keccak256([$0])), by: culprit,
                chain: record.identity(of: genesis.identity))
        }
        let proof: FaultProof = try #require(proveContradiction(votes[0], votes[1])).inEra(of: record)
        let bundle: FaultBundle = try .init(
            checking: FaultBundle(proof: proof, genesis: nil, authority: authority).file)
        #expect(bundle.proof.id == proof.id && bundle.authority == authority)
        return try verify(bundle, genesis: genesis, spec: { $0.spec }, scheme: P256())
            .isVouchedFor(by: genesis, authority: bundle.authority, scheme: P256())
    }

    @Test mutating func `leads by quorums to a validator that the second recovery has added`() throws {
        let record: RecoveryRecord = try recoverTwice()
        let whole: RecoveryAuthority = authority(for: record)
        try #require(whole.links.map(\.history.steps.count) == [2, 0])
        #expect(try isVouched(newcomer, in: record, by: whole))
        var (withoutHistory, withoutSeal): (RecoveryAuthority, RecoveryAuthority) = (whole, whole)
        withoutHistory.links[0].history = .empty
        withoutSeal.links[1].decision = Decision(record, seals: Array(whole.links[1].decision.seals.dropLast()))
        let withoutLast: RecoveryAuthority = .init(links: [whole.links[0]])
        for damaged in [.empty, withoutHistory, withoutSeal, withoutLast] {
            #expect(try !isVouched(newcomer, in: record, by: damaged))
        }
    }

    @Test mutating func `leaves out records that keep the council`() throws {
        var record: RecoveryRecord = try recoverTwice()
        for height in 29..<29 + Height(2 * RecoveryAuthority.linksMax) {
            record = recover(at: height, with: record.council, by: [])
        }
        #expect(authority(for: record).links.map(\.decision.recovery.height) == [24, 28, record.height])
        #expect(try isVouched(newcomer, in: record, by: authority(for: record)))
    }

    @Test func `needs one link if the genesis names its signer`() throws {
        let key: NodeKey = .init()
        let named: Genesis = try SampleChain { $0.features.append(.recoveryKey(key.publicKey)) }.genesis
        let record: RecoveryRecord = Eras(named.identity).next(
            from: 3, .zero, changing.councils[2], decidedAt: 1, keepsTransactions: true)
        for (signer, isAuthorized) in [(key, true), (NodeKey(), false)] {
            let link: RecoveryAuthority.Link = .init(
                history: .empty, decision: Decision(record, of: named.identity, by: [signer]))
            #expect(RecoveryAuthority(links: [link]).authorizes(record, on: named, scheme: P256()) == isAuthorized)
        }
    }

    @Test mutating func `vouches for none of a thousand invented councils`() throws {
        let latest: RecoveryRecord = try recoverTwice()
        let real: RecoveryAuthority = authority(for: latest)
        try #require(real.links.count == 2)
        let minority: [NodeKey] = try quorum(of: latest.council).dropLast()
        for number in 0..<UInt64(1_000) {
            let stranger: NodeKey = try .init(keccak256(number.rlp))
            let council: Council = try .init([CouncilMember(publicKey: stranger.publicKey, rewardAddress: .zero)])
            let record: RecoveryRecord = eras.next(
                from: 29 + number, .zero, council, decidedAt: number, keepsTransactions: true)
            func link(by keys: [NodeKey]) -> RecoveryAuthority.Link {
                .init(history: .empty, decision: Decision(record, of: genesis.identity, by: keys))
            }
            let borrowed: Decision = .init(record, seals: real.links[1].decision.seals)
            let links: [RecoveryAuthority.Link] =
                switch number % 5 {
                case 0: [link(by: [stranger])]
                // The second link keeps the council of the first.
                case 1: [link(by: [stranger]), link(by: [stranger])]
                case 2: real.links
                case 3: real.links + [.init(history: .empty, decision: borrowed)]
                default: real.links + [link(by: minority + minority + [stranger])]
                }
            #expect(try !isVouched(stranger, in: record, by: RecoveryAuthority(links: links)), "invention \(number)")
        }
    }
}
