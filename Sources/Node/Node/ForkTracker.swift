import Chain
import Primitives
import Ranger

/// Two blocks of one height that the committee has sealed.
struct ChainFork: Sendable {
    /// The side that this node took.
    let own: SealedHeader
    let other: SealedHeader
    let foundAt: Duration
    /// The peers whose later certificates were compared with this node's.
    var askedPeers: [PeerNumber] = []

    var height: Height { own.height }
}

/// The forks that a node knows, and its open requests for the other side of a suspected fork.
struct ForkTracker: Sendable {
    /// The lowest fork is what matters; everything above it is a consequence.
    static let forksMax = 4
    /// Peers that are asked for their side at the same time.
    static let searchesMax = 8

    /// Oldest first.
    private var forks: [ChainFork] = []
    /// At most one for each peer.
    private(set) var searches: [ForkSearch] = []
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

    /// False if this peer, or too many peers, are being asked already.
    func maySearch(at peer: PeerNumber) -> Bool { searches.count < Self.searchesMax && search(at: peer) == nil }

    var isSearchingForOrigin: Bool { searches.contains { if case .origin = $0.goal { true } else { false } } }

    func search(at peer: PeerNumber) -> ForkSearch? { searches.first { $0.peer == peer } }

    mutating func keep(_ search: ForkSearch) { searches.append(search) }

    mutating func takeExpiredSearches(at now: Duration) -> [ForkSearch] {
        defer { searches.removeAll { $0.deadline <= now } }
        return searches.filter { $0.deadline <= now }
    }

    /// Returns whether the peer is asked about the fork at this height for the first time.
    mutating func beginAsking(_ peer: PeerNumber, about height: Height) -> Bool {
        guard let index = forks.firstIndex(where: { $0.height == height }), !forks[index].askedPeers.contains(peer)
        else { return false }
        forks[index].askedPeers = forks[index].askedPeers.suffix(NetworkSize.peersMax) + [peer]
        return true
    }

    mutating func cancelSearch(at peer: PeerNumber) {
        searches.removeAll { $0.peer == peer }
    }
}
