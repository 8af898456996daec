package import ChainClient

/// What a feature does for a node that joins a running network.
package struct MembershipHooks: Sendable {
    package typealias AfterStart = @Sendable (NodeRecord, LocalNetwork) async throws(TestnetError) -> Void
    package typealias BeforeVote =
        @Sendable (NodeRecord, LocalNetwork, ChainClient) async throws(TestnetError) -> String?

    /// Runs when a new node responds.
    let afterStart: AfterStart?
    /// Runs before the council votes a node in, and may return a line for the user.
    let beforeVote: BeforeVote?

    package init(afterStart: AfterStart? = nil, beforeVote: BeforeVote? = nil) {
        (self.afterStart, self.beforeVote) = (afterStart, beforeVote)
    }
}
