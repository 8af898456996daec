public import Synchronization

/// What was worked out lately, for any thread.
///
/// Two generations: when the young one is full it becomes the old one, and what was not asked for since is dropped. A
/// stranger with many keys can slow us, never fill our memory.
public final class Memo<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline let generationMax: Int
    @usableFromInline let generations: Mutex<(young: [Key: Value], old: [Key: Value])>

    /// - Parameter generationMax: At least so many of the latest values are kept, and at most twice as many.
    @inlinable
    public init(generationMax: Int) {
        precondition(generationMax > 0, "a memo holds something")
        self.generationMax = generationMax
        generations = Mutex(([:], [:]))
    }

    @inlinable
    public subscript(key: Key) -> Value? {
        if let young = generations.withLock({ $0.young[key] }) { return young }
        guard let old = generations.withLock({ $0.old[key] }) else { return nil }
        keep(old, for: key)
        return old
    }

    /// What is known, or else what `compute` gives. Two threads that ask at once may both compute.
    @inlinable
    public func value<Failure>(for key: Key, _ compute: () throws(Failure) -> Value) throws(Failure) -> Value {
        if let known = self[key] { return known }
        let value = try compute()
        keep(value, for: key)
        return value
    }

    @inlinable
    public func keep(_ value: Value, for key: Key) {
        generations.withLock { generations in
            if generations.young.count >= generationMax {
                swap(&generations.old, &generations.young)
                generations.young.removeAll(keepingCapacity: true)
            }
            generations.young[key] = value
        }
    }
}
