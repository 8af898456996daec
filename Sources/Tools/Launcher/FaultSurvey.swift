internal import Configuration
internal import JSON
internal import NodeAPI
internal import Primitives
internal import Waiting

extension FaultLab {
    /// Rangers have so long to look at the newest block.
    private static let surveyDeadline = Duration.seconds(10)
    private static let surveyInterval = Duration.milliseconds(50)

    /// The faults that any running node knows, once all have finished checking what they have received.
    ///
    /// - Throws: If the absence of a fault would mean nothing: no ranger is running, or a node lags or does not respond.
    public func survey() async throws(TestnetError) -> [Flag] {
        let nodes = try network.requireReachableNodes()
        guard nodes.contains(where: { $0.role == .ranger }) else {
            throw inconclusive("no ranger \(network.absence(of: network.record.rangers))")
        }
        let head: Height = try await call(EthAPI.blockNumber(), on: nodes).max() ?? 0
        let poll: Poll = Poll(every: Self.surveyInterval, atMost: Self.surveyDeadline)
        var checking: [NodeRecord] = nodes
        while let first = checking.first {
            if let reason = try await unfinishedWork(of: first, through: head) {
                guard await poll.next() else { throw inconclusive("\(first.name) \(reason)") }
            } else {
                checking.removeFirst()
            }
        }
        // Who has said that it was a drill has done nothing wrong.
        return try await flags(requiringValidators: true).filter { !$0.isDrill }
    }

    private func inconclusive(_ reason: String) -> TestnetError {
        .operation("cannot check for faults", reason: "\(reason); see \(network.command("status"))")
    }

    private func unfinishedWork(of node: NodeRecord, through head: Height) async throws(TestnetError) -> String? {
        let status: RangerReport = try await call(RangerAPI.status(), on: [node])[0]
        if status.pendingEvidence > 0 { return "is still checking proposals or proofs" }
        if let stopped = status.condition.stopped {
            return stopped.fault == nil ? "has halted at a fault that it has not proven" : nil
        }
        return node.role == .ranger && status.validatedHeight < head
            ? "has validated only up to block \(status.validatedHeight), but the head is block \(head)" : nil
    }
}
