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
        self.chain.eras = try store.eras(of: chain.genesis.identity)
        guard let note = try store.note() else {
            head = ChainHead(chain.genesis.block(), certificate: nil)
            councils = ProvenCouncils(chain.genesis)
            return
        }
        // Releases up to 0.5.0 kept the changes of the council only here.
        let changes: CouncilHistory
        do {
            var decoder = RLPDecoder(note)
            var list = try decoder.list()
            let (header, blockExtension) = (try Header(from: &list), try BlockExtension(from: &list))
            head = ChainHead(header: header, extension: blockExtension, hash: header.hash, certificate: nil)
            changes = try CouncilHistory(from: &list)
            tally = try AuditTally(from: &list)
            try list.finish()
        } catch {
            throw .corrupted(
                path: store.path, what: "the audit's progress record", expected: "a valid record", found: "\(error)")
        }
        try store.addCouncilChanges(changes)
        councils = try store.councils(since: chain.genesis, self.chain.eras)
    }

    var next: Height { head.height + 1 }
    var eras: Eras { chain.eras }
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
        guard let decision = try newDecision(of: prepared) else {
            return try follow(prepared, beginning: nil, conceding: concedes)
        }
        // A flawed block must leave the era as it is.
        var audit: CouncilAudit = self
        audit.begin(decision)
        let consequences: BlockConsequences? = try audit.follow(prepared, beginning: decision, conceding: concedes)
        self = audit
        return consequences
    }

    private mutating func follow(
        _ prepared: PreparedBlock, beginning decision: Decision?, conceding concedes: Bool
    ) throws(AuditFailure) -> BlockConsequences? {
        let certified: CertifiedBlock = Self.certified(prepared)
        let ancestry = ancestry
        var seals: SealReport?
        do throws(CertificateError) {
            try certified.verifySeals(
                committee: ancestry.committee, chain: chain.eras.identity(at: next), scheme: P256())
            seals = SealReport(certified.certificate, by: ancestry.committee)
        } catch {
            guard concedes else { throw .flawed(BlockFlaw(error)) }
        }
        let consequences = isStopped ? nil : try execute(prepared, certified, after: ancestry, decision)
        tally.count(transactions: certified.block.transactions.count, private: 0, seals)
        head = ChainHead(certified.block, certificate: certified.certificate)
        councils.follow(head)
        return consequences
    }

    /// The record that the next block begins, if the audit lacks it. The block's seals confirm it.
    private func newDecision(of prepared: PreparedBlock) throws(AuditFailure) -> Decision? {
        guard let decision = prepared.decision, decision.recovery.height == head.height,
            chain.eras.isOutdated(by: decision.recovery)
        else { return nil }
        guard isAuthorized(decision) else {
            throw .beyond(
                "from block \(next) on a different council seals the chain, and neither the genesis' recovery key nor a "
                    + "quorum of the previous council has signed the recovery record")
        }
        return decision
    }

    private mutating func begin(_ decision: Decision) {
        chain.eras.begin(decision)
        councils.begin(decision.recovery)
    }

    /// The audit in the era of the next block. A record that is not authorized leaves it as it is.
    private func inEra(of prepared: PreparedBlock) -> CouncilAudit {
        var audit: CouncilAudit = self
        if let decision = try? newDecision(of: prepared) { audit.begin(decision) }
        return audit
    }

    /// Whoever prepares blocks of such a chain has their seals.
    private static func certified(_ prepared: PreparedBlock) -> CertifiedBlock {
        guard let certified = prepared.certified else { preconditionFailure("a block of another network") }
        return certified
    }

    private func execute(
        _ prepared: PreparedBlock, _ certified: CertifiedBlock, after ancestry: Ancestry, _ decision: Decision?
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
                settlement: Settlement(accountTrie: valid.accountTrie, storageTries: valid.storageTries),
                nextCouncil: block.extension.nextCouncil, beginning: decision)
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
        let audit: CouncilAudit = inEra(of: prepared)
        do throws(CertificateError) {
            let identity = audit.eras.identity(at: certified.block.number)
            try certified.verifySeals(committee: audit.ancestry.committee, chain: identity, scheme: P256())
            return certified.certificate.signers
        } catch {
            return nil
        }
    }

    /// A fault proof, as rangers make it, with what it takes to check it anywhere.
    func bundle(_ prepared: PreparedBlock, against flaw: BlockFlaw) throws(StorageError) -> Bytes? {
        inEra(of: prepared).bundle(against: Self.certified(prepared))
    }

    private func bundle(against certified: CertifiedBlock) -> Bytes? {
        let proof = proveInvalid(
            certified.block, by: .sealed(certified.certificate), after: ancestry, reading: store.councilLedger,
            on: chain)
        guard let proof = proof?.inEra(of: eras.recovery(at: next)) else { return nil }
        let authority: RecoveryAuthority = .init(
            for: proof.recovery, in: chain.eras, councils: councils, genesis: chain.genesis, scheme: P256())
        return FaultBundle(proof: proof, genesis: chain.genesis, history: councils.history, authority: authority).rlp
    }

    var note: Bytes {
        var note = RLPEncoder()
        note.list { list in
            list.append(head.header)
            list.append(head.extension)
            list.append(CouncilHistory.empty)
            list.append(tally)
        }
        return note.bytes
    }
}

