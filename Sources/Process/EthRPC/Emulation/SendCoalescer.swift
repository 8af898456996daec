import Synchronization
import Waiting

/// Delays automine so that transactions which are sent at the same time share a block.
///
/// anvil waits for a short window after every transaction. By default, this does so only after a pause, and while requests
/// overlap, so a client that sends one transaction after the other does not pay for the window each time.
package final class SendCoalescer: Sendable {
    private static let defaultWindow: Duration = .milliseconds(5)
    private static let windowMax: Duration = .seconds(60)
    /// After this time without a request, it is unknown whether the next ones come in parallel.
    private static let quietPeriod: Duration = .seconds(1)
    /// How long a block waits, after the window, for requests that are still being filled in.
    private static let submissionTimeout: Duration = .milliseconds(500)
    /// So many transactions end the window early.
    private static let transactionsMax: Int = 1_000

    private struct State {
        /// The requests that have not been answered, and those of them that still have transactions to submit.
        var unanswered: Int = 0
        var submitting: Int = 0
        var lastAnswer: ContinuousClock.Instant?
        var expectsParallel: Bool = true
        /// The number of transactions for which the node is delaying its block.
        var held: Int = 0
    }

    private let window: Duration?
    private let state: Mutex<State> = Mutex(State())
    private let changes: ChangeSignal = .init()
    /// Keeps the node's switch in step with `held`.
    private let turn: SendingTurn = .init()

    /// - Parameter window: A window that applies to every block, or nil for the default.
    package init(window: Duration?) { self.window = window.map { min($0, Self.windowMax) } }

    /// A longer window is meant to collect consecutive requests too, so these must not wait for their block.
    var awaitsBlocks: Bool { window ?? .zero <= Self.defaultWindow }

    func beginRequest() {
        state.withLock { state in
            let wasQuiet: Bool = state.lastAnswer.map { $0 + Self.quietPeriod <= .now } ?? true
            if wasQuiet || state.unanswered > 0 { state.expectsParallel = true }
            state.unanswered += 1
            state.submitting += 1
        }
    }

    func endSubmissions() {
        state.withLock { $0.submitting -= 1 }
        changes.notify()
    }

    func endRequest() { state.withLock { ($0.unanswered, $0.lastAnswer) = ($0.unanswered - 1, .now) } }

    /// Delays the node's next block if other transactions may follow the one that is about to be submitted.
    func prepare(_ node: any NodeService, expectingMore: Bool) async {
        await turn.take()
        let delay: Duration? = state.withLock { state in
            let delay: Duration = window ?? (state.expectsParallel ? Self.defaultWindow : .zero)
            guard state.held > 0 || expectingMore || delay > .zero else { return nil }
            state.held += 1
            return state.held == 1 ? delay : nil
        }
        if let delay {
            await node.setCoalescing(true)
            // The block must come even if this request is cancelled or slow.
            Task { await self.release(node, after: delay) }
        }
        await turn.leave()
    }

    private func release(_ node: any NodeService, after delay: Duration) async {
        _ = await changes.wait(atMost: delay) { state.withLock { $0.held >= Self.transactionsMax } }
        _ = await changes.wait(atMost: Self.submissionTimeout) { state.withLock { $0.submitting == 0 } }
        await turn.take()
        state.withLock { ($0.held, $0.expectsParallel) = (0, $0.unanswered > 1) }
        await node.setCoalescing(false)
        await turn.leave()
    }
}
