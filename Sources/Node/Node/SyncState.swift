import Chain
import Primitives

/// What a node knows of blocks that others have and it lacks.
struct SyncState: Sendable {
    /// Sealed blocks that wait to be executed.
    static let queueMax = 128
    /// A peer that has not answered after this long is asked no more; another one is.
    static let patience = Duration.seconds(5)

    struct Request: Sendable {
        let peer: PeerNumber
        let from: Height
        let deadline: Duration
    }

    /// In the order of heights, without gaps, the first right above the head.
    private(set) var queue: [Verified<CertifiedBlock>] = []
    /// What blocks of the queue name for the heights above them.
    private var councils: [(after: Height, council: Council)] = []
    private(set) var request: Request?
    /// A block that came too early or too late to be queued, and seems to have too few seals.
    var doubted: (block: CertifiedBlock, sender: PeerNumber)?
    /// The block at the head of the queue is being executed.
    private(set) var isValidating = false
    /// Peers that did not answer or had nothing, while there are others to ask.
    private var avoided: [PeerNumber] = []
    private var certificateRequested: Height?
    /// The validators to which this node, outside the committee, has not announced its head.
    var unannounced: [PeerNumber] = []
    var pace: SyncPace = .init()

    var next: Verified<CertifiedBlock>? { queue.first }
    var isFull: Bool { queue.count + Message.blocksMax > Self.queueMax }
    /// Whether blocks above the head are requested or queued.
    var isFetching: Bool { request != nil || !queue.isEmpty }

    /// The newest council that a queued block of these heights names.
    func latestCouncil(namedIn heights: Range<Height>) -> Council? {
        councils.last { heights.contains($0.after) }?.council
    }

    /// The height that should be asked for next, given the head.
    func wanted(after head: Height) -> Height {
        (queue.last?.value.block.lastHeight ?? head) + 1
    }

    /// Whether the block at `height` is the next one wanted, and has room.
    func wants(_ height: Height, after head: Height) -> Bool {
        queue.count < Self.queueMax && height == wanted(after: head)
    }

    /// Takes `block` if it is wanted.
    mutating func enqueue(_ block: Verified<CertifiedBlock>, after head: Height) {
        let height = block.value.block.number
        guard wants(height, after: head) else { return }
        queue.append(block)
        if let council = block.value.block.extension.nextCouncil { councils.append((height, council)) }
    }

    mutating func headMoved(to head: Height) {
        queue.removeFirst(queue.firstIndex { $0.value.block.number > head } ?? queue.count)
        councils.removeAll { $0.after <= head }
        isValidating = false
    }

    /// Forgets the queue: its first block was refused, so the rest is worth nothing.
    mutating func drop() {
        (queue, councils) = ([], [])
        isValidating = false
    }

    // MARK: Execution

    mutating func beginValidation() {
        precondition(!isValidating && !queue.isEmpty, "queued blocks are executed one at a time")
        isValidating = true
    }

    /// Returns the block that was executed; nil for a late result, whose block is no longer being executed.
    mutating func endValidation(of certificate: CommitCertificate) -> Verified<CertifiedBlock>? {
        guard isValidating, let next, next.value.certificate == certificate else { return nil }
        isValidating = false
        return next
    }

    // MARK: Requests

    mutating func beginRequest(to peer: PeerNumber, from height: Height, at now: Duration) {
        precondition(request == nil && !isFull, "one request is open at a time, and only with room for its answer")
        request = Request(peer: peer, from: height, deadline: now + Self.patience)
    }

    /// Returns false if a peer has already been asked for the certificate of this height.
    mutating func beginCertificateRequest(at height: Height) -> Bool {
        defer { certificateRequested = height }
        return certificateRequested != height
    }

    /// Blocks from a peer that was not asked leave the request open.
    mutating func endRequest(answeredBy peer: PeerNumber, isUseless: Bool) {
        guard request?.peer == peer else { return }
        request = nil
        if isUseless { avoid(peer) }
    }

    mutating func cancelRequest(to peer: PeerNumber) {
        if request?.peer == peer { request = nil }
    }

    mutating func expireRequest(at now: Duration) {
        guard let open = request, open.deadline <= now else { return }
        request = nil
        avoid(open.peer)
    }

    func avoids(_ peer: PeerNumber) -> Bool { avoided.contains(peer) }

    mutating func avoid(_ peer: PeerNumber) {
        avoided.append(peer)
    }

    /// Once all `peers` that have the next block have failed, every peer may be asked again.
    mutating func retryIfAllFailed(among peers: [PeerNumber]) {
        if peers.allSatisfy(avoided.contains) { avoided = [] }
    }
}
