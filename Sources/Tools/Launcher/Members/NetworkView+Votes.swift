package import Chain
internal import Configuration
package import Governance
internal import Incidents
package import Primitives

extension NetworkView {
    /// Has all validators vote for new values of a parameter, and returns when the vote has passed.
    ///
    /// - Returns: The first block with the new values, or 0 if they apply at once.
    @discardableResult
    package func vote(on parameter: ChainParameter, for values: [UInt256], from start: HeightWish? = nil)
        async throws(TestnetError) -> Height
    {
        guard try rules().hasParameterVotes else {
            throw .operation(
                "the council cannot vote on \(parameter.name)",
                reason: "this chain was created without parameter votes; to start over with a new chain: "
                    + command("reset"))
        }
        let ballot: Ballot = .init(self, through: try await voice(else: "start the vote"))
        var height: Height = 0
        if let start { height = start.height(from: try await ballot.head()) }
        try await ballot.decide(.set(parameter, values, from: height))
        return height
    }

    /// Has all validators vote to approve or remove a service partner, and returns when the vote has passed.
    ///
    /// - Returns: The account that receives the partner's rewards, or nil if it was removed.
    @discardableResult
    package func vote(for change: PartnerChange) async throws(TestnetError) -> Address? {
        let failure: String = "the council cannot vote on \(change.kind.rawValue)"
        if let reason = PartnerChange.obstacle(under: try rules()) { throw .operation(failure, reason: reason) }
        let ballot: Ballot = .init(self, through: try await voice(else: "start the vote"))
        // A mistyped address must not look like a successful removal.
        if change.kind == .remove, try await !ballot.partners().services.contains(change.service) {
            throw .operation(failure, reason: "\(change.service) is not a partner")
        }
        try await ballot.decide(.partner(change))
        let (services, payees) = try await ballot.partners()
        return zip(services, payees).first { $0.0 == change.service }?.1
    }

    /// A running node to ask and to send votes through: one that has the whole chain.
    func voice(
        except node: NodeRecord? = nil, else purpose: String
    ) async throws(TestnetError) -> NodeRecord {
        let diagnosis: Diagnosis = await diagnosis()
        let current: [NodeRecord] = records(
            of: diagnosis.current.filter { ($0.status?.servedHeight ?? 0) + Self.lagMax >= diagnosis.head ?? 0 }
        )
        .filter { $0 != node }
        // The excepted node may be the only one with the latest blocks.
        let other: NodeRecord? = records(of: diagnosis.current).first { $0 != node }
        guard let voice = current.first(where: { $0.role == .council }) ?? current.first ?? other else {
            if reachableNodes.isEmpty, mayRun(record.nodes) { throw unavailable() }
            throw .operation(
                "cannot \(purpose)",
                reason: "no other node is responding; see \(command("status")), and start stopped nodes with "
                    + command("up"))
        }
        return voice
    }

    /// Blocks that a node may be behind the others and still count as up to date.
    private static var lagMax: Height { 2 }
}
