/// Follows the era of a chain, and recognizes responses from a node that is behind one that responded earlier.
///
/// A node that has not followed a rollback yet shows discarded blocks, so its responses must be ignored.
package struct EraTracker: Sendable {
    /// After this many ignored responses in a row, the network was created again and is not merely behind.
    package static let defaultLaggingReadsMax: Int = 100

    private(set) var era: UInt64
    private(set) var isNodeBehind: Bool = false
    private var laggingReads: Int = 0
    private let laggingReadsMax: Int

    init(era: UInt64 = 0, laggingReadsMax: Int = defaultLaggingReadsMax) {
        (self.era, self.laggingReadsMax) = (era, laggingReadsMax)
    }

    /// Returns whether a response from `era` can be used.
    ///
    /// - Parameter isShorter: Whether the node lacks blocks of that era which were already read.
    mutating func accept(era: UInt64, isShorter: Bool = false) -> Bool {
        laggingReads = era < self.era || isShorter ? laggingReads + 1 : 0
        isNodeBehind = laggingReads > 0 && laggingReads <= laggingReadsMax
        if !isNodeBehind { self.era = era }
        return !isNodeBehind
    }
}
