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
        func members() throws(TestnetError) -> Membership {
            Membership(try network.requireLauncher(to: "\(motion)", instead: "add"), executable: "", hooks: membership)
            { _ in }
        }
        switch motion {
        case .addNew(let name), .add(let name):
            var members: Membership = try members()
            _ = try await members.join(name)
        case .remove(let name): try await members().leave(name)
        case .set(let parameter, let values): try await network.vote(on: parameter, for: values)
        }
    }
}
