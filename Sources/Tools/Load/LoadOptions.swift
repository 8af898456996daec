public import Primitives

/// What traffic to send.
public struct LoadOptions: Sendable {
    /// Transfers a second over all nodes; nil sends as fast as blocks take them.
    public var transfersPerSecond: Double?
    public var duration: Duration
    public var kind: Kind
    /// Accounts that send. Each sends in the order of its nonces, so more of them spread wider.
    public var senders: Int

    public enum Kind: String, Sendable, CaseIterable {
        /// Of the chain's own coin.
        case transfer
        /// Of an ERC-20 token that is deployed for the load.
        case erc20
        /// Of a contract that is there already, as `call` says.
        case call
        /// Of the coin, by Klaytn's type whose fee another account pays.
        case feeDelegated = "fee-delegated"
    }

    /// A call that all senders make.
    public struct Call: Sendable {
        public var contract: Address
        public var data: Bytes

        public init(_ contract: Address, _ data: Bytes) { (self.contract, self.data) = (contract, data) }
    }

    /// For `Kind.call`.
    public var call: Call?
    /// With shards: the share of transfers to another shard. Nil for random recipients.
    public var crossingPercent: Int?
    /// With shards: the exponent of the Zipf distribution that senders are drawn from. Nil if they take turns.
    public var zipfExponent: Double?
    /// Numbers of made-up accounts that get the coin in turn, so that the state grows; nil: the senders pay each other.
    public var strangers: Range<Int>?
    /// The load ends after about so many, whatever time is left.
    public var countMax: Int = Self.transactionsMax

    public init(
        transfersPerSecond: Double? = 500, duration: Duration = .seconds(30), kind: Kind = .transfer,
        senders: Int = 200
    ) {
        self.transfersPerSecond = transfersPerSecond
        self.duration = duration
        self.kind = kind
        self.senders = senders
    }

    public static let sendersMax = 10_000
    /// Transactions signed ahead of one run; some 300 bytes each.
    public static let transactionsMax = 5_000_000
    /// In one HTTP request.
    public static let batchMax = 100
    /// Sent and not yet in a block: half a pool, so that a network which cannot keep up is not drowned in what it refuses.
    public static let outstandingMax = 16_000
    /// After the last one was sent, blocks have this long to take the rest.
    public static let drainDeadline = Duration.seconds(30)
    /// What a node that has failed may have lost is sent again so often.
    package static let repetitionPeriod = Duration.seconds(2)
}
