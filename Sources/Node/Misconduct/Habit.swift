public import Chain
package import Node
public import Primitives

/// How a validator lies at all times, without an order: what it says depends on who hears it.
///
/// Where a liar proposes a block, one audience is shown another one, as valid as the first, with votes to match. Liars
/// sign for themselves only.
public struct Habit: Sendable {
    /// Votes that it keeps to itself.
    public struct Gag: Sendable, Hashable {
        public var kind: VoteKind
        /// The last round in which they are withheld.
        public var roundMax: UInt64
        /// From whom.
        public var hearers: Set<Address>

        public init(_ kind: VoteKind, roundMax: UInt64, from hearers: Set<Address>) {
            self.kind = kind
            self.roundMax = roundMax
            self.hearers = hearers
        }
    }

    /// Who is told of the other blocks.
    public var secondAudience: Set<Address>
    /// The validators that tell of the same ones.
    public var liars: Set<Address>
    public var gags: [Gag]
    /// Who gets nothing that has a vote in it.
    public var ignorant: Set<Address>
    /// Draws what it says too early, too late, wrongly or not at all; nil: its two stories hold together.
    var whims: SeededGenerator?

    /// Blocks that a liar has proposed at this height, and what the second audience is told of in their place.
    private var siblings: [Hash32: Hash32] = [:]
    /// What is said too late, oldest first.
    var late: [(due: Duration, message: Message, to: PeerNumber)] = []
    static let lateMax = 256

    /// - Parameter whims: The seed of its whims; nil: it has none.
    public init(
        telling secondAudience: Set<Address> = [], with liars: Set<Address> = [], gags: [Gag] = [],
        hidingFrom ignorant: Set<Address> = [], whims: UInt64? = nil
    ) {
        self.secondAudience = secondAudience
        self.liars = liars
        self.gags = gags
        self.ignorant = ignorant
        self.whims = whims.map { SeededGenerator(seed: $0) }
    }

    /// `proposer` proposes a block: if it is a liar, there is another one.
    mutating func note(_ block: Block, by proposer: Address) {
        if liars.contains(proposer) { siblings[block.hash] = block.twin.hash }
    }

    func sibling(of block: Hash32) -> Hash32? { siblings[block] }

    /// The next height begins.
    mutating func headMoved() { siblings = [:] }

    func hidesVotes(from hearer: Address) -> Bool { ignorant.contains(hearer) }

    func withholds(_ message: Message, from hearer: Address) -> Bool {
        if ignorant.contains(hearer), message.hasVotes { return true }
        guard let vote = message.signedVote?.vote else { return false }
        return gags.contains { $0.kind == vote.kind && vote.round <= $0.roundMax && $0.hearers.contains(hearer) }
    }
}

extension Message {
    package var hasVotes: Bool {
        switch self {
        case .proposal, .vote, .votes, .roundChange, .sealed, .blocks, .headers: true
        default: false
        }
    }
}
