import Synchronization

/// What waits for a thread that a disk may hold up for long: at most so much, and the newest of it.
final class Backlog<Element: Sendable>: Sendable {
    private let countMax: Int
    private let waiting = Mutex<[Element]>([])

    init(countMax: Int) {
        self.countMax = countMax
    }

    var isEmpty: Bool { waiting.withLock { $0.isEmpty } }

    /// - Returns: Whether nothing waited before: somebody has to `take` it.
    func add(_ elements: [Element]) -> Bool {
        waiting.withLock { waiting in
            let wasEmpty = waiting.isEmpty
            waiting += elements
            waiting.removeFirst(max(0, waiting.count - countMax))
            return wasEmpty
        }
    }

    /// Everything that waits, the oldest first. Nothing does afterwards.
    func take() -> [Element] {
        waiting.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
    }
}
