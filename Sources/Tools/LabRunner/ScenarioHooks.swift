internal import Lab
package import Launcher

/// What the installed features do for the network of a scenario.
package struct ScenarioHooks: Sendable {
    let membership: [MembershipHooks]
    /// Starts what belongs to a new network besides its nodes, such as shards.
    let afterUp: @Sendable (LocalNetwork) async throws -> Void

    package init(membership: [MembershipHooks], afterUp: @escaping @Sendable (LocalNetwork) async throws -> Void) {
        (self.membership, self.afterUp) = (membership, afterUp)
    }

    /// Has the council vote, and returns when the result is in force.
    func decide(_ motion: CouncilMotion, on network: any NetworkView) async throws(TestnetError) {
        let council: CouncilVoting = .init(network, hooks: membership) { _ in }
        var redundancy: String?
        switch motion {
        case .addNew(let name), .add(let name): redundancy = try await council.voteIn(network.record.node(name))
        case .remove(let name): redundancy = try await council.voteOut(name)
        case .set(let parameter, let values): try await network.vote(on: parameter, for: values)
        }
        if let redundancy { throw .refused("cannot vote", reason: redundancy) }
    }
}
