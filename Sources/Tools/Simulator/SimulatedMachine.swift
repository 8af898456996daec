public import Chain
import Consensus
public import Crypto
package import EconomyAgents
package import FaultProofs
public import Incidents
public import Misconduct
public import Node
public import Primitives
import Ranger
public import Validation

/// One computer of the simulated network: its disk outlives the node that runs on it.
public struct SimulatedMachine: Sendable {
    /// What the chain store held at some moment.
    package struct Store: Sendable {
        package var ledger: MemoryLedger
        var tail: ChainHead
        package var blockCount = 0
        var replay: SimulatedReplayQueue = .init()
    }

    package struct Disk: Sendable {
        var store: Store
        /// The decisions by which its chain has gone on.
        package var eras: Eras
        package var blocks: [CertifiedBlock] = []
        /// Blocks above the validated head that a ranger follows.
        var followed: [CertifiedBlock] = []
        /// What would be left of the store after a power cut, by the time from which on it is safe; oldest first.
        var safe: [(from: Duration, store: Store)] = []
        var votes: [VoteRecord] = []
        /// Whether there is no vote log, or an empty one that stands for it.
        var lacksVotes = false
        /// Whether the disk is a copy, whose vote log may lack later votes.
        var hasUnverifiedVotes: Bool = false
        var tornVoteBytes: Int = 0
        /// The last height that may hold lost votes, once that is known.
        var silentThrough: Height?
        package var faults: [(id: Hash32, fault: ProvenFault)] = []
        var proofs: [(proof: FaultProof, fault: ProvenFault)] = []
        var droppedFaults: Int = 0
        var heightRecords: [HeightRecord.Key: HeightRecord] = [:]
        /// The forensic archive.
        package var archive: [SignedVote] = []
        /// What clients handed in here, in their envelopes.
        var journal: [Bytes] = []
        var sidecars: SimulatedSidecarStore = .init()
        var history: SimulatedHistory = .init()
        /// The overrides that have been pending in this era.
        var overrides: [Override] = []
        var drops: [TransactionDrop] = []
        var requests: [Hash32]?
        /// The durable injections of this era that an operator has ordered.
        package var injections: [Injection] = []
        /// Heights whose blocks have changed on the medium.
        var damagedBlocks: [Height] = []
        /// The archive is swept when it has grown to so many votes.
        var archiveSweepAt = 4_096

        package init(_ origin: SimulatedNetwork.Origin) {
            store = Store(ledger: origin.ledger, tail: ChainHead(origin.block, certificate: nil))
            eras = Eras(origin.spec.genesis.identity)
            safe = [(.zero, store)]
        }
    }

    /// Copied on write. Unoptimized code copies a whole machine to read one field of `machines[i]`, and these fields
    /// have hundreds of references. It is safe to send, because `unshareParts` precedes every write.
    private final class LargeParts: @unchecked Sendable {
        let settings: NodeSettings
        var disk: Disk
        var byzantine: ByzantineNode<SimulatedScheme>?
        var stakingAgent: StakingAgent?
        var backup: Disk?

        init(settings: NodeSettings, disk: Disk) { (self.settings, self.disk) = (settings, disk) }

        init(copying other: LargeParts) {
            (settings, disk) = (other.settings, other.disk)
            (byzantine, stakingAgent) = (other.byzantine, other.stakingAgent)
            backup = other.backup
        }
    }

