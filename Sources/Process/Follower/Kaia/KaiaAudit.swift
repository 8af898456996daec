import Chain
import EVM
import EthereumChain
import Primitives
import Seals
import Storage
import Validation

/// Audits a Klaytn or Kaia chain without executing it. Only the headers are stored, each with its council.
final class KaiaAudit: ChainAudit {
    typealias Record = (header: KaiaHeader, members: Set<Address>, quorum: Int)

    private let network: KaiaNetwork
    let store: ForeignStore
    private(set) var watch: KaiaWatch
    private(set) var tally: AuditTally = .init()
    /// The first block that passed only with a node's answers, or 0.
    private var firstTrusting: Height = 0
    private(set) var unverified: UnverifiedBlocks?
    var isStopped: Bool = false
    /// The invalid block at which storing has stopped.
    private(set) var rejected: Record?
    /// The blocks of the current batch, each with the watch that judged it, until the other nodes have been asked.
    var uncompared: [(header: KaiaHeader, watch: KaiaWatch)] = []

    init(_ network: KaiaNetwork, _ store: ForeignStore) throws(StorageError) {
        (self.network, self.store, watch) = (network, store, network.start)
        // Until a block has passed, nothing supports the values that an earlier run took from its nodes.
        guard store.height >= watch.next, let note = try store.note() else { return }
        try decoding("the audit's progress record") {
            var decoder: RLPDecoder = .init(note)
            try watch.restore(from: &decoder)
            (tally, firstTrusting) = (try AuditTally(from: &decoder), try decoder.uint64())
            if !decoder.isAtEnd { unverified = try UnverifiedBlocks(from: &decoder) }
            try decoder.finish()
        }
    }

    var note: Bytes { watch.rlp + tally.rlp + firstTrusting.rlp + (unverified?.rlp ?? []) }
    var next: Height { watch.next }
    var firstState: Height? { nil }
    var depth: Height { 0 }
    var doubtAboutEncoding: String? { network.genesis.schedule.unknownRules(at: next)?.description }

    var trusted: [String] {
        var items: [String] = watch.council.contested.sorted().map {
            "whether \($0) is a validator: a vote on it has not passed under every version's rules"
        }
        if watch.parameters.address(.contract) != .zero {
            items.append(
                "the parameters of the GovParam contract: a node is asked only when a block needs other values")
        }
        if network.genesis.schedule.isActive(.permissionless, at: next - 1) {
            items.append(
                "that contracts chose the committees that Permissionless blocks list: each change has only the seals "
                    + "of earlier validators")
        }
        if firstTrusting > 0 {
            items.append(
                "a node's council, committee or parameters, without which block \(firstTrusting) would not pass")
        }
        if unverified != nil {
            items.append("the committee or the base fee of each unverified block, as its own header states it")
        }
        return items
    }

    func assumeCommittee(of header: KaiaHeader) { watch.assumeCommittee(of: header) }

    func trust(_ advised: KaiaWatch) {
        watch = advised
        if firstTrusting == 0 { firstTrusting = next }
    }

    func follow(_ prepared: PreparedBlock, conceding concedes: Bool) throws(AuditFailure) -> BlockConsequences? {
        guard let block = prepared.kaia else { preconditionFailure("a block of another network") }
        let header: KaiaHeader = block.header
        guard header.parentHash == watch.parent.hash else { throw .flawed(.detached) }
        if let unknown = network.genesis.schedule.unknownRules(at: next) { throw .beyond(unknown.description) }
        if !concedes, let flaw = watch.flaws(of: block).first { throw .flawed(flaw) }
        let members: [Address] = watch.members(for: header).sorted()
        do throws(StorageError) {
            if !isStopped { try keep(header, members) }
        } catch {
            throw .unreadable(error)
        }
        let seals: SealReport? = header.proposer.map {
            SealReport(
                proposer: $0, signers: header.committers(among: members).sorted(), round: 0, missed: [],
                validators: members)
        }
        tally.count(transactions: (try? block.content?.get())?.transactionCount ?? 0, private: 0, seals)
        if isStopped, rejected == nil { rejected = (header, Set(members), watch.quorum(for: header)) }
        if let reason = watch.assumption(for: header) {
            unverified = unverified ?? UnverifiedBlocks(at: next, reason)
            unverified?.add(next)
        }
        uncompared.append((header, watch))
        watch.advance(to: header)
        return BlockConsequences(receipts: [], changes: StateChanges())
    }

