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
    private(set) var councils: [(after: Height, council: Council)] = []
    var request: Request?
    /// The block at the head of the queue is being executed.
    var isValidating = false
    /// Peers that did not answer or had nothing, while there are others to ask.
    var avoided: [PeerNumber] = []

    var next: Verified<CertifiedBlock>? { queue.first }
    var isFull: Bool { queue.count + Message.blocksMax > Self.queueMax }

    /// The height that should be asked for next, given the head.
    func wanted(after head: Height) -> Height {
        (queue.last?.value.block.number ?? head) + 1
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
}