    private var parts: LargeParts
    public let index: Int
    public let publicKey: NodePublicKey
    package var settings: NodeSettings { parts.settings }
    package var disk: Disk {
        _read { yield parts.disk }
        _modify {
            unshareParts()
            yield &parts.disk
        }
    }
    /// An earlier copy of the disk.
    var backup: Disk? {
        get { parts.backup }
        set {
            unshareParts()
            parts.backup = newValue
        }
    }
    /// nil while it is off.
    package var byzantine: ByzantineNode<SimulatedScheme>? {
        _read { yield parts.byzantine }
        _modify {
            unshareParts()
            yield &parts.byzantine
        }
    }
    /// How often it was started: what was meant for an earlier life does not arrive.
    package var life = 0
    var timers: [NodeTimer: Int] = [:]
    var timerGeneration = 0
    /// Records on their way to the vote log, oldest first.
    var unsynced: [VoteRecord] = []
    /// After so many more actions it stops, and for how long.
    package var crash: (actions: Int, lasting: Duration)?
    /// When the thread for execution and the one for the vote log have done all they were asked for.
    var ledgerFree = Duration.zero
    var voteLogFree = Duration.zero
    /// Takes care of a ranger's account, where there is an economy.
    package var stakingAgent: StakingAgent? {
        _read { yield parts.stakingAgent }
        _modify {
            unshareParts()
            yield &parts.stakingAgent
        }
    }
    /// Pays the fees of the transactions that its injected faults need.
    var sponsor = SimulatedNetwork.wallet(0)
    /// Milliseconds by which its clock was set wrong.
    var clockError: Int64 = 0

    package init(index: Int, publicKey: NodePublicKey, settings: NodeSettings, disk: Disk) {
        self.index = index
        self.publicKey = publicKey
        parts = LargeParts(settings: settings, disk: disk)
    }

    private mutating func unshareParts() {
        if !isKnownUniquelyReferenced(&parts) { parts = LargeParts(copying: parts) }
    }

    public var name: String { parts.settings.name }
    /// The state after the last block on its disk.
    public var ledger: MemoryLedger { disk.store.ledger }
    public var address: Address { publicKey.address }
    /// The sealed blocks on its disk, from height 1 on.
    public var chain: [CertifiedBlock] { disk.blocks }

    package var isOn: Bool { byzantine != nil }
    /// The node that runs on it; nil while it is off.
    public var node: Node<SimulatedScheme>? { byzantine?.node }
    /// What became of the orders to misbehave that it was given since it was started.
    public var injections: [(injection: Injection, record: InjectionRecord)] { byzantine?.injections ?? [] }

    mutating func boot(among witnesses: Witnesses = .init()) {
        life += 1
        timers = [:]
        var memory = NodeMemory(
            tail: disk.store.tail, votes: disk.votes, lacksVotes: disk.lacksVotes,
            silentThrough: disk.silentThrough, faults: disk.faults, frozen: disk.frozen)
        memory.councils = disk.councils(since: settings.chain.genesis)
        memory.hasUnverifiedVotes = disk.hasUnverifiedVotes
        memory.witnesses = witnesses
        memory.followed = disk.followed.last
        memory.archive = disk.archive
        memory.proofs = disk.proofs
        memory.heightRecords = disk.heightRecords.values.sorted { $0.key < $1.key }
        memory.seals = disk.seals
        memory.sidecars = disk.sidecars.inventory
        (memory.tornVoteBytes, disk.tornVoteBytes) = (disk.tornVoteBytes, 0)
        run(Node(settings: settings.rolledBack(by: disk.eras), scheme: SimulatedScheme(), memory: memory))
    }

    /// Lets `node` run, which was not told to lie yet.
    package mutating func run(_ node: Node<SimulatedScheme>) {
        let (key, eras) = (publicKey, disk.eras)
        byzantine = ByzantineNode(node, sponsor: sponsor) { Self.signed($0, by: key, eras) }
    }

    package func signed(_ vote: Vote) -> SignedVote { Self.signed(vote, by: publicKey, disk.eras) }

    func signed(_ statement: BlobStatement) -> BlobAttestation {
        let digest: Hash32 = statement.digest(chain: disk.eras.identity(at: statement.height))
        return BlobAttestation(statement, validator: address, signature: SimulatedScheme().sign(digest, by: publicKey))
    }

    private static func signed(_ vote: Vote, by key: NodePublicKey, _ eras: Eras) -> SignedVote {
        let signature = SimulatedScheme().sign(vote.digest(chain: eras.identity(at: vote.height)), by: key)
        return SignedVote(vote: vote, validator: key.address, signature: signature)
    }

