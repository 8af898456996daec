public import Crypto
import Primitives

// Certificates whose seals hold. A block is appended with one, and there is no other way to have one.

extension Verified where Statement == CommitCertificate {
    /// Checks that a quorum of `committee` committed.
    public init(
        checking certificate: CommitCertificate, committee: Committee, chain: ChainIdentity,
        scheme: some SignatureScheme
    ) throws(CertificateError) {
        try certificate.verify(committee: committee, chain: chain, scheme: scheme)
        self.init(unchecked: certificate)
    }

    /// The votes that its seals are.
    public var commits: [Verified<SignedVote>] { value.votes.map(Verified<SignedVote>.init(unchecked:)) }

    /// The certificate that `commits` make up, each of them verified before; nil where they are no quorum of
    /// `committee` for one block in one round.
    public init?(commits: [Verified<SignedVote>], committee: Committee) {
        guard commits.count >= committee.quorum, let vote = commits.first?.value.vote, vote.kind == .commit else {
            return nil
        }
        let certificate = CommitCertificate(
            height: vote.height, round: vote.round, block: vote.block,
            commits: commits.map(\.value).filter { committee.contains($0.validator) })
        guard certificate.seals.count >= committee.quorum else { return nil }
        self.init(unchecked: certificate)
    }
}

extension Verified where Statement == CertifiedBlock {
    /// Checks that a quorum of `committee` committed to this block; says nothing of whether the block is valid.
    public init(
        checking block: CertifiedBlock, committee: Committee, chain: ChainIdentity, scheme: some SignatureScheme
    ) throws(CertificateError) {
        try block.verifySeals(committee: committee, chain: chain, scheme: scheme)
        self.init(unchecked: block)
    }

    /// Puts a block beside its seals.
    public init(_ block: Block, sealedBy certificate: Verified<CommitCertificate>) throws(CertificateError) {
        try certificate.value.check(isFor: block.hash, at: block.number)
        self.init(unchecked: CertifiedBlock(block: block, certificate: certificate.value))
    }

    public var certificate: Verified<CommitCertificate> {
        Verified<CommitCertificate>(unchecked: value.certificate)
    }
}