// Rollbacks. A record is authorized by the same rule as in `verify-fault`.
extension CouncilAudit {
    func isAuthorized(_ decision: Decision) -> Bool {
        decision.isAuthorized(after: council(before: decision), on: chain.genesis, scheme: P256())
    }

    func isSigned(_ decision: Decision) -> Bool {
        decision.isSigned(after: council(before: decision), on: chain.genesis, scheme: P256())
    }

    private func council(before decision: Decision) -> Council { councils.council(at: decision.recovery.height + 1) }

    /// Whether a quorum of the record's council has sealed the block as the first of the record's era.
    func isSealed(_ first: CertifiedBlock, under record: RecoveryRecord) -> Bool {
        let committee: Committee = record.council.committee(
            at: record.height + 1, parent: record.block, sizeMax: chain.rules.committeeSizeMax)
        let identity: ChainIdentity = record.identity(of: chain.genesis.identity)
        return first.block.header.parentHash == record.block
            && (try? first.verifySeals(committee: committee, chain: identity, scheme: P256())) != nil
    }

    /// The last executed block that the record keeps. Nil if the audit has yet to reach the record, and loses no block by it.
    func lastKept(by decision: Decision) throws(StorageError) -> Height? {
        var later: Eras = eras
        later.begin(decision)
        let shared: Height = try eras.lastShared(with: later, head: store.height, hash: store.hash)
        let kept: Height = max(shared, chain.genesis.height)
        let height: Height = decision.recovery.height
        return kept < store.height || height < head.height || height == store.height ? kept : nil
    }

    /// Deletes the blocks above `target`, and returns the audit that continues from there. All blocks must be flushed.
    func rolledBack(to target: Height, by decision: Decision) throws(StorageError) -> CouncilAudit {
        // Blocks that were only followed by their seals are not in the stored tally.
        var audit: CouncilAudit = try CouncilAudit(chain, store)
        for height in stride(from: store.height, to: target, by: -1) {
            let discarded: CertifiedBlock = try store.certifiedBlock(at: height)
            let committee: Committee = audit.councils.council(at: height).committee(
                at: height, parent: discarded.block.header.parentHash, sizeMax: chain.rules.committeeSizeMax)
            audit.tally.uncount(
                transactions: discarded.block.transactions.count, SealReport(discarded.certificate, by: committee))
        }
        let last: Block =
            target > chain.genesis.height ? try store.certifiedBlock(at: target).block : chain.genesis.block()
        audit.head = ChainHead(last, certificate: nil)
        try store.rollBack(to: target, beginning: decision.recovery.height == target ? decision : nil, with: audit.note)
        return try CouncilAudit(chain, store)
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
