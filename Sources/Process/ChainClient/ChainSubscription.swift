import ChainAccess
package import Coordination
import JSON
import NodeAPI
import Primitives
import Waiting

/// Receives a chain's changes through a request that the node holds until the next one. Other servers are polled.
package struct ChainSubscription: Sendable {
    private let chain: ChainClient
    private let change: ChainChange
    private let hold: Duration
    /// It has a connection of its own, which a cancellation closes.
    private var client: RPCClient?
    private var cursor: UInt64?
    private var isPolling: Bool = false

    private static let pollInterval: Duration = .milliseconds(50)
    private static let retryInterval: Duration = .milliseconds(250)
    private static let responseTimeout: Duration = .seconds(2)

    /// - Parameter hold: The longest time that `next` waits for a change.
    package init(_ chain: ChainClient, to change: ChainChange = .block, hold: Duration = .milliseconds(250)) {
        (self.chain, self.change, self.hold) = (chain, change, hold)
    }

    /// Returns false only if the node says that nothing has changed since the previous call. After a failure, the
    /// caller's next read reports the error or fails over.
    @discardableResult
    package mutating func next() async -> Bool {
        if client?.address != chain.address {
            (client, cursor, isPolling) = (
                NodeSelector.client(chain.address, timeout: hold + Self.responseTimeout), nil, false
            )
        }
        if let client, !isPolling {
            do {
                let seen: UInt64? = cursor
                cursor = try await client.cancellableResult(of: CoordinationAPI.waitForChange(change, cursor, hold))
                return cursor != seen
            } catch {
                (cursor, isPolling) = (nil, error.rejection == .unknownMethod)
            }
        }
        // A node that has failed, or that lacks the method, sends no event.
        await pause(isPolling ? Self.pollInterval : Self.retryInterval)
        return true
    }
}
