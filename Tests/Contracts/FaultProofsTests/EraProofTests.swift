import Chain
import Crypto
import FaultProofs
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

/// The chain has gone on from a block of its past: heights are signed for again, in another era.
struct `A proof of an era` {
    private let changing: ChangingCouncil
    private let recovery: RecoveryRecord

    private var chain: SampleChain { changing.chain }
    private var identity: ChainIdentity { recovery.identity(of: chain.genesis.identity) }

    init() throws {
        changing = try ChangingCouncil()
        recovery = RecoveryRecord(
            era: 1, height: 14, block: keccak256([7]), council: changing.councils[2], decidedAt: 5,
            keepsTransactions: true, previous: changing.chain.genesis.hash)
    }

    /// Two commits to different blocks of height 15 by the first member of the era's council, each for one chain.
    private func commits(_ first: ChainIdentity, _ second: ChainIdentity) throws -> [SignedVote] {
        let key = try changing.key(recovery.council.members[0].address)
        return [(UInt8(1), first), (2, second)].map { byte, chain in
            SignedVote(.commit(height: 15, round: 0, block: keccak256([byte])), by: key, chain: chain)
        }
    }

    private func proof(_ votes: [SignedVote]) throws -> FaultProof {
        try #require(proveContradiction(votes[0], votes[1]))
    }

    private func verdict(_ proof: FaultProof, councils: ProvenCouncils? = nil) throws(ProofRejection) -> ProvenFault {
        try verify(proof, on: chain.genesis.spec, councils: councils, scheme: P256())
    }

    @Test func `convicts with the genesis alone, also where the decision has changed the council`() throws {
        let proof = try proof(try commits(identity, identity)).inEra(of: recovery)
        #expect(try FaultProof(checking: proof.rlp) == proof)
        let fault = try verdict(proof)
        #expect(fault.guilty == [recovery.council.members[0].address])
        #expect(fault.era == 1)
        let bundle = FaultBundle(proof: proof, genesis: chain.genesis)
        let found = try verify(
            FaultBundle(checking: bundle.rlp), genesis: chain.genesis, spec: { $0.spec }, scheme: P256())
        #expect(found == fault)
    }

    @Test func `accuses nobody who signed one height in two eras`() throws {
        let proof = try proof(try commits(chain.genesis.identity, identity))
        for recovery in [nil, recovery] {
            #expect(throws: ProofRejection.self) { try verdict(proof.inEra(of: recovery)) }
        }
    }

    @Test func `holds in its own era only`() throws {
        let proof = try proof(try commits(identity, identity))
        #expect(throws: ProofRejection.self) { try verdict(proof) }
        let other = RecoveryRecord(
            era: 2, height: 14, block: recovery.block, council: recovery.council, decidedAt: 5,
            keepsTransactions: true, previous: recovery.previous)
        #expect(throws: ProofRejection.self) { try verdict(proof.inEra(of: other)) }
    }

    @Test func `names the council that was decided on, also to whoever fetches the chain later`() throws {
        var councils = ProvenCouncils(chain.genesis)
        councils.begin(recovery)
        for step in try changing.history().steps where step.sealed.header.number <= recovery.height {
            let header = step.sealed.header
            for height in [header.number - 1, header.number] {
                var head = header
                head.number = height
                let isChange = height == header.number
                councils.follow(
                    ChainHead(
                        header: head, extension: isChange ? step.extension : chain.genesis.block().extension,
                        hash: .zero,
                        certificate: step.sealed.certificate))
            }
        }
        #expect(councils.council(at: 10) == changing.councils[0] && councils.council(at: 14) == changing.councils[1])
        #expect(councils.council(at: 15) == recovery.council)
        #expect(councils.inEra(of: nil).council(at: 15) == changing.councils[1])
    }

    @Test func `stays true when the chain has gone on`() throws {
        var councils = try changing.proven(changing.history())
        let before = councils
        councils.begin(recovery)
        #expect((0...14).allSatisfy { councils.council(at: $0) == before.council(at: $0) })
        #expect(councils.council(at: 15) == recovery.council && councils.council(at: 900) == recovery.council)
        #expect(councils.inEra(of: nil).council(at: 15) == before.council(at: 15))
        #expect(councils.history == .empty && councils.inEra(of: nil).history.steps.count == 1)
        // What changes the council from here on tells nothing of the earlier era.
        let (header, blockExtension) = changing.header(
            17, of: recovery.council, next: changing.councils[0])
        let seals = CommitCertificate(height: 17, round: 0, block: header.hash, commits: [])
        councils.follow(
            ChainHead(header: header, extension: blockExtension, hash: header.hash, certificate: seals))
        #expect(councils.history.steps.map(\.sealed.header.number) == [17])
        #expect(councils.inEra(of: recovery).history == councils.history)
        #expect(councils.inEra(of: nil).history.steps.map(\.sealed.header.number) == [10])
        // A member of the old council, in the old era, at a height that was signed for again.
        let member = try #require(
            before.council(at: 15).members.first { recovery.council.member($0.address) == nil })
        let votes = try [UInt8(1), 2].map { byte in
            SignedVote(
                .commit(height: 15, round: 0, block: keccak256([byte])), by: try changing.key(member.address),
                chain: chain.genesis.identity)
        }
        #expect(try verdict(proof(votes), councils: councils).guilty == [member.address])
    }

    @Test func `names a decision that only its signers, or a quorum, can take`() throws {
        let (council, stranger) = (chain.genesis.council, NodeKey())
        let members = try council.members.map { try changing.key($0.address) }
        func holds(_ keys: [NodeKey], trusting trusted: [NodePublicKey] = []) -> Bool {
            Decision(recovery, of: chain.genesis.identity, by: keys)
                .isSigned(byOneOf: trusted, orBy: council, of: chain.genesis.identity, scheme: P256())
        }
        #expect(holds([stranger], trusting: [stranger.publicKey]))
        #expect(!holds([stranger]) && !holds([], trusting: [stranger.publicKey]))
        #expect(holds(Array(members.prefix(council.whole.quorum))))
        #expect(!holds(Array(members.prefix(council.whole.quorum - 1)) + [stranger]))
        #expect(!holds([NodeKey](repeating: members[0], count: council.whole.quorum)))
    }
}
