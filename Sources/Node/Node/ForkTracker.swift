import Chain
import Primitives
import Ranger

/// Two blocks of one height that the committee has sealed.
struct ChainFork: Sendable {
    /// The side that this node took.
    let own: SealedHeader
    let other: SealedHeader
    let foundAt: Duration

    var height: Height { own.height }
}

/// The forks that a node knows, and its open requests for the other side of a suspected fork.
struct ForkTracker: Sendable {
    /// The lowest fork is what matters; everything above it is a consequence.
    static let forksMax = 4
    /// Peers that are asked for their side at the same time.
    static let searchesMax = 8

    private struct Search: Sendable {
        let peer: PeerNumber
        let from: Height
        let deadline: Duration
    }

    /// Oldest first.
    private var forks: [ChainFork] = []
    /// At most one for each peer.
    private var searches: [Search] = []
    /// A forked height whose proof may improve with what the current event has brought.
    private var heightToRevise: Height?

    // MARK: Known forks

    /// One entry for each fork, so a height may repeat.
    var heights: [Height] { forks.map(\.height) }

    func all(at height: Height) -> [ChainFork] { forks.filter { $0.height == height } }
    func hasFork(at height: Height) -> Bool { forks.contains { $0.height == height } }

    /// Whether `block` is the other side of a known fork, or lies above one.
    func explains(_ block: Hash32, at height: Height) -> Bool {
        forks.contains { $0.other.hash == block || $0.height < height }
    }

    mutating func add(_ fork: ChainFork) {
        forks.append(fork)
        if forks.count > Self.forksMax { forks.removeFirst() }
    }

    mutating func scheduleRevision(at height: Height) {
        heightToRevise = height
    }

    mutating func takeHeightToRevise() -> Height? { heightToRevise.take() }

    // MARK: Searches

    /// Opens a search for the peer's blocks up to `height`: as many as fit into one answer, and none below `lowest`.
    ///
    /// - Returns: The first height to request; nil if this peer, or too many peers, are being asked already.
    mutating func beginSearch(at peer: PeerNumber, lowest: Height, through height: Height, now: Duration) -> Height? {
        precondition(lowest <= height, "a search covers at least one block")
        searches.removeAll { $0.deadline <= now }
        guard searches.count < Self.searchesMax, !searches.contains(where: { $0.peer == peer }) else { return nil }
        let reach = Height(Message.blocksMax) - 1
        let from = height - lowest > reach ? height - reach : lowest
        searches.append(Search(peer: peer, from: from, deadline: now + SyncState.patience))
        return from
    }

    /// Closes the peer's search if these blocks answer it, and returns whether they do.
    ///
    /// - Parameter firstHeight: Of the blocks that the peer sent; nil if it sent none.
    mutating func endSearch(at peer: PeerNumber, firstHeight: Height?) -> Bool {
        guard let index = searches.firstIndex(where: { $0.peer == peer }),
            firstHeight == nil || firstHeight == searches[index].from
        else { return false }
        searches.remove(at: index)
        return true
    }

    mutating func cancelSearch(at peer: PeerNumber) {
        searches.removeAll { $0.peer == peer }
    }
}
