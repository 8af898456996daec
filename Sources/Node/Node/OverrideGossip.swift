import Primitives

/// Which of this node's pending overrides each peer has confirmed, and which confirmations this node owes.
struct OverrideGossip: Sendable {
    /// A peer that has not confirmed a batch after this long gets it again.
    static let timeout = Duration.seconds(2)

    struct Link: Sendable {
        /// Values of `PendingOverrides.serial`.
        var sent: UInt64 = 0
        var confirmed: UInt64 = 0
        /// When the oldest unconfirmed batch was sent.
        var waitingSince: Duration?
        /// When the latest batch was sent.
        var sentAt: Duration = .zero
        /// The head then. A peer ignores a batch whose head is too old.
        var sentHead: Height = 0
        /// What its latest confirmation has said of `Node.expectedHeight`.
        var expectedHeight: Height = 0
        /// Its latest batch, which is confirmed once this node has reached that head.
        var owed: (serial: UInt64, head: Height, hasDrops: Bool)?
        /// The ids that it has refused since its latest confirmation, because this node has not proven the token.
        var refused: Set<UInt64> = []

        func isOverdue(at now: Duration) -> Bool { waitingSince.map { now - $0 >= OverrideGossip.timeout } ?? false }
    }

    private var links: [PeerNumber: Link] = [:]
    /// Batches of peers' transactions that the host is decoding.
    private var admissionsOpen = 0
    /// How many of those came before the latest request to mine. Its block must include their transactions.
    private var admissionsBeforeMining = 0
    /// Whether transactions that came before that request still wait for their sidecars.
    var awaitsSidecars: Bool = false

    subscript(peer: PeerNumber) -> Link {
        get { links[peer] ?? Link() }
        set { links[peer] = newValue }
    }

    mutating func keep(only peers: [PeerNumber]) { links = links.filter { peers.contains($0.key) } }

    var mayMine: Bool { admissionsBeforeMining == 0 && !awaitsSidecars }

    mutating func admissionBegan() { admissionsOpen += 1 }

    mutating func miningRequested() { admissionsBeforeMining = admissionsOpen }

    /// Returns whether a request to mine has waited for just this one.
    mutating func admissionEnded() -> Bool {
        admissionsOpen = max(0, admissionsOpen - 1)
        guard admissionsBeforeMining > 0 else { return false }
        admissionsBeforeMining -= 1
        return mayMine
    }
}
