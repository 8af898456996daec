public import Chain
public import Primitives

/// What this process has received from each validator at the latest heights.
public struct ParticipationLog: Sendable {
    /// Votes for a block may still arrive for this long after it is sealed.
    public static let grace: Duration = .milliseconds(500)

    struct Entry: Sendable {
        /// The authors of any vote.
        var voters: Set<Address> = []
        var preparers: Set<Address> = []
        var firstRoundPreparers: Set<Address> = []
        /// An honest validator casts no vote if the quorum is faster than its own execution, but it announces the block.
        var announcers: Set<Address> = []
        /// When the first proposal or prepare arrived.
        var votingStart: Duration?
        /// Nil if the height is not to be judged.
        var sealedAt: Duration?
    }

    private(set) var entries: [Height: Entry] = [:]
    /// Nodes follow a rollback one after another, and ignore the votes of those in another era.
    private var eraStart: (height: Height, settledAt: Duration) = (0, .zero)

    public init() {}

    /// The caller limits the heights to those that its `VoteArchive` covers.
    public mutating func add(_ signed: SignedVote, at now: Duration) {
        let (vote, validator): (Vote, Address) = (signed.vote, signed.validator)
        entries[vote.height, default: Entry()].voters.insert(validator)
        if vote.kind == .prepare { entries[vote.height]?.preparers.insert(validator) }
        if vote.kind == .prepare, vote.round == 0 { entries[vote.height]?.firstRoundPreparers.insert(validator) }
        if vote.kind == .proposal || vote.kind == .prepare, votingStart(at: vote.height) == nil {
            entries[vote.height]?.votingStart = now
        }
    }

    public mutating func addAnnouncement(of height: Height, by validator: Address) {
        entries[height]?.announcers.insert(validator)
    }

    /// - Parameter oldest: The lowest height that is still of interest.
    mutating func sealed(_ height: Height, at now: Duration, keepingFrom oldest: Height) {
        if height != eraStart.height || now >= eraStart.settledAt { entries[height]?.sealedAt = now }
        if entries.count > 2 * RecentSeals.heightsMax { entries = entries.filter { $0.key >= oldest } }
    }

    /// Keeps a sealed height from being judged, because its votes were not sent to this node. It may still have a
    /// quorum of prepares, from a round change.
    public mutating func exclude(_ height: Height) {
        entries[height]?.sealedAt = nil
    }

    public mutating func rollBack(to height: Height, at now: Duration) {
        (entries, eraStart) = (entries.filter { $0.key <= height }, (height + 1, now + Self.grace))
    }

    public func votingStart(at height: Height) -> Duration? { entries[height]?.votingStart }

    /// Whether the block was voted on while this node listened. A block that it has only fetched comes without prepares.
    public func hasWitnessed(_ height: Height, quorum: Int) -> Bool {
        entries[height]?.preparers.count ?? 0 >= quorum
    }
}
