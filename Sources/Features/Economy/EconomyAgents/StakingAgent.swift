import Calls
public import Chain
public import ChainAccess
public import Crypto
public import EVM
import EconomyContracts
public import FaultProofs
public import Primitives
public import Validation

/// What a staking agent needs to know of blocks that are sealed already.
public protocol BlockArchive {
    /// nil where it cannot be read.
    func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)?
    /// What the transactions of a block have read and wrote: by executing it again.
    func accessList(ofBlockAt height: Height) -> BlockAccessList?
    func council(sealing height: Height) -> Council?
}

/// Sends the transactions by which a node takes part in its chain's economy.
///
/// For a ranger it registers, claims the rewards for faults, and answers each epoch's challenge. For a validator it
/// answers roll calls and runs drills. It tries each call on the head's state first, so that it pays for no failing
/// transaction. Only one is pending at a time, and a late one is replaced by whichever call is due then.
public struct StakingAgent: Sendable {
    public let key: AccountKey
    /// The key of the node, if that is to have a seat in the council; nil for a ranger.
    private let nodeKey: NodeKey?
    /// Signs a digest with the node's key. Simulated networks use a deterministic scheme.
    public var sign: @Sendable (Hash32, NodeKey) -> NodeSignature = { $1.sign($0) }
    public var isRanger: Bool { nodeKey == nil }
    let economy: EconomyRules
    /// Settled ones stay, because a rollback can discard a claim and keep its fault.
    var finds: [ClaimableFind] = []
    /// The latest drill blocks that this validator has sent. Revealed ones stay, because a rollback can discard a reveal.
    private(set) var drillBlocks: [(header: Header, secret: DrillSecret)] = []
    /// The drill that this member holds.
    public internal(set) var drill: DrillPlan?
    /// The head at which it saw its latest drill revealed.
    var drillRevealedAt: Height?
    /// What is on its way into a block.
    private var pending: (nonce: UInt64, since: Height)?
    /// The last offer that was too low to replace the pool's transaction with the same nonce.
    private var outbid: (nonce: UInt64, fees: FeeOffer)?

    private var shortage: InclusionObstacle?
    /// How many transactions in a row have had to be replaced.
    private var lateCount: Int = 0

    /// Proofs that are kept.
    public static let findsMax = 64
    static let drillBlocksMax = 16
    /// Blocks after which a transaction that is in none is replaced by one that pays more.
    static let patience: Height = 8

    /// Blocks in which a claim may fail until it is given up. A drill delays claims, and so does waiting for the finder.
    var attemptsMax: UInt64 { 100 + Drill.safety(economy) }

    /// - Parameters:
    ///   - key: Of an account that nobody else uses: its transactions would be in each other's way.
    ///   - nodeKey: Of a member of the council; nil for a ranger.
    public init(_ key: AccountKey, of nodeKey: NodeKey? = nil, in economy: EconomyRules) {
        (self.key, self.nodeKey, self.economy) = (key, nodeKey, economy)
    }

    public var address: Address { key.address }

    /// Why it cannot send its transactions.
    public var problem: InclusionObstacle? {
        guard shortage == nil, lateCount >= 2 else { return shortage }
        return InclusionObstacle(.other, "no block has included the last \(lateCount) transactions of \(address)")
    }

    /// Takes up a fault that the node knows of. A ranger claims it. A validator looks for its own drill block in the
    /// proof, which is how it finds that block again after a restart.
    ///
    /// - Parameters:
    ///   - council: The one that sealed, or was to seal, the height that the proof is about.
    ///   - isOwn: Whether it has found the fault by itself. Who has, goes first: the others claim what nobody has claimed
    ///     after a while, for the finder may be gone.
    public mutating func note(
        _ proof: FaultProof, showing fault: ProvenFault, judgedBy council: Council, isOwn: Bool
    ) {
        if let nodeKey {
            guard case .execution(let evidence) = proof.evidence else { return }
            let header = evidence.block.header
            return keep(header, ifMadeWith: DrillSecret(of: nodeKey, at: header.number, in: proof.recovery))
        }
        let isFirst = isOwn || fault.isSealed
        let find = ClaimableFind(
            proof, showing: fault, judgedBy: council, isOwn: isOwn, patience: isFirst ? 0 : 4 * economy.claimDelay)
        // A hundred proofs of one offence are paid once.
        let alike = finds.filter { $0.isLike(find) }
        // Of two invalid proposals at one height, one may be a drill.
        let alikeMax = fault.kind == .execution && !fault.isSealed ? 2 : 1
        guard alike.count < alikeMax, !alike.contains(where: { $0.fault.block == fault.block }) else { return }
        if finds.count >= Self.findsMax {
            let settled = finds.firstIndex { $0.isOver || $0.attempts > attemptsMax }
            finds.remove(at: settled ?? Self.indexToDrop(among: finds.map(\.fault)))
        }
        finds.append(find)
    }

