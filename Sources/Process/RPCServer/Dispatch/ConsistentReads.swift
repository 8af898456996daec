package import JSON
package import Waiting

/// Keeps a response from mixing blocks from before and after a rollback.
package struct ConsistentReads: Sendable {
    private let history: @Sendable () -> RollbackHistory
    private let changes: ChangeSignal
    private let timeout: Duration

    /// A rollback takes milliseconds, and longer only if it discards thousands of blocks.
    package static let defaultTimeout: Duration = .seconds(5)

    /// - Parameters:
    ///   - changes: It must signal the end of every rollback, also of one that has failed.
    ///   - timeout: How long rollbacks may delay a read, from the first one that it meets.
    package init(
        changes: ChangeSignal, timeout: Duration = defaultTimeout, history: @escaping @Sendable () -> RollbackHistory
    ) {
        self.history = history
        self.changes = changes
        self.timeout = timeout
    }

    /// For methods that read no chain.
    package init() { self.init(changes: ChangeSignal()) { RollbackHistory() } }

    /// Runs `read`, and repeats it if a rollback has removed blocks meanwhile. If it throws, nothing is written.
    package func write(to writer: inout JSONWriter, _ read: (inout JSONWriter) -> Void) async throws(RPCError) {
        if attempt(to: &writer, read) { return }
        let end: ContinuousClock.Instant = .now + timeout
        while .now < end, await changes.wait(atMost: end - .now, until: { !history().isUnderWay }) {
            if attempt(to: &writer, read) { return }
        }
        throw .internalError("the chain is being rolled back; try again")
    }

    /// Returns false, and leaves the writer as it was, if a rollback has overlapped the read.
    private func attempt(to writer: inout JSONWriter, _ read: (inout JSONWriter) -> Void) -> Bool {
        let before: RollbackHistory = history()
        guard !before.isUnderWay else { return false }
        let start = writer.mark
        read(&writer)
        let after: RollbackHistory = history()
        if after.count == before.count, !after.isUnderWay { return true }
        writer.rewind(to: start)
        return false
    }
}
