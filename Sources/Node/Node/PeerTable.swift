import Chain
public import Crypto
public import Primitives
import Ranger

/// What a node knows of one connection.
public struct Peer: Sendable {
    public let number: PeerNumber
    public let key: NodePublicKey
    public let address: Address
    /// Whether it has a seat in the council of the next height.
    public internal(set) var isCouncil: Bool
    public let isInbound: Bool
    /// nil until its hello came.
    public var hello: Hello?
    /// What it signs votes for, as far as it has told: that of the genesis where it has not.
    public internal(set) var era: Hash32
    /// The newest height it has spoken of.
    public var head: Height = 0
    /// Questions that it has not answered yet. An answer comes behind all that it has said before.
    var questionsOpen = 0
    /// When it was asked last, in time since our start.
    var askedAt: Duration = .zero
    /// Since when it is connected, in time since our start.
    var since: Duration = .zero
    /// Blocks whose access lists it was given, the latest.
    var accessListsServed: [Hash32] = []
    /// Blocks of this height were sent to it unasked, because it spoke of an old one.
    var helpedAt: Height?
    /// Whether it is in the roster, or has proven that it has the token.
    var isAuthorized: Bool = false
    /// Whether it has a token, and a roster without this node.
    var requiresToken: Bool = false
    /// Whether the log already says that its cheat codes are ignored.
    var wasRefused: Bool = false
    var admissions: AdmissionSubscription?
    var name: String { hello?.name ?? address.short }
}

/// The connections of a node, in the order of their numbers, and the places where others listen.
struct PeerTable: Sendable {
    static let endpointsMax = NetworkSize.peersMax
    /// Connections a node opens by itself beyond those to the council.
    static let outboundTarget = 8
    /// How long a penalised key is not spoken to.
    static let banDuration = Duration.seconds(60)
    static let bansMax = 256
    /// Whom the chain may wait for is tried so often: a network that has fallen apart goes on as soon as it can.
    static let retryPeriod = Duration.seconds(1)
    /// Others are tried so often at least, and forgotten after so many failures.
    static let backoffMax = Duration.seconds(8)
    static let failuresMax = 8
    /// In a large network, how long a node waits for each peer that may be about to dial it.
    static let turnPerPeer: Duration = .milliseconds(100)

    struct Known: Sendable {
        let endpoint: String
        /// Given by the operator: never forgotten.
        let isBootstrap: Bool
        var key: Address?
        var retryAt: Duration = .zero
        var failures = 0
        var wasDialed: Bool = false
    }

    private(set) var peers: [Peer] = []
    private(set) var known: [Known] = []
    /// The endpoints of `known`.
    private var endpoints: Set<String>
    private(set) var keyBook = KeyBook()
    private var bans: [(key: Address, until: Duration)] = []

    /// Two nodes that dial each other at once waste a handshake, and handshakes are most of the cost of a large network's
    /// start. So a node with many peers first dials only the endpoints that sort before its `own`.
    init(bootstrap: [String], own: String = "") {
        let wait: Duration = bootstrap.count >= NetworkSize.smallMax ? Self.turnPerPeer * bootstrap.count : .zero
        known = bootstrap.prefix(Self.endpointsMax).map {
            Known(endpoint: $0, isBootstrap: true, retryAt: $0 > own ? wait : .zero)
        }
        endpoints = Set(known.map(\.endpoint))
    }

    subscript(number: PeerNumber) -> Peer? { index(of: number).map { peers[$0] } }

