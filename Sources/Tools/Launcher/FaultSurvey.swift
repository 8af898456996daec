internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import JSON
internal import Primitives
internal import Waiting

extension FaultLab {
    /// Rangers have so long to look at the newest block.
    private static let surveyDeadline = Duration.seconds(10)
    private static let surveyInterval = Duration.milliseconds(50)

    /// What the running rangers have flagged, once each of them has looked at every block that there is now: that none
    /// has flagged anything means something only then.
    ///
    /// - Throws: Where no ranger runs, or one does not get there.
    public func survey() async throws(TestnetError) -> [Flag] {
        let nodes = network.record.nodes.filter { network.isRunning($0) }
        guard !nodes.isEmpty else { throw network.isDown }
        let rangers = nodes.filter { $0.role == .ranger }
        guard !rangers.isEmpty else {
            throw .operation(
                "cannot check for faults",
                reason: "no ranger is running; see \(network.command("status"))")
        }
        let heads = try await call(.blockNumber, on: nodes)
        let head = heads.compactMap(\.unsigned).max() ?? 0
        let poll: Poll = Poll(every: Self.surveyInterval, atMost: Self.surveyDeadline)
        while let (ranger, checked) = try await laggard(among: rangers, below: head) {
            guard await poll.next() else {
                throw .operation(
                    "cannot check for faults",
                    reason:
                        "\(ranger) has validated only up to block \(checked), but the head is block \(head); see "
                        + network.command("status"))
            }
        }
        // Who has said that it was a drill has done nothing wrong.
        return try await flags().filter { !$0.isDrill }
    }

    /// A ranger that has not looked at block `head` yet. One that has found a wrong block looks no further.
    private func laggard(
        among rangers: [NodeRecord], below head: Height
    ) async throws(TestnetError) -> (name: String, checked: Height)? {
        for (ranger, status) in zip(rangers, try await call(.rangerStatus, on: rangers)) {
            let checked = try await onChain { () throws(ChainError) in try status.field("validatedHeight").uint64() }
            let hasStopped = status["stopped"].map { !$0.isNull } ?? false
            if checked < head, !hasStopped { return (ranger.name, checked) }
        }
        return nil
    }
}
