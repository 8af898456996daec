public import Primitives

/// When one node saw the events of one height, in Unix milliseconds.
///
/// The times are those of the machine's clock, so skews and cheat codes do not change them.
public struct HeightTimes: Sendable, Hashable {
    /// What a member of the committee knows about the block that it has sealed.
    public struct Membership: Sendable, Hashable {
        public var round: UInt64
        public var proposer: Address
        public var quorum: Int
        /// How many validators it had heard propose, prepare or commit by then.
        public var voters: Int

        public init(round: UInt64, proposer: Address, quorum: Int, voters: Int) {
            (self.round, self.proposer, self.quorum, self.voters) = (round, proposer, quorum, voters)
        }
    }

    /// A node has the times of so many heights in memory.
    public static let heightsMax: Int = 256

    public var key: HeightRecord.Key
    /// The start of the process that saw the first of these events.
    public var runningSince: UInt64
    /// Where that process was placed, if the network had regions.
    public var region: String?
    /// It has sent or received the first proposal.
    public var proposal: UInt64?
    /// The author of that proposal, or zero.
    public var firstProposer: Address = .zero
    /// It had a quorum of prepares.
    public var prepares: UInt64?
    /// It has made the sealed block its head.
    public var seal: UInt64?
    /// It has verified the first fault proof of this height.
    public var proof: UInt64?
    /// The sealed block, or zero.
    public var block: Hash32 = .zero
    public var membership: Membership?

    public init(_ key: HeightRecord.Key, runningSince: UInt64, region: String? = nil) {
        (self.key, self.runningSince, self.region) = (key, runningSince, region)
    }

    /// Adds the events that a later reading has, and keeps the times of the others.
    public mutating func complete(with later: HeightTimes) {
        if proposal == nil { (proposal, firstProposer) = (later.proposal, later.firstProposer) }
        (prepares, proof) = (prepares ?? later.prepares, proof ?? later.proof)
        if seal == nil { (seal, block, membership) = (later.seal, later.block, later.membership) }
    }
}

// The encoding leaves out the key, which the record has. Zero stands for an unknown time.
extension HeightTimes {
    func encode(into list: inout RLPEncoder) {
        for time in [runningSince, proposal, prepares, seal, proof] { list.append(time ?? 0) }
        list.append(block)
        list.append(firstProposer)
        list.append(Bytes((region ?? "").utf8))
        guard let membership else { return }
        list.append(membership.round)
        list.append(membership.proposer)
        list.append(UInt64(membership.quorum))
        list.append(UInt64(membership.voters))
    }

    init(_ key: HeightRecord.Key, from list: inout RLPDecoder) throws(RLPError) {
        func time() throws(RLPError) -> UInt64? {
            let value: UInt64 = try list.uint64()
            return value == 0 ? nil : value
        }
        self.init(key, runningSince: try time() ?? 0)
        (proposal, prepares, seal, proof) = try (time(), time(), time(), time())
        (block, firstProposer) = try (list.hash(), list.address())
        let place: String = String(decoding: try list.bytes(), as: UTF8.self)
        region = place.isEmpty ? nil : place
        guard !list.isAtEnd else { return }
        membership = try Membership(
            round: list.uint64(), proposer: list.address(), quorum: Int(clamping: list.uint64()),
            voters: Int(clamping: list.uint64()))
    }
}
