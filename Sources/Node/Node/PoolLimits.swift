public import Primitives
import Replays

/// Every limit of a pool, by name, and what it takes at all.
public struct PoolLimits: Sendable, Hashable {
    /// Slots of all transactions that wait; each takes one for every `slotBytes` of its envelope that it begins.
    public var slotsMax = 32_768
    public var slotBytes = 4 << 10
    /// Transactions of one sender that wait.
    public var perSenderMax = 1_024
    /// Account updates among them: the key for each later one follows from all of these.
    public var updatesPerSenderMax: Int = 64
    /// Transactions of all senders that wait behind a gap of nonces.
    public var queuedMax = 16_384
    /// How long one of these waits.
    public var queuedLifetime = Duration.seconds(3 * 3_600)
    /// The longest envelope that is relayed. The longest initcode fits in twice.
    public var envelopeBytesMax = 128 << 10
    /// The least tip, in peb per gas.
    /// If nil, any tip is accepted, but not a fee cap of 0: accounts without a balance could fill the pool with those.
    public var tipMin: UInt256?
    /// Whether a higher fee cap is enough for a replacement, regardless of `replacementPercent`.
    public var replacesAtAnyHigherPrice: Bool = false
    /// How often a transaction without a fee can be replaced by another one without a fee.
    public static let freeReplacementsMax: Int = 16
    /// A replacement pays at least this much more, in percent of both fees.
    public var replacementPercent: UInt64 = 10
    /// The same for a blob transaction, and for its blob fee cap too. Every node has to fetch and verify the new blobs.
    public var blobReplacementPercent: UInt64 = 100
    /// Blobs of all transactions that wait. They are on disk, and take no slots.
    public var blobsMax: Int = 512
    /// The total `Override.weight` of the pending cheat codes up to which a node takes more from its clients.
    public var overrideWeightMax: Int = 16 << 20
    /// Authorizations of one transaction (EIP-7702): each costs everybody the recovery of a signature.
    public var authorizationsMax = 64
    /// Whether what is signed for no chain in particular (before EIP-155) is taken, from clients and peers: anybody
    /// may send it again, here and on any other chain.
    public var allowsUnprotected = false
    /// Whether the pool defends itself as geth's does. If not, any higher fee cap replaces a transaction, an account with
    /// code may have several pending, and the balance only has to cover each transaction by itself.
    public var isDefensive: Bool = true
    public var ranking: Ranking = .tip
    /// If false, a transaction that its sender cannot pay for is accepted, and waits for the funds until the next block.
    public var checksBalances: Bool = true
    /// Whether a pending transaction that cannot run gives up its nonce, and the next block drops it with its successors.
    public var dropsUnminable: Bool = false
    /// Whether that includes one that cannot pay the base fee, as in anvil.
    public var dropsUnderpriced: Bool = false
    /// The entries of the replay queue that a node has in memory.
    public var replayBatchMax: Int = ReplayBatch.countMax
    /// The number of transactions in a block that automine starts.
    public var autominedMax: Int = .max

    /// What decides the order of the transactions in a block.
    public enum Ranking: Sendable { case tip, arrival }

    public init() {}
}
