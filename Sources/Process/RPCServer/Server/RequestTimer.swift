import NIOCore
import Synchronization

/// The timeout of one request. A method suspends it for work that grows with the state and has limits of its own.
package final class RequestTimer: Sendable {
    static let current: TaskLocal<RequestTimer?> = .init(wrappedValue: nil)

    private let timeout: TimeAmount
    private let state: Mutex<(suspensions: Int, end: NIODeadline)>

    init(_ timeout: TimeAmount) {
        self.timeout = timeout
        state = Mutex((0, .now() + timeout))
    }

    func isOver(at now: NIODeadline) -> Bool { state.withLock { $0.suspensions == 0 && now >= $0.end } }

    /// The current request does not time out until the matching `resume`.
    package static func suspend() { current.get()?.state.withLock { $0.suspensions += 1 } }

    /// Gives the current request its whole timeout again.
    package static func resume() {
        guard let timer = current.get() else { return }
        timer.state.withLock { $0 = ($0.suspensions - 1, .now() + timer.timeout) }
    }
}
