import Chain
import Primitives

/// A sidecar that is being fetched. One peer is asked at a time, and a pass ends when all have failed.
struct SidecarFetch: Sendable {
    /// A peer that has not answered by then has failed, but its late answer is still accepted.
    static let timeout: Duration = .seconds(1)

    let versionedHashes: [Hash32]
    /// Orders the fetches.
    let serial: UInt64
    /// The proposer, or the peer that has sent the transaction. It is asked first.
    var source: Address?
    var since: Duration
    var request: (peer: PeerNumber, at: Duration)?
    /// The peers that owe an answer, and those whose answers are being verified.
    var asked: Set<PeerNumber> = []
    var verifying: Set<PeerNumber> = []
    /// The peers that have had their turn in this pass, and those that have said that the sidecar has expired.
    var tried: Set<PeerNumber> = []
    var claimingExpiry: Set<Address> = []
    /// The validators that have failed to deliver it while it had not expired. They cannot excuse that later.
    var owing: Set<Address> = []
    var failedPasses: Int = 0
    var nextPass: Duration = .zero
    /// See `MissingSidecar.askedAll`.
    var askedAll: Bool = false

    var isOpen: Bool { request != nil || !verifying.isEmpty }
}

/// Transactions from a peer that wait for their sidecars, or for an earlier batch of that peer.
struct ParkedBatch: Sendable {
    /// The limits of one peer. Beyond them, batches go to the pool at once, which refuses what lacks a sidecar.
    static let perPeerMax: Int = 1_024
    static let bytesPerPeerMax: Int = 8 << 20
    static let lifetime: Duration = .seconds(30)
    static let passesMax: Int = 4

    let peer: PeerNumber
    let envelopes: [Bytes]
    let byteCount: Int
    let arrival: Duration
    var awaited: [Hash32]
    /// The answers to surveys that have followed it. They promise that it has been handed to the pool.
    var answers: Int = 0
    var precedesMining: Bool = false
}

/// A valid proposal for which this validator votes once it has these sidecars.
struct AwaitedProposal: Sendable {
    static let timeout: Duration = .seconds(10)
    static let passesMax: Int = 2

    let block: Hash32
    let transactions: [Hash32]
    let since: Duration
}

/// All that a node knows about sidecars.
struct SidecarState: Sendable {
    /// Open fetches of each kind: for proposals, for gossip and for sealed blocks.
    static let openFetchesMax: Int = 4
    /// Requests of one peer for which the store is being read. Further ones are ignored.
    static let readsPerPeerMax: Int = 32
    static let proposedMax: Int = 256

    var index: SidecarIndex
    var fetches: [Hash32: SidecarFetch] = [:]
    var parked: [ParkedBatch] = []
    var awaited: AwaitedProposal?
    /// The blob transactions of the latest valid proposals at this height.
    var proposed: [Hash32] = []
    var excused: Set<Hash32> = []
    var watch: BlobWatch = .init()
    /// The peers whose latest request has timed out. They are asked last.
    var slowPeers: Set<PeerNumber> = []
    var reads: [PeerNumber: Int] = [:]
    /// When the sidecar of an unsealed transaction was last stored.
    var lastArrival: Duration?
    /// The latest round that was given more time for that.
    var extendedRound: (height: Height, round: UInt64)?
    private var serial: UInt64 = 0

    init(index: SidecarIndex) { self.index = index }

    var isIdle: Bool { fetches.isEmpty && parked.isEmpty && awaited == nil }

    func holds(_ transaction: Hash32) -> Bool { index.held[transaction] != nil }

    /// Starts a fetch, or starts it over with an open request kept.
    mutating func fetch(_ transaction: Hash32, _ versionedHashes: [Hash32], from source: Address?, at now: Duration) {
        guard !holds(transaction) else { return }
        serial += 1
        var fetch: SidecarFetch = .init(versionedHashes: versionedHashes, serial: serial, source: source, since: now)
        if let old = fetches[transaction] {
            (fetch.request, fetch.asked, fetch.verifying) = (old.request, old.asked, old.verifying)
        }
        fetches[transaction] = fetch
    }
}
