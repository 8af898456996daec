public import Synchronization

/// What was worked out lately, for any thread.
///
/// Two generations: when the young one is full it becomes the old one, and what was not asked for since is dropped. A
/// stranger with many keys can slow us, never fill our memory.
public final class Memo<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline let generationMax: Int
    @usableFromInline let cost: (@Sendable (Value) -> Int)?
    @usableFromInline let generations: Mutex<(young: [Key: Value], youngCost: Int, old: [Key: Value])>

    /// - Parameters:
    ///   - generationMax: The limit of each generation's total cost. A value that costs more is not kept.
    ///   - cost: The size of a value, at least 1. Without it, every value costs 1.
    @inlinable
    public init(generationMax: Int, cost: (@Sendable (Value) -> Int)? = nil) {
        precondition(generationMax > 0, "a memo holds something")
        (self.generationMax, self.cost) = (generationMax, cost)
        generations = Mutex(([:], 0, [:]))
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
        let added: Int = cost?(value) ?? 1
        guard added <= generationMax else { return }
        generations.withLock { generations in
            if generations.youngCost + added > generationMax {
                swap(&generations.old, &generations.young)
                generations.young.removeAll(keepingCapacity: true)
                generations.youngCost = 0
            }
            let replaced: Value? = generations.young.updateValue(value, forKey: key)
            generations.youngCost += added - (replaced.map { cost?($0) ?? 1 } ?? 0)
        }
    }
}
