import Chain
import Consensus
import Primitives
import Replays

/// How far a node has come with its own queue, which is on disk. Only the next batch is in memory.
struct ReplayState: Sendable {
    enum Phase: Sendable, Equatable {
        case done
        /// The node takes a step after each block.
        case active
        /// Only deferred and pending transactions are left. They wait for the queues of other nodes.
        case resting(since: Duration, hasDeferred: Bool)
    }

    var phase: Phase = .done
    /// From the latest step, without what blocks have included since.
    var batch: ReplayBatch?
    /// The block after which that step has run. Nil if it has to be repeated.
    var stepped: (head: Hash32, height: Height)?
    var isStepping: Bool = false
    /// See `ReplayStep.concludes`.
    var concludes: Bool = false
    var wantsPreview: Bool = true
    /// The transactions that are in the pool only for clients to see. There are at most two batches of them.
    var previewed: Set<Hash32> = []
    /// Building and checking a proposal wait for the step. A height has a few of these for each round.
    var postponed: [QBFT.Action] = []
    /// See `ReplayEvent.fixedBlock`.
    var fixedBlock: ReplayBatch?
    var offers: ReplayOffers = .init()
}

/// What a node knows of the queues of its peers.
struct ReplayOffers: Sendable {
    /// Another peer is asked if one has not answered within this time.
    static let requestTimeout: Duration = .seconds(2)
    /// An offer is forgotten this many blocks after the one for which it was made.
    static let lifetime: Height = 64
    /// After so many blocks that an offer has caused in vain, offers cause none for `pause`. Any peer can make one.
    static let fruitlessMax: Int = 4
    static let pause: Duration = .seconds(30)

    struct Offer: Sendable {
        let height: Height
        var batch: ReplayBatch
    }

    var current: Offer?
    var request: (peer: PeerNumber, at: Duration)?
    /// When a peer has last said that it has a batch.
    var lastAnnouncement: Duration?
    private var fruitless: Int = 0
    private var pausedUntil: Duration = .zero

    /// An offer that an earlier block may have made obsolete causes no block, but joins any that is built.
    func isDue(after head: Height, at now: Duration) -> Bool {
        guard let current else { return false }
        return current.height >= head && now >= pausedUntil
    }

    /// - Parameter lowersFee: Whether the next block has lower fees than this one.
    mutating func sealed(_ block: Block, lowersFee: Bool, at now: Duration) {
        guard let height = current?.height else { return }
        if current?.batch.remove(includedIn: block) == true || !block.extension.cheats.overrides.isEmpty {
            fruitless = 0
            pausedUntil = .zero
        } else if height + 1 == block.number, block.transactions.isEmpty, !lowersFee {
            fruitless += 1
        }
        if fruitless >= Self.fruitlessMax {
            fruitless = 0
            pausedUntil = now + Self.pause
        }
        let isSpent: Bool = current?.batch.transactions.isEmpty == true && height < block.lastHeight
        if isSpent || block.lastHeight > height + Self.lifetime { current = nil }
    }
}
