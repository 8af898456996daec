public import Primitives

/// A node key that is in use at two addresses (faults.md C17), because two processes hold it.
///
/// It accuses nobody by itself. What twins say may contradict each other; that convicts them then.
public struct KeyClash: Sendable, Hashable {
    public var address: Address
    /// Where the key was seen first, and where last, as host:port.
    public var first, second: String
    /// How often it was noticed.
    public var count: Int
    fileprivate var notedAt, seenAt: Duration

    /// - Parameter notedAt: When it was last worth a word, by the node's clock.
    public init(address: Address, first: String, second: String, count: Int = 1, notedAt: Duration) {
        (self.address, self.first, self.second) = (address, first, second)
        (self.count, self.notedAt, seenAt) = (count, notedAt, notedAt)
    }
}

/// The keys that are in use at two places.
public struct KeyBook: Sendable {
    /// A second process dials every few seconds, so a clash that is not seen for this long has ended.
    static let lifetime: Duration = .seconds(15)
    public static let clashesMax = 64
    /// A clash that goes on is noted so often at most.
    static let notePeriod = Duration.seconds(10)
    /// A second connection this soon after the first is two nodes that dial each other at the same time.
    public static let settlingTime = Duration.seconds(3)

    private var clashes: [KeyClash] = []

    public init() {}

    public func clashes(at now: Duration) -> [KeyClash] { clashes.filter { now - $0.seenAt < Self.lifetime } }

    /// Counts a clash. Returns whether it is worth a word.
    public mutating func clash(of address: Address, _ first: String, _ second: String, at now: Duration) -> Bool {
        clashes = clashes(at: now)
        guard let index = clashes.firstIndex(where: { $0.address == address }) else {
            clashes.append(KeyClash(address: address, first: first, second: second, notedAt: now))
            if clashes.count > Self.clashesMax { clashes.removeFirst() }
            return true
        }
        (clashes[index].count, clashes[index].seenAt) = (clashes[index].count + 1, now)
        guard now - clashes[index].notedAt >= Self.notePeriod else { return false }
        clashes[index].notedAt = now
        return true
    }
}