    private func keep(_ header: KaiaHeader, _ members: [Address]) throws(StorageError) {
        if store.isFlushDue { try flush() }
        let council: Bytes = .list(of: members.map(\.rlp)) + UInt64(watch.quorum(for: header)).rlp
        try store.append(
            ForeignBlock(header, council: council), [], timestamp: header.value(.timestamp).asUInt64 ?? .max,
            gasUsed: header.value(.gasUsed).asUInt64 ?? .max, receipts: [], senders: [], changes: StateChanges(),
            settlement: settle(StateChanges(), on: store.ledger))
    }

    func quorum(of prepared: PreparedBlock) -> [Address]? { prepared.kaia.flatMap { watch.sealers(of: $0.header) } }

    func doubt(about prepared: PreparedBlock, _ flaw: BlockFlaw, following: UInt64?) -> String? { flaw.doubt }

    // MARK: Evidence

    func bundle(_ prepared: PreparedBlock, against flaw: BlockFlaw) throws(StorageError) -> Bytes? {
        guard let header = prepared.kaia?.header else { return nil }
        return try bundle([header], quorum: watch.quorum(for: header))
    }

    /// Nil above the first invalid block, where nothing is stored.
    func record(at height: Height) throws(StorageError) -> Record? {
        if height == rejected?.header.number { return rejected }
        return height > network.start.parent.number && height <= store.height ? try stored(at: height) : nil
    }

    /// The starting block or a stored one.
    func header(at height: Height) throws(StorageError) -> KaiaHeader? {
        height == network.start.parent.number ? network.start.parent : try record(at: height)?.header
    }

    /// The bundle with the whole history, else the one with only the parent; nil if neither proves anything offline.
    func bundle(_ accused: [KaiaHeader], quorum: Int) throws(StorageError) -> Bytes? {
        let (height, start) = (accused[0].number, network.start.parent)
        guard height - 1 <= store.height else { return nil }
        try flush()
        let hasHistory: Bool = start.number == 0 && height <= KaiaBundle.ancestorsMax
        for oldest in hasHistory ? [0, height - 1] : [height - 1] {
            let ancestors: [KaiaHeader] = try (oldest..<height).map { number throws(StorageError) in
                guard number > start.number else { return start }
                return try stored(at: number).header
            }
            let bundle: KaiaBundle = .init(
                chainID: network.genesis.chainID, ancestors: ancestors, accused: accused, quorum: quorum)
            if (try? bundle.verify(of: network.genesis)) != nil { return bundle.rlp }
        }
        return nil
    }

    private func stored(at height: Height) throws(StorageError) -> Record {
        guard let row = try store.block(at: height) else { throw .unknownHeight(height, head: store.height) }
        return try decoding("block \(height)") {
            var rest: RLPDecoder = .init(row.rest)
            return (
                try KaiaHeader(rlp: row.header).replacing(extraData: row.seals ?? []),
                Set(try rest.array(of: Address.self, max: row.rest.count)), Int(clamping: try rest.uint64())
            )
        }
    }

    private func decoding<Value>(_ what: String, _ decode: () throws -> Value) throws(StorageError) -> Value {
        do { return try decode() } catch {
            throw .corrupted(path: store.path, what: what, expected: "a valid record", found: "\(error)")
        }
    }
}

extension ForeignBlock {
    init(_ header: KaiaHeader, council: Bytes) {
        self.init(
            hash: header.hash, header: header.hashedEncoding, transactions: .list(of: []), rest: council,
            seals: header[.extraData])
    }
}
