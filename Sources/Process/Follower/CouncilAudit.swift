import Chain
import Crypto
import FaultProofs
import Primitives
import Seals
import Storage
import Validation

/// Goes over a chain of this project's own, by the code that its nodes run.
struct CouncilAudit: ChainAudit {
    private var chain: ChainSpec
    let store: ForeignStore
    /// The last block.
    private var head: ChainHead
    private var councils: ProvenCouncils
    private(set) var tally = AuditTally()
    var isStopped = false

    /// Goes on where `store` stands.
    init(_ chain: ChainSpec, _ store: ForeignStore) throws(StorageError) {
        (self.chain, self.store) = (chain, store)
        guard let note = try store.note() else {
            head = ChainHead(chain.genesis.block(), certificate: nil)
            councils = ProvenCouncils(chain.genesis)
            return
        }
        do {
            var decoder = RLPDecoder(note)
            var list = try decoder.list()
            let (header, blockExtension) = (try Header(from: &list), try BlockExtension(from: &list))
            head = ChainHead(header: header, extension: blockExtension, hash: header.hash, certificate: nil)
            councils = try ProvenCouncils(chain.genesis, checking: try CouncilHistory(from: &list), scheme: P256())
            tally = try AuditTally(from: &list)
            try list.finish()
        } catch {
            throw .corrupted(
                path: store.path, what: "the audit's progress record", expected: "a valid record", found: "\(error)")
        }
    }

    var next: Height { head.height + 1 }
    var firstState: Height? { chain.genesis.height }
    /// A certificate is final.
    var depth: Height { 0 }
    /// There is one implementation of these rules, and it is this one.
    var doubtAboutEncoding: String? { nil }
    func doubt(about prepared: PreparedBlock, _ flaw: BlockFlaw, following: UInt64?) -> String? { nil }

    /// What the next block is checked against.
    private var ancestry: Ancestry {
        Ancestry(
            after: head.header, head.extension, council: councils.council(at: next),
            under: chain.inForce(after: head.extension).rules)
    }

    mutating func follow(
        _ prepared: PreparedBlock, conceding concedes: Bool
    ) throws(AuditFailure) -> BlockConsequences? {
        let certified = Self.certified(prepared)
        guard certified.block.header.parentHash == head.hash else { throw .flawed(.detached) }
        guard chain.knowsRules(after: head.extension) else {
            throw .beyond(
                "from block \(next) on it uses chain rules that this version does not support: upgrade Firetower")
        }
        if let decision = prepared.decision { try rollBack(by: decision) }
        let ancestry = ancestry
        var seals: SealReport?
        do throws(CertificateError) {
            try certified.verifySeals(
                committee: ancestry.committee, chain: chain.eras.identity(at: next), scheme: P256())
            seals = SealReport(certified.certificate, by: ancestry.committee)
        } catch {
            guard concedes else { throw .flawed(BlockFlaw(error)) }
        }
        let consequences = isStopped ? nil : try execute(prepared, certified, after: ancestry)
        tally.count(transactions: certified.block.transactions.count, private: 0, seals)
        head = ChainHead(certified.block, certificate: certified.certificate)
        councils.follow(head)
        return consequences
    }

    /// The next block came about by `decision`. Whoever seals it has signed for that as well, so that a council which
    /// stays as it was needs no other signature.
    private mutating func rollBack(by decision: Decision) throws(AuditFailure) {
        let recovery = decision.recovery
        guard chain.eras.latest != recovery else { return }
        let council = councils.council(at: recovery.height + 1)
        guard
            recovery.council == council
                || decision.isSigned(byOneOf: [], orBy: council, of: chain.genesis.identity, scheme: P256())
        else {
            throw .beyond(
                "from block \(recovery.height + 1) on a different council seals the chain, and no quorum of the "
                    + "previous council has signed the recovery record")
        }
        chain.eras.begin(decision)
        if recovery.height + 1 == next { councils.begin(recovery) }
    }

