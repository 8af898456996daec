import Chain
import Primitives

/// Which past states a simulated disk still has. It keeps the real store's window, and only pretends to delete.
struct SimulatedHistory: Sendable {
    /// Stands for `ChainStore.pruningMargin`, so that a short fork outgrows it.
    static let margin: Int = 8

    var window: HistoryWindow = .init()
    /// No rollback can go below this block.
    private(set) var prunedHeight: Height = 0
    private var isHeldForFault: Bool = false

    mutating func advance(toEndOf blocks: [CertifiedBlock]) {
        guard window.limit != nil else { return }
        if !isHeldForFault { window.oldest = window.oldest(atHead: blocks.lastHeight) }
        let pruned: CertifiedBlock? = blocks.prefix(blocks.count(through: window.oldest)).dropLast(Self.margin).last
        prunedHeight = max(prunedHeight, pruned?.block.number ?? 0)
    }

    /// A sealed fault is proven above `height`.
    mutating func hold(from height: Height) {
        window.oldest = max(min(window.oldest, height), prunedHeight)
        isHeldForFault = true
    }

    mutating func rollBack(to height: Height) {
        window.oldest = min(window.oldest, height)
        isHeldForFault = false
    }
}