    /// Where a peer with this number is, or would be.
    private func place(of number: PeerNumber) -> Int {
        var (low, high): (Int, Int) = (0, peers.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if peers[middle].number < number { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private func index(of number: PeerNumber) -> Int? {
        let index: Int = place(of: number)
        return index < peers.count && peers[index].number == number ? index : nil
    }

    var councilNumbers: [PeerNumber] { numbers(inCouncil: true) }
    /// Whom it tells of transactions: the council, or everybody where no member is known among them. Whoever catches up
    /// with a chain may not know the present members yet, and all others pass on what they hear.
    var confidants: [PeerNumber] {
        let council = councilNumbers
        return council.isEmpty ? numbers : council
    }
    var rangerNumbers: [PeerNumber] { numbers(inCouncil: false) }
    var numbers: [PeerNumber] { peers.map(\.number) }

    /// It runs for every vote, so it copies no `Peer`.
    private func numbers(inCouncil: Bool) -> [PeerNumber] {
        peers.indices.compactMap { peers[$0].isCouncil == inCouncil ? peers[$0].number : nil }
    }

    mutating func add(_ peer: Peer) {
        peers.insert(peer, at: place(of: peer.number))
    }

    mutating func remove(_ number: PeerNumber) -> Peer? {
        guard let index = index(of: number) else { return nil }
        return peers.remove(at: index)
    }

    mutating func update(_ number: PeerNumber, _ change: (inout Peer) -> Void) {
        guard let index = index(of: number) else { return }
        change(&peers[index])
    }

    /// The peer has shown that it has the blocks up to `height`.
    mutating func raiseHead(of number: PeerNumber, to height: Height) {
        update(number) { $0.head = max($0.head, height) }
    }

    /// Counts a request for peers. Earlier ones count as lost if the last was sent more than `timeout` ago.
    mutating func countQuestion(to number: PeerNumber, at now: Duration, timeout: Duration) {
        update(number) { peer in
            if now - peer.askedAt > timeout { peer.questionsOpen = 0 }
            (peer.questionsOpen, peer.askedAt) = (peer.questionsOpen + 1, now)
        }
    }

    mutating func countAnswer(from number: PeerNumber) {
        update(number) { $0.questionsOpen = max(0, $0.questionsOpen - 1) }
    }

    /// Another council is in force.
    mutating func seat(_ hasSeat: (Address) -> Bool) {
        for index in peers.indices { peers[index].isCouncil = hasSeat(peers[index].address) }
    }

    // MARK: Endpoints

    mutating func learn(_ endpoint: String, key: Address? = nil) {
        if endpoints.contains(endpoint) {
            guard let key, let index = known.firstIndex(where: { $0.endpoint == endpoint }) else { return }
            (known[index].key, known[index].failures) = (key, 0)
            return
        }
        guard known.count < Self.endpointsMax else { return }
        endpoints.insert(endpoint)
        known.append(Known(endpoint: endpoint, isBootstrap: false, key: key))
    }

    /// Records that a key is in use at two endpoints. Returns whether that should be logged now.
    mutating func countClash(of key: Address, _ first: String, _ second: String, at now: Duration) -> Bool {
        keyBook.clash(of: key, first, second, at: now)
    }

    /// - Parameter isMember: Whether the owner of a key has a seat in the council.
    mutating func failed(_ endpoint: String, at now: Duration, isMember: (Address) -> Bool) {
        guard let index = known.firstIndex(where: { $0.endpoint == endpoint }), !known[index].isBootstrap,
            known[index].key.map(isMember) != true
        else { return }
        known[index].failures += 1
        guard known[index].failures < Self.failuresMax else {
            endpoints.remove(known.remove(at: index).endpoint)
            return
        }
        let backoff = Duration.milliseconds(250) * Int32(1 << min(known[index].failures, 5))
        known[index].retryAt = now + min(backoff, Self.backoffMax)
    }

    /// Endpoints worth connecting to now, each at most once a `retryPeriod`.
    mutating func due(own: String, ownKey: Address, council: Council, at now: Duration) -> [String] {
        var endpoints: [String] = []
        let open = peers.filter { !$0.isInbound && !$0.isCouncil }.count
        let isConnected: (Known) -> Bool = Self.matcher(of: peers)
        for index in known.indices {
            let entry = known[index]
            guard entry.retryAt <= now, !isConnected(entry), entry.endpoint != own, entry.key != ownKey else {
                continue
            }
            let hasSeat = entry.key.map { council.member($0) != nil } ?? false
            guard entry.isBootstrap || hasSeat || open + endpoints.count < Self.outboundTarget else { continue }
            if let key = entry.key, isBanned(key, at: now) { continue }
            (known[index].retryAt, known[index].wasDialed) = (now + Self.retryPeriod, true)
            endpoints.append(entry.endpoint)
        }
        return endpoints
    }

    /// Ends the pause after an earlier attempt. A first attempt still waits for its turn.
    mutating func retryNow(_ endpoints: [String]) {
        let awaited: Set<String> = Set(endpoints)
        for index in known.indices where known[index].wasDialed && awaited.contains(known[index].endpoint) {
            known[index].retryAt = .zero
        }
    }

    /// One of `endpoints` that this node always dials, and has no greeting from.
    func missingLink(among endpoints: [String], council: Council) -> String? {
        guard !endpoints.isEmpty else { return nil }
        let hasGreeted: (Known) -> Bool = Self.matcher(of: peers.filter { $0.hello != nil })
        let missing: Set<String> = Set(
            known.filter { !hasGreeted($0) && ($0.isBootstrap || $0.key.flatMap(council.member) != nil) }.map(
                \.endpoint))
        return endpoints.first(where: missing.contains)
    }

    /// Tells whether one of `peers` is the node of an entry.
    private static func matcher(of peers: [Peer]) -> (Known) -> Bool {
        let keys: Set<Address> = Set(peers.lazy.map(\.address))
        return { entry in
            entry.key.map(keys.contains) == true || peers.contains { $0.hello?.listen == entry.endpoint }
        }
    }

    // MARK: Penalties

    mutating func ban(_ key: Address, at now: Duration) {
        bans.removeAll { $0.until <= now }
        if bans.count >= Self.bansMax { bans.removeFirst() }
        bans.append((key, now + Self.banDuration))
    }

    func isBanned(_ key: Address, at now: Duration) -> Bool { banned(at: now).contains(key) }

    func banned(at now: Duration) -> [Address] { bans.filter { $0.until > now }.map(\.key) }
}
