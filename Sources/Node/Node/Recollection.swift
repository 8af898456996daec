import Primitives

/// What a validator without its vote log has learned so far of what it may have signed (consensus.md 13).
struct Recollection: Sendable {
    /// Peers that have sent all they know of this validator's votes.
    private var answered: [Address] = []
    /// The newest sealed height that any of them had then.
    private(set) var head: Height = 0
    /// The last height that may hold lost votes; nil while that is unknown.
    private(set) var silentThrough: Height?
    /// Whether the loss has been logged.
    private(set) var isNoted = false

    /// - Parameter head: A height that the chain is known to have reached.
    init(silentThrough: Height?, head: Height = 0) {
        (self.silentThrough, self.head) = (silentThrough, head)
    }

    func hasAnswer(from address: Address) -> Bool { answered.contains(address) }

    mutating func addAnswer(from address: Address, head: Height) {
        self.head = max(self.head, head)
        if !hasAnswer(from: address) { answered.append(address) }
    }

    mutating func keepSilent(through height: Height) {
        precondition(silentThrough == nil, "the end of the silence is stored on disk and must not move")
        silentThrough = height
    }

    /// Returns true once, as soon as votes may have been lost. At the beginning of a chain none were.
    mutating func noteLoss(above genesis: Height) -> Bool {
        guard !isNoted, head > genesis || silentThrough != nil else { return false }
        isNoted = true
        return true
    }
}
