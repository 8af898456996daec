public import Primitives

/// A log with its place in its block.
public struct IndexedLog: Sendable {
    /// `position` is that of the transaction, and `logIndex` counts through the block.
    public typealias Place = (log: Log, position: Int, logIndex: Int)

    public let place: Place
    public let transaction: Hash32

    public init(_ place: Place, transaction: Hash32) { (self.place, self.transaction) = (place, transaction) }

    /// The accepted logs, in order.
    ///
    /// - Parameter logs: Those of each transaction of a block.
    public static func places(in logs: [[Log]], where isWanted: (Log) -> Bool) -> [Place] {
        var (found, logIndex): ([Place], Int) = ([], 0)
        for (position, own) in logs.enumerated() {
            for log in own {
                if isWanted(log) { found.append((log, position, logIndex)) }
                logIndex += 1
            }
        }
        return found
    }
}