    /// Which fault makes room for a new one. One validator can cause any number of unsealed faults, and these must not
    /// displace the proof against a quorum.
    public static func indexToDrop(among faults: [ProvenFault]) -> Int { faults.firstIndex { !$0.isSealed } ?? 0 }

    /// Has this member hold a drill soon, unless it is at one.
    public mutating func planDrill() {
        if !isRanger, drill == nil { drill = DrillPlan() }
    }

    /// The block of the drill was sent to rangers.
    public mutating func noteDrill(_ header: Header) {
        if let secret = drill?.secret { keep(header, ifMadeWith: secret) }
    }

    /// The blocks until the drill can be revealed, and then until the rangers have claimed it. Zero without a drill.
    public func blocksForDrill(after head: Height) -> UInt64 {
        guard let drill else {
            guard let revealed = drillRevealedAt, revealed <= head else { return 0 }
            return max(head, revealed + 2 * economy.claimDelay + 1) - head
        }
        return max(head + 1, (drill.secret?.height ?? head) + economy.claimDelay / 2) - head
    }

    private mutating func keep(_ header: Header, ifMadeWith secret: DrillSecret) {
        guard header.stateRoot == secret.stateRoot, !drillBlocks.contains(where: { $0.secret == secret }) else {
            return
        }
        if drill?.secret == secret { drill?.isCirculated = true }
        if drillBlocks.count >= Self.drillBlocksMax { drillBlocks.removeFirst() }
        drillBlocks.append((header, secret))
    }

    /// A longer proof costs more gas than one transaction may have, by its bytes alone (EIP-7623).
    static let claimBytesMax = 120_000

    /// The chain has gone back: what was sent is gone with its blocks.
    public mutating func rollBack() {
        (pending, outbid, drill) = (nil, nil, nil)
        for index in finds.indices { finds[index].beginAgain() }
    }

    /// Records that the pool has kept another transaction with this nonce, so that the next attempt pays more.
    ///
    /// The kept one may be below the base fee, and may come from before a restart, so its fees are not known here.
    public mutating func noteUnderpricedReplacement(_ transaction: Transaction) {
        outbid = (transaction.nonce, FeeOffer(tip: transaction.maxPriorityFeePerGas, cap: transaction.maxFeePerGas))
    }

    /// What to send now that `head` is the last block; nil: nothing.
    ///
    /// - Parameter ledger: The state after it.
    public mutating func act<Ledger: LedgerReader>(
        after head: ChainHead, reading ledger: Ledger, _ archive: some BlockArchive, on chain: ChainSpec
    ) throws(Ledger.Failure) -> Transaction? {
        let found: Account? = try ledger.account(address)
        shortage = TransactionSender.shortage(
            of: address, balance: found?.balance ?? 0, baseFee: head.header.baseFeePerGas)
        guard let account = found else { return nil }
        var isLate = false
        if let pending, account.nonce <= pending.nonce {
            guard head.height >= pending.since + Self.patience else { return nil }
            isLate = true
        }
        (pending, lateCount) = (nil, isLate ? lateCount + 1 : 0)
        let sandbox = Sandbox(chain, after: head, reading: ledger)
        guard let (order, gasUsed) = try nextOrder(after: head.height, in: sandbox, archive) else { return nil }
        pending = (account.nonce, head.height)
        var fees = FeeOffer(price: sandbox.baseFee, tip: isLate ? 2 * FeePolicy.tip : FeePolicy.tip)
        if let outbid, outbid.nonce == account.nonce { fees = fees.replacing(outbid.fees) }
        return order.transaction(
            by: key, nonce: account.nonce, under: chain.rules, fees: fees,
            gasUsed: gasUsed, gasMax: sandbox.transactionGasMax)
    }

    private mutating func nextOrder<Ledger: LedgerReader>(
        after head: Height, in sandbox: Sandbox<Ledger>, _ archive: some BlockArchive
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        if let nodeKey {
            try followDrill(after: head, in: sandbox)
            if let order = try revealDrill(of: nodeKey, after: head, in: sandbox) { return order }
            if let order = try announceDrill(by: nodeKey, after: head, in: sandbox, archive) { return order }
            // Nothing may be in the way of the transaction that opens it.
            guard drill?.secret == nil else { return nil }
            return try rollCall(by: nodeKey.publicKey.address, after: head, in: sandbox, archive)
        }
        if let order = try registration(in: sandbox) { return order }
        if let order = try claim(after: head, in: sandbox) { return order }
        return try watch(in: sandbox, archive)
    }

    /// An order with the gas that it takes, if it would succeed now.
    func ifPossible<Ledger: LedgerReader>(
        _ order: AgentCall, in sandbox: Sandbox<Ledger>
    ) throws(Ledger.Failure) -> (AgentCall, Gas)? {
        try sandbox.call(order.contract, order.data, from: address, value: order.value).map { (order, $0.gasUsed) }
    }
}
