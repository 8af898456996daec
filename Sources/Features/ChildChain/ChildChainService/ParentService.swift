public import Primitives

/// What a node knows of the chain above its own.
public protocol ParentService: Sendable {
    /// JSON-RPC of a node there, as anybody may see it.
    var node: String { get }
    /// What is wrong between the two chains, in words; nil where nothing is.
    var trouble: String? { get }
    /// The account by which this node carries letters and commitments; nil where others do that.
    var relayAccount: Address? { get }
    /// Blocks of this chain from one commitment to the next, at most.
    var period: Height { get }

    /// Follows a rollback of the root chain now, instead of at the next poll.
    ///
    /// - Returns: The block that this node has rolled back to. Nil if it has nothing to discard.
    func followRollback() async throws -> Height?

    /// The last block that this chain has committed to there.
    ///
    /// - Throws: Where the parent does not answer, or does not know this chain.
    func committedHeight() async throws -> Height
}