    /// Whoever prepares blocks of such a chain has their seals.
    private static func certified(_ prepared: PreparedBlock) -> CertifiedBlock {
        guard let certified = prepared.certified else { preconditionFailure("a block of another network") }
        return certified
    }

    private func execute(
        _ prepared: PreparedBlock, _ certified: CertifiedBlock, after ancestry: Ancestry
    ) throws(AuditFailure) -> BlockConsequences {
        let block = certified.block
        let senders = zip(block.transactions, prepared.senders).compactMap { transaction, sender in
            sender.map { (transaction.hash, $0) }
        }
        let valid: ValidatedBlock
        do throws(ValidationFailure<StorageError>) {
            valid = try validate(
                block, after: ancestry, reading: store.councilLedger, on: chain,
                round: .sealed(certified.certificate.round),
                senders: Dictionary(senders) { first, _ in first })
        } catch {
            switch error {
            case .unreadable(let failure): throw .unreadable(failure)
            // A header that is wrong by itself may ask for any amount of gas.
            case .invalid(let fault):
                throw .flawed(BlockFlaw(fault, fault.rule.needsState ? consequences(of: block) : nil))
            }
        }
        do throws(StorageError) {
            if store.isFlushDue { try flush() }
            try store.append(
                prepared.stored, block.transactions, timestamp: block.header.timestamp, gasUsed: block.header.gasUsed,
                receipts: valid.receipts, senders: valid.senders, changes: valid.changes,
                settlement: Settlement(accountTrie: valid.accountTrie, storageTries: valid.storageTries))
        } catch {
            throw .unreadable(error)
        }
        return BlockConsequences(receipts: valid.receipts, changes: valid.changes, senders: valid.senders)
    }

    /// What a wrong block leads to; nil where it cannot run.
    private func consequences(of block: Block) -> BlockConsequences? {
        let outcome = try? Validation.execute(
            block, reading: store.councilLedger, on: chain.inForce(after: head.extension))
        return outcome.map { BlockConsequences(receipts: $0.receipts, changes: $0.changes) }
    }

    func quorum(of prepared: PreparedBlock) -> [Address]? {
        let certified = Self.certified(prepared)
        do throws(CertificateError) {
            let identity = chain.eras.identity(at: certified.block.number)
            try certified.verifySeals(committee: ancestry.committee, chain: identity, scheme: P256())
            return certified.certificate.signers
        } catch {
            return nil
        }
    }

    /// A fault proof, as rangers make it, with what it takes to check it anywhere.
    func bundle(_ prepared: PreparedBlock, against flaw: BlockFlaw) throws(StorageError) -> Bytes? {
        let certified = Self.certified(prepared)
        let proof = proveInvalid(
            certified.block, by: .sealed(certified.certificate), after: ancestry, reading: store.councilLedger,
            on: chain)
        guard let proof else { return nil }
        let authority: RecoveryAuthority = .init(
            for: proof.recovery, in: chain.eras, councils: councils, genesis: chain.genesis, scheme: P256())
        return FaultBundle(proof: proof, genesis: chain.genesis, history: councils.history, authority: authority).rlp
    }

    var note: Bytes {
        var note = RLPEncoder()
        note.list { list in
            list.append(head.header)
            list.append(head.extension)
            list.append(councils.history)
            list.append(tally)
        }
        return note.bytes
    }
}

extension SealReport {
    /// - Parameter certificate: One that holds.
    fileprivate init(_ certificate: CommitCertificate, by committee: Committee) {
        let (height, round) = (certificate.height, certificate.round)
        self.init(
            proposer: committee.proposer(height: height, round: round).address, signers: certificate.signers,
            round: round,
            missed: (0..<min(round, UInt64(committee.count))).map {
                committee.proposer(height: height, round: $0).address
            }, validators: committee.members.map(\.address))
    }
}