    mutating func powerOff() {
        life += 1
        byzantine = nil
        crash = nil
    }
}

extension SimulatedMachine.Disk {
    /// What the host reads after a restart: a proof about the sealed block right above the head freezes it.
    package var frozen: (height: Height, fault: Hash32)? {
        let next = store.tail.height + 1
        return faults.first { $0.fault.height == next && eras.halts(at: $0.fault) }.map {
            (next, $0.id)
        }
    }

    /// As sealed blocks name them.
    func councils(since genesis: Genesis) -> ProvenCouncils {
        var councils = ProvenCouncils(genesis)
        var decisions = eras.decisions.map(\.recovery)[...]
        for block in blocks + followed {
            while let next = decisions.first, next.height < block.block.number {
                councils.begin(decisions.removeFirst())
            }
            councils.follow(ChainHead(block.block, certificate: block.certificate))
        }
        for decision in decisions { councils.begin(decision) }
        return councils
    }

    /// The latest sealed headers, those that are only followed last.
    var seals: [SealedHeader] {
        (blocks + followed).suffix(RecentSeals.heightsMax).map {
            SealedHeader($0.block.header, hash: $0.block.hash, certificate: $0.certificate)
        }
    }

    func certifiedHeader(at height: Height) -> CertifiedHeader? {
        blocks.block(covering: height).map { CertifiedHeader(header: $0.block.header, certificate: $0.certificate) }
    }

    /// As many heights of the archive as the store keeps.
    static let archiveHeights: Height = 80

    package mutating func archive(_ votes: [SignedVote]) {
        archive += votes
        guard archive.count > archiveSweepAt else { return }
        defer { archiveSweepAt = 2 * archive.count }
        let newest = archive.map(\.vote.height).max() ?? 0
        archive.removeAll { newest - $0.vote.height >= Self.archiveHeights }
    }

    /// How many heights of votes are kept below the head, as the host keeps them.
    static let voteHeightsKept: Height = 64
    static let votesBeforeSweeping = 1_024

    package mutating func append(_ block: CertifiedBlock, leading to: MemoryLedger, safeFrom: Duration) {
        store.ledger = to
        store.tail = ChainHead(block.block, certificate: block.certificate)
        blocks.append(block)
        store.blockCount = blocks.count
        store.replay.settle(by: block.block, wasKept: block.block.number <= eras.latest?.height ?? 0)
        history.advance(toEndOf: blocks)
        safe.append((safeFrom, store))
        // As votes are kept by the file, they go by many at once.
        if store.tail.height > Self.voteHeightsKept, votes.count > Self.votesBeforeSweeping {
            let lowest = store.tail.height - Self.voteHeightsKept
            votes.removeAll { $0.height < lowest }
        }
    }

    /// Up to `count` sealed blocks from `height` on, in order and without a gap, as the store reads them.
    package func run(from height: Height, count: UInt64) -> [CertifiedBlock] {
        guard height >= 1 else { return [] }
        let countMax: Int = Int(min(count, UInt64(Message.blocksMax)))
        var run: [CertifiedBlock] = Array(blocks[blocks.count(through: height - 1)...].prefix(countMax))
        var next: Height = max(height, blocks.lastHeight + 1)
        while run.count < countMax, let block = followed.first(where: { $0.block.number == next }) {
            run.append(block)
            next = block.block.lastHeight + 1
        }
        return run
    }

    /// Forgets what is needed no more: of all that is safe by `now`, the newest is what a power cut leaves.
    mutating func settle(at now: Duration) {
        while safe.count > 1, safe[1].from <= now { safe.removeFirst() }
    }

    /// Takes the blocks along that were not safe yet.
    mutating func losePower(at now: Duration) {
        settle(at: now)
        guard let left = safe.first else { return }
        store = left.store
        safe = [left]
        blocks.removeSubrange(left.store.blockCount...)
        followed = []
    }
}
