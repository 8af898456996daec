package import Chain
package import Primitives

/// How far a node has come on its chain.
package struct Position: Hashable, Sendable {
    package var chainID: UInt64
    package var era: UInt64
    /// What the era's votes are signed for. It decides between two rollbacks that have the same number.
    package var eraID: Hash32
    package var height: Height
    /// The id of the latest pending override from each node.
    package var overrides: [UInt64]
    /// No block up to this one has applied any of them.
    package var overridesHeight: Height

    package init(chainID: UInt64, era: UInt64, eraID: Hash32, height: Height, overrides: [UInt64] = []) {
        (self.chainID, self.era, self.eraID, self.height, self.overrides) = (chainID, era, eraID, height, overrides)
        overridesHeight = height
    }

    package func isInLaterEra(than other: Position) -> Bool { (era, eraID) > (other.era, other.eraID) }

    /// The earliest position that includes both. A later era replaces everything of an earlier one.
    func merged(with other: Position) -> Position {
        guard eraID == other.eraID else { return isInLaterEra(than: other) ? self : other }
        var merged: Position = self
        merged.height = max(height, other.height)
        merged.overrides += other.overrides.filter { !overrides.contains($0) }
        merged.overridesHeight =
            [self, other].filter { !$0.overrides.isEmpty }.map(\.overridesHeight).min() ?? merged.height
        return merged
    }

    func includes(_ other: Position) -> Bool {
        isInLaterEra(than: other)
            || (eraID == other.eraID && height >= other.height && other.overrides.allSatisfy(overrides.contains))
    }
}

/// Asks a participant to respond as soon as it has reached the targets. Without any, it responds at once.
package struct PositionRequest: Hashable, Sendable {
    /// At most one for each chain. A participant ignores the chains that it does not follow.
    package var targets: [Position]
    /// A node must be connected to those of these endpoints that it always dials.
    package var links: [String] = []
    /// Whether a node must also have decided about the transactions that a rollback has kept.
    package var awaitsReplay: Bool = false
    /// A node reports its blocks at these heights, as far as its chain reaches.
    package var heights: [Height] = []
    /// Whether the request is for the agents that run in a node.
    package var isForAgents: Bool = false
    /// The operation for which a service stops following its chain, or no longer has to.
    package var pause: UInt64?
    package var resume: UInt64?

    package init(_ targets: [Position] = []) { self.targets = targets }

    package func target(on chainID: UInt64) -> Position? { targets.first { $0.chainID == chainID } }
}

/// A participant's response to a `PositionRequest`.
package struct PositionReport: Hashable, Sendable {
    package enum Progress: Hashable, Sendable {
        case reached
        /// It may reach the target later.
        case behind(String)
        /// It cannot reach any target until somebody intervenes.
        case blocked(String)
    }

    /// The start of the reason that a node gives while it discards blocks.
    package static let rollingBack: String = "it is rolling back"
    /// The reason that a node gives until it has decided about each of its discarded transactions.
    package static let replaying: String = "it is replaying the discarded transactions"
    private static let liveLagMax: Height = 2

    package var progress: Progress
    package var position: Position?
    /// How many blocks may be mined before a service must act. Nil if it has no deadline.
    package var blocksAllowed: UInt64?
    /// Whether a service has transactions that no block includes yet.
    package var isSending: Bool = false
    /// Nil for a service.
    package var node: NodeFacts?

    package init(_ progress: Progress, at position: Position? = nil) {
        (self.progress, self.position) = (progress, position)
    }

    /// The estimated time until a node in a long sync has this block. Nil for any other, or if it is as close as a live one.
    package func timeToSync(to height: Height) -> Duration? {
        guard let pace = node?.syncTimePerBlock, let own = position?.height, height > own,
            height - own > Self.liveLagMax
        else { return nil }
        return pace * UInt32(clamping: height - own)
    }
}

/// What a coordinator must know about a node besides its position.
package struct NodeFacts: Hashable, Sendable {
    package var address: Address
    package var headHash: Hash32
    /// Of its next block.
    package var council: VotingSet
    package var hasProvenFault: Bool = false
    /// Whether it has voted to commit the next block, which another node may therefore have sealed.
    package var hasCommittedNext: Bool = false
    package var hasPendingTransactions: Bool = false
    /// It has pruned the state of earlier blocks, so it cannot roll back to them.
    package var oldestState: Height = 0
    /// Whether the partition that is in force has twins.
    package var hasTwins: Bool = false
    /// Its blocks at the request's `heights`.
    package var blocks: [NumberedHash] = []
    /// Its recent pace, while it is in a long sync.
    package var syncTimePerBlock: Duration?
    package var peers: [Address] = []
    /// The nodes that an injected fault separates from it.
    package var cut: [Address] = []
    package var banned: [Address] = []
    /// The addresses of the keys whose recovery records it accepts.
    package var deciders: [Address] = []
    /// The release of a node that was asked by JSON-RPC. Nil if it is too old to say.
    package var release: String?

    package init(_ address: Address, headHash: Hash32, council: VotingSet) {
        (self.address, self.headHash, self.council) = (address, headHash, council)
    }

    func isCut(from other: NodeFacts) -> Bool { cut.contains(other.address) || other.cut.contains(address) }

    func mayConnect(to other: NodeFacts) -> Bool {
        !isCut(from: other) && !banned.contains(other.address) && !other.banned.contains(address)
    }
}

/// The hash of the block at a height.
package struct NumberedHash: Hashable, Sendable {
    package var height: Height
    package var hash: Hash32

    package init(_ hash: Hash32, at height: Height) {
        self.hash = hash
        self.height = height
    }
}

/// The validators of a council, and how many of them seal a block.
package struct VotingSet: Hashable, Sendable {
    package var members: [Address]
    package var quorum: Int

    package init(members: [Address], quorum: Int) { (self.members, self.quorum) = (members, quorum) }

    package init(_ council: Council) {
        self.init(members: council.members.map(\.address), quorum: council.whole.quorum)
    }

    func hasQuorum(among nodes: Set<Address>) -> Bool { members.count(where: nodes.contains) >= quorum }

    package func hasQuorum(without nodes: Set<Address>) -> Bool { members.count { !nodes.contains($0) } >= quorum }
}

/// Whether injected faults make a link useless for barriers, which may need several messages over it before their timeout.
package func countsAsCut(isCut: Bool, delay: Duration, lossPercent: UInt64) -> Bool {
    isCut || lossPercent == 100 || delay > NetworkOperation.linkDelayMax
}
