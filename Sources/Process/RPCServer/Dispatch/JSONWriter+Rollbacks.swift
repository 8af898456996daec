package import JSON
import Waiting

extension JSONWriter {
    /// A rollback takes milliseconds, and longer only if it discards thousands of blocks.
    private static let rollbackTimeout: Duration = .seconds(5)
    private static let rollbackInterval: Duration = .milliseconds(1)

    /// Runs `read`, and repeats it if a rollback has removed blocks meanwhile.
    package mutating func writeSteadily(
        despite rollbacks: () -> RollbackHistory, _ read: (inout JSONWriter) -> Void
    ) async {
        let start = mark
        let poll: Poll = Poll(every: Self.rollbackInterval, atMost: Self.rollbackTimeout)
        while true {
            let before: RollbackHistory = rollbacks()
            if !before.isUnderWay {
                read(&self)
                let after: RollbackHistory = rollbacks()
                if after.count == before.count, !after.isUnderWay { return }
            }
            rewind(to: start)
            guard await poll.next() else { break }
        }
        read(&self)
    }
}
