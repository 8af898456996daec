public import Primitives

/// How often the chain has gone back, and how far: whoever remembers blocks by their height asks what still holds.
public struct RollbackHistory: Sendable {
    /// Counts them.
    public private(set) var count = 0
    /// Whether blocks are going at this moment.
    public private(set) var isUnderWay = false
    /// Of those that went further back than all later ones: its number, and the last block that stayed. Ascending in both.
    private var lowest: [(number: Int, height: Height)] = []

    public init() {}

    /// The chain begins to go back.
    public mutating func begin() { isUnderWay = true }

    /// It has failed to.
    public mutating func callOff() { isUnderWay = false }

    /// The chain goes on from `height`.
    public mutating func add(to height: Height) {
        isUnderWay = false
        count += 1
        while let last = lowest.last, last.height >= height { lowest.removeLast() }
        lowest.append((count, height))
    }

    /// The highest block that has stayed all the time since there were `count` of them; nil where all have.
    public func lastKept(since count: Int) -> Height? { lowest.first { $0.number > count }?.height }
}
