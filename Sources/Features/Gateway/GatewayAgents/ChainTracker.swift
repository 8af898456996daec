package import Chain
package import Primitives

/// Turns the heads that upstreams report into added and removed blocks. Its owner fetches what `next` asks for.
///
/// A failed fetch loses nothing: the next round continues where this one has ended.
package struct ChainTracker<Content: Sendable>: Sendable {
    package struct Block: Sendable {
        package let height: Height
        package let hash, parent: Hash32
        package let transactions: [Hash32]
        package let bloom: LogsBloom
        package let content: Content
        /// Nil until they are fetched. Blocks from before the start have none, because nobody has seen their logs.
        package fileprivate(set) var logs: [(log: Log, content: Content)]?

        package init(
            height: Height, hash: Hash32, parent: Hash32, transactions: [Hash32], bloom: LogsBloom, content: Content
        ) {
            (self.height, self.hash, self.parent) = (height, hash, parent)
            (self.transactions, self.bloom, self.content) = (transactions, bloom, content)
        }
    }

    package enum Step: Sendable {
        /// Answer with `add`.
        case fetchBlock(Hash32)
        /// Answer with `accept`.
        case fetchLogs(Block)
        case added(Block)
        /// Oldest first.
        case removed([Block])
        /// The reorganization is too deep, or the gap too long. Listeners must learn that they have missed something.
        case lost
    }

    /// The chain as it was delivered, oldest first.
    private var recent: [Block] = []
    /// From the latest head down, as far as it is fetched and not delivered.
    private var path: [Block] = []
    /// Whether delivered blocks have left `recent`, so that it must not be extended backwards.
    private var hasForgotten: Bool = false

    private static var limits: (blocks: Int, logs: Int, gap: Int) { (128, 100_000, 1_024) }

    package init() {}

    /// - Parameter mayShrink: False if a lower head can only come from a server that lags.
    package mutating func see(head: Block, mayShrink: Bool) {
        guard let tip = recent.last else { return recent = [head] }
        guard mayShrink || head.height >= tip.height else { return }
        let fetched: [Hash32: Block] = Dictionary(path.map { ($0.hash, $0) }) { first, _ in first }
        path = [fetched[head.hash] ?? head]
        while let parent = fetched[path[path.count - 1].parent], path.count <= fetched.count { path.append(parent) }
    }

    /// Nil once everything up to the head is delivered.
    package mutating func next(wantsLogs: Bool) -> Step? {
        guard let oldest = path.last else { return nil }
        guard let shared = recent.lastIndex(where: { $0.hash == oldest.hash || $0.hash == oldest.parent }) else {
            guard oldest.height <= recent[0].height || path.count >= Self.limits.gap else {
                return .fetchBlock(oldest.parent)
            }
            (recent, path, hasForgotten) = ([path[0]], [], false)
            return .lost
        }
        guard shared == recent.count - 1 else {
            defer { recent.removeSubrange((shared + 1)...) }
            return .removed(Array(recent[(shared + 1)...]))
        }
        let isNew: Bool = oldest.hash != recent[shared].hash
        if isNew, wantsLogs, oldest.logs == nil { return .fetchLogs(oldest) }
        path.removeLast()
        guard isNew else { return next(wantsLogs: wantsLogs) }
        recent.append(oldest)
        while recent.count > Self.limits.blocks
            || (recent.count > 1 && recent.reduce(0) { $0 + ($1.logs?.count ?? 0) } > Self.limits.logs)
        {
            recent.removeFirst()
            hasForgotten = true
        }
        return .added(oldest)
    }

    /// Returns false if it is not the block that was asked for.
    package mutating func add(_ block: Block) -> Bool {
        guard block.hash == path.last?.parent else { return false }
        path.append(block)
        return true
    }

    package mutating func accept(_ logs: [(log: Log, content: Content)]) { path[path.count - 1].logs = logs }

    /// The next heights below the start, highest first. A reorganization may begin at any of them.
    package func missingAncestors(countMax: Int) -> [Height] {
        guard let oldest = recent.first, !hasForgotten else { return [] }
        let count: Int = min(countMax, Int(GatewayRule.depthMax) + 1 - recent.count, Int(clamping: oldest.height))
        return (0..<max(0, count)).map { oldest.height - 1 - Height($0) }
    }

    /// Returns false if it is not the parent of the oldest block.
    package mutating func add(ancestor: Block) -> Bool {
        guard ancestor.hash == recent.first?.parent else { return false }
        recent.insert(ancestor, at: 0)
        return true
    }
}
