package import ChainClient

/// What a feature does for a node that joins or leaves a running network.
package struct MembershipHooks: Sendable {
    package typealias Hook = @Sendable (NodeRecord, any NetworkView) async throws(TestnetError) -> Void
    package typealias BeforeVote =
        @Sendable (NodeRecord, any NetworkView, ChainClient) async throws(TestnetError) -> String?

    /// Runs when a new node responds.
    let afterStart: Hook?
    /// Runs before the council votes a node in, and may return a line for the user.
    let beforeVote: BeforeVote?
    /// Runs when a node that is being removed has stopped. If it throws, the node's files are kept.
    let beforeRemoval: Hook?

    package init(afterStart: Hook? = nil, beforeVote: BeforeVote? = nil, beforeRemoval: Hook? = nil) {
        (self.afterStart, self.beforeVote, self.beforeRemoval) = (afterStart, beforeVote, beforeRemoval)
    }
}
