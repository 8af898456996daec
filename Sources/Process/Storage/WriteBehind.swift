/// Values by key: the changed ones, which the file does not have yet, and some that were read from it lately.
///
/// Changed values stay until `freeze` and `settle`. The others live in two generations: when the young one is full it becomes
/// the old one, and the old one is let go. A value found in the old one moves to the young one, so what is used
/// stays; that keeps the right things as well as a linked list would, at the cost of a dictionary.
struct WriteBehind<Key: Hashable, Value> {
    /// What the file lacks, and no flush has taken yet.
    private(set) var pending: [Key: Value] = [:]
    /// What the current flush is writing.
    private var frozen: [Key: Value] = [:]

    private var young: [Key: Value] = [:]
    private var old: [Key: Value] = [:]
    private var youngCost = 0
    /// The cost that one generation may reach.
    private let generationCostMax: Int
    private let cost: (Value) -> Int

    /// - Parameters:
    ///   - cleanCostMax: The cost of values kept although the file has them.
    ///   - cost: What a value costs, in the unit of the limits.
    init(cleanCostMax: Int, cost: @escaping (Value) -> Int = { _ in 1 }) {
        generationCostMax = cleanCostMax / 2
        self.cost = cost
    }

    mutating func value(_ key: Key) -> Value? {
        if let value = pending[key] { return value }
        if let value = frozen[key] { return value }
        if let value = young[key] { return value }
        guard let value = old.removeValue(forKey: key) else { return nil }
        remember(value, for: key)
        return value
    }

    /// Whether the current flush writes this key.
    func isFrozen(_ key: Key) -> Bool { frozen[key] != nil }

    /// Notes a value that the file does not have.
    mutating func change(_ key: Key, to value: Value) {
        pending[key] = value
    }

    /// Notes a value that the file has.
    mutating func remember(_ value: Value, for key: Key) {
        if youngCost >= generationCostMax {
            old = young
            young = Dictionary(minimumCapacity: old.count)
            youngCost = 0
        }
        youngCost += cost(value)
        if let before = young.updateValue(value, forKey: key) { youngCost -= cost(before) }
    }

    /// A flush takes everything that is pending.
    mutating func freeze() {
        precondition(frozen.isEmpty, "one flush ends before the next begins")
        (frozen, pending) = (pending, [:])
    }

    /// The file now has everything that was frozen.
    mutating func settle() {
        for (key, value) in frozen {
            old.removeValue(forKey: key)
            remember(value, for: key)
        }
        frozen = [:]
    }

    /// Replaces a pending value after a rollback. Nil means that the frozen or stored value is current again.
    mutating func revert(_ key: Key, to value: Value?) {
        pending[key] = value
    }

    /// Drops the cached value of a key whose row was rewritten.
    mutating func invalidate(_ key: Key) {
        old.removeValue(forKey: key)
        if let dropped = young.removeValue(forKey: key) { youngCost -= cost(dropped) }
    }
}
