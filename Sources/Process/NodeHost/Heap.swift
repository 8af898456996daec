import CMachine

/// How a node's memory is got from the system.
package enum Heap {
    /// About what a full block takes for a moment.
    private static let keptBytesMax: Int32 = 32 << 20

    /// Keeps freed memory for the next block. glibc would give it back, and the system clears each page before its next use.
    package static func keepBetweenBlocks() { firetower_keep_heap(keptBytesMax) }
}
