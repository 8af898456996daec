public import Chain
public import Consensus
public import Crypto
public import FaultProofs
public import Primitives
public import Ranger
public import Validation

/// Which blocks a proposer gives a later second than their parents, even if that is ahead of the clock.
package enum TimestampSpacing: Sendable {
    /// Those of automine and manual mining.
    case onDemand
    /// All, except a block with `Override.Change.equalTimestamp`.
    case always
    case never
}

/// What a node is told before it starts.
public struct NodeSettings: Sendable {
    public let name: String
    public internal(set) var chain: ChainSpec
    public let publicKey: NodePublicKey
    /// Where others reach this node, as host:port.
    public let listen: String
    public let bootstrap: [String]
    /// Time from one block to the next; zero: as fast as it goes.
    public let blockTime: Duration
    /// With a block time of zero: how long to wait for transactions before an empty block is made.
    public let idlePeriod: Duration
    /// Whether the idle period also applies with a block time.
    public var skipsEmptyBlocks: Bool = false
    /// It is only recorded with the times of each height.
    public var region: String?
    /// The mining mode of a development chain until a cheat code sets one.
    public var initialMining = ChainClock.Rhythm.configured
    /// Whether the first block waits until a cheat code sets a mining mode.
    public var holdsFirstBlock: Bool = false
    package var timestampSpacing: TimestampSpacing = .onDemand
    /// Whether the clock keeps the offset of the block to which a revert returns, instead of restarting at its time.
    package var revertKeepsClockOffset: Bool = false
    /// Milliseconds by which the chain's clock is ahead of the wall clock at block 0. Only for a chain with overrides.
    public var initialClockOffset: Int64 = 0
    /// How many of the most recently sealed blobs the node keeps.
    public var blobRetention: Int = 4_096
    public let timeouts: TimeoutPolicy
    /// Milliseconds of the Unix epoch when `now` was zero.
    public let wallClockStart: UInt64
    public let pool: PoolLimits
    /// The change of the chain's rules that this validator agrees to; nil: none.
    public let rulesChange: RulesChange?
    /// Whose signature is enough for this node to go on from a block of the past. A quorum of the council always is.
    public let deciders: [NodePublicKey]
    /// Nil if the node has no `rpcToken`, and so accepts cheat codes from all peers.
    package var tokenKey: TokenKey?

    public static let idlePeriodDefault = Duration.seconds(1)

    public init(
        name: String, chain: ChainSpec, publicKey: NodePublicKey, listen: String, bootstrap: [String],
        blockTime: Duration, idlePeriod: Duration = Self.idlePeriodDefault, timeouts: TimeoutPolicy? = nil,
        wallClockStart: UInt64, pool: PoolLimits = PoolLimits(), rulesChange: RulesChange? = nil,
        deciders: [NodePublicKey] = []
    ) {
        self.name = name
        self.chain = chain
        self.publicKey = publicKey
        self.listen = listen
        self.bootstrap = bootstrap
        self.blockTime = blockTime
        self.idlePeriod = idlePeriod
        self.timeouts = timeouts ?? TimeoutPolicy(blockTime: blockTime)
        self.wallClockStart = wallClockStart
        self.pool = pool
        self.rulesChange = rulesChange
        self.deciders = deciders
    }
}

extension NodeSettings {
    /// The same for a chain that has gone on by these decisions.
    public func rolledBack(by eras: Eras) -> NodeSettings {
        var settings = self
        settings.chain.eras = eras
        return settings
    }
}

/// What a node had when it stopped.
public struct NodeMemory: Sendable {
    public var tail: ChainHead
    /// The councils up to the newest sealed block, followed ones included; nil where there was only that of genesis.
    public var councils: ProvenCouncils?
    /// The vote log, oldest first.
    public var votes: [VoteRecord]
    /// Whether there is no vote log, or an empty one for a lost one: then others are asked first (consensus.md 13).
    public var lacksVotes: Bool
    /// Whether the vote log may be an earlier copy. Others are asked first then, too, and their answers are added to it.
    public var hasUnverifiedVotes: Bool = false
    /// Read only if the vote log is lost or unverified.
    public var witnesses: Witnesses = .init()
    /// The last height that can hold lost votes, where the chain on disk tells.
    public var silentThrough: Height?
    /// The height of the chain when the node's data was deleted. A sole validator has no other validator to ask for it.
    public var resyncTarget: Height = 0
    /// Faults proven before, with the height at which a ranger froze, if it did.
    public var faults: [(id: Hash32, fault: ProvenFault)]
    public var frozen: (height: Height, fault: Hash32)?
    /// Proofs of them, oldest first, for new peers; older ones may be left out.
    public var proofs: [(proof: FaultProof, fault: ProvenFault)] = []
    /// The proofs that an earlier release has stored.
    public var pinnedProofs: Set<Hash32> = []
    public var heightRecords: [HeightRecord] = []
    /// The newest sealed block above a frozen head.
    public var followed: CertifiedBlock?
    /// The latest sealed headers, ascending; at most `RecentSeals.heightsMax` count.
    public var seals: [SealedHeader] = []
    /// The forensic archive as it was stored; its signatures are checked again.
    public var archive: [SignedVote] = []
    public var sidecars: SidecarInventory = .init()
    /// The size of a torn record that was cut off the vote log.
    public var tornVoteBytes: Int = 0

    public init(
        tail: ChainHead, votes: [VoteRecord] = [], lacksVotes: Bool = false, silentThrough: Height? = nil,
        faults: [(id: Hash32, fault: ProvenFault)] = [], frozen: (height: Height, fault: Hash32)? = nil
    ) {
        self.tail = tail
        self.votes = votes
        self.lacksVotes = lacksVotes
        self.silentThrough = silentThrough
        self.faults = faults
        self.frozen = frozen
    }
}
