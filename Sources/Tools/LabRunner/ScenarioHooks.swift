package import Launcher

/// What the installed features do for the network of a scenario.
package struct ScenarioHooks: Sendable {
    let membership: [MembershipHooks]
    /// Starts what belongs to a new network besides its nodes, such as shards.
    let afterUp: @Sendable (LocalNetwork) async throws -> Void

    package init(membership: [MembershipHooks], afterUp: @escaping @Sendable (LocalNetwork) async throws -> Void) {
        (self.membership, self.afterUp) = (membership, afterUp)
    }
}
