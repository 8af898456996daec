import ChainAccess
import ChainClient
package import Coordination
import JSON
import NodeAPI
import Primitives

extension NetworkView {
    /// How much longer than its own timeout a coordinator may take to respond.
    private static var responseMargin: Duration { .seconds(5) }

    /// Returns once every reachable node has all that any of them had, and they are connected
    /// (Sources/Node/Coordination/README.md).
    ///
    /// - Parameters:
    ///   - node: The coordinator. By default, one on the side of a partition that has the most validators.
    ///   - syncing: The nodes whose long sync it waits for, besides the coordinator. Nil stands for all.
    ///   - timeout: Nil to wait for as long as the late nodes make progress.
    @discardableResult
    package func barrier(
        through node: NodeRecord? = nil, includingServices: Bool = false, awaiting syncing: [NodeRecord]? = [],
        timeout: Duration? = nil
    )
        async throws(TestnetError) -> (position: Position, absent: [Absence])
    {
        var candidates: ArraySlice<NodeRecord> = await preferringSynced(
            node.map { [$0] } ?? Links(self).groups.first ?? [])[...]
        let names: [String]? = syncing?.map(\.name)
        let start: ContinuousClock.Instant = .now
        var patience: Patience = Patience(timeout ?? Readiness.deadline, from: start)
        while let coordinator = candidates.first {
            let slice: Duration = max(
                .milliseconds(1),
                min(NetworkOperation.timeout, timeout.map { start + $0 - .now } ?? NetworkOperation.timeout))
            let request: RPCRequest<BarrierReceipt> = CoordinationAPI.wait(slice, !includingServices, names)
            do throws(ChainError) {
                let result: BarrierReceipt = try await client(coordinator, timeout: slice + Self.responseMargin)
                    .cancellableResult(of: request)
                return (result.position, result.absent)
            } catch {
                guard !Task.isCancelled else { throw .waitGivenUp }
                if case .rejected(let rejection) = error, rejection.data == "incomplete" {
                    // In "block 5 of 9", only the first number shows progress.
                    let sign: String = rejection.message.split(separator: " of ").map { $0.drop(while: \.isNumber) }
                        .joined()
                    guard patience.isOver(timeout == nil ? sign : nil, at: .now) else { continue }
                    throw .operation(
                        "the network has not caught up", reason: "\(rejection.message). See \(command("status"))")
                }
                candidates.removeFirst()
                if candidates.isEmpty { throw TestnetError(error) }
            }
        }
        throw unavailable()
    }
}

extension LocalNetwork {
    /// Continues a paused node, with the link faults that are in force now.
    package func resume(_ node: NodeRecord) async throws(TestnetError) {
        try await setPaused(false, node)
        try await Links(self).update(node)
    }
}
