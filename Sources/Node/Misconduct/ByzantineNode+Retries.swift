import Chain
import Incidents
import Node
import Primitives

// Only the first culprit knows that consensus went past its turn, and the next turn may need other nodes.
extension ByzantineNode {
    /// How many blocks after the head the next attempt comes at the earliest, so that every node learns of it in time.
    private static var retryLead: Height { 3 }
    /// An encoded `Message.injectionRetry` is shorter.
    private static var retryBytesMax: Int { 64 }

    /// Prepares to try a missed injection again, if this node is its first culprit.
    ///
    /// The node has often missed the turn because it is behind. A response to the survey tells it the present height.
    mutating func retry(_ missed: Injection) {
        guard let entry = orders.entry(of: missed), entry.retriesLeft > 0, entry.record.culprits?.first == address
        else { return }
        missedTurns.append(missed)
        show(.survey)
    }

    mutating func beginRetries() {
        guard !missedTurns.isEmpty, node.peers.isEmpty || node.silentPeers.count < node.peers.count else { return }
        let head: Height = node.peers.map(\.head).reduce(node.tail.height, max)
        while let missed = missedTurns.popLast() {
            let height: Height = max(missed.height, head) + Self.retryLead
            if takeRetry(of: missed.id, at: height) {
                perform(.send(.injectionRetry(id: missed.id, height: height), to: node.peers.map(\.number)))
            }
            // Its record now shows the miss.
            orders.update(missed) { _ in }
        }
    }

    /// Returns whether the event was a peer's request to try an injection again, and this node has followed it.
    mutating func takesRetry(from event: Event) -> Bool {
        guard !orders.entries.isEmpty else { return false }
        let message: Message? =
            switch event {
            case .heard(let message, _): message
            case .received(let frame, _) where frame.count <= Self.retryBytesMax:
                try? Message(decoding: frame)
            default: nil
            }
        guard case .injectionRetry(let id, let height) = message else { return false }
        return takeRetry(of: id, at: height)
    }

    /// A peer can only move what this node's own client has injected and not cancelled.
    private mutating func takeRetry(of id: UInt64, at height: Height) -> Bool {
        guard let last = orders.entries.last(where: { $0.injection.id == id }), last.retriesLeft > 0,
            last.record.era == era, height > max(last.injection.height, node.tail.height)
        else { return false }
        var next: Injection = last.injection.moved(to: height)
        (next.slack, next.retriesMax) = (Injection.slackMax, last.retriesLeft - 1)
        take(next)
        return true
    }
}
