public import Chain
public import Primitives
public import RPCServer

/// What a snapshot has to restore besides its block.
public struct PendingWork: Sendable {
    /// The head at that moment.
    public let height: Height
    public let block: Hash32
    /// Of the pending overrides, in order.
    public let changes: [Override.Change]
    /// The pending transactions, those of each sender by nonce.
    public let envelopes: [Bytes]

    public init(height: Height, block: Hash32, changes: [Override.Change], envelopes: [Bytes]) {
        (self.height, self.block, self.changes, self.envelopes) = (height, block, changes, envelopes)
    }

    public var isEmpty: Bool { changes.isEmpty && envelopes.isEmpty }
}

extension PendingWork: RLPEncodable, RLPDecodable {
    /// More overrides or transactions than a node keeps pending.
    private static let countMax: Int = 1 << 20

    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(height)
            list.append(block)
            list.append(list: changes)
            list.append(list: envelopes)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        height = try list.uint64()
        block = try list.hash()
        changes = try list.array(of: Override.Change.self, max: Self.countMax)
        envelopes = try list.array(of: Bytes.self, max: Self.countMax)
        try list.finish()
    }
}

/// The clock of a chain after all pending overrides.
public struct PendingClock: Sendable {
    /// Milliseconds by which it is ahead of the wall clock.
    public let offset: Int64
    public let timestampInterval: UInt64?
    /// Nil unless a cheat code has set it.
    public var coinbase: Address?
    /// The real time at which this node got its head, in Unix milliseconds.
    public var headArrival: UInt64 = 0

    public init(offset: Int64, timestampInterval: UInt64?) {
        (self.offset, self.timestampInterval) = (offset, timestampInterval)
    }
}

/// The pending overrides of a running node, on a chain that has overrides.
public protocol OverrideService: Sendable {
    /// Returns once the overrides are on this node's disk, and every reachable node has them and this node's blocks.
    ///
    /// - Returns: Their ids.
    func submit(_ changes: [Override.Change]) async throws(RPCError) -> [UInt64]

    /// The height of the recent block that applied an override. Nil while it is pending.
    func height(ofOverride id: UInt64) async -> Height?

    /// The ids of the sealed overrides that no client has requested.
    func unrequestedIDs() async -> Set<UInt64>

    /// The highest block that any node had begun to agree on at the latest `submit`.
    func heightUnderWay() async -> Height

    /// The lowest height above the head for which a fault is injected.
    func nextFaultHeight() async -> Height?

    /// Makes this node build its next block from these transactions, in this order, instead of from its pool.
    func fixNextBlock(_ transactions: [SentTransaction]) async

    func clock() async -> PendingClock

    func pendingWork() async -> PendingWork

    /// Keeps `work` under `key`. Returns false if other work has that key.
    func save(_ work: PendingWork, as key: UInt64) -> Result<Bool, FaultRefusal>

    /// What this node keeps under `key`, or else, with `askingOthers`, any node of its network.
    func savedWork(_ key: UInt64, askingOthers: Bool) async -> Result<PendingWork?, FaultRefusal>
}
