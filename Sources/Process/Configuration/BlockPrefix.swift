package import Chain
package import Primitives

/// The start of one of the origin's blocks, which a fork of its parent executes again as its own first block.
package struct BlockPrefix: Hashable, Sendable {
    package var transactions: [Transaction] = []
    /// They give the block the origin's header fields.
    package var changes: [Override.Change] = []
    /// How the last transaction ended on the origin.
    package var succeeded: Bool = false
    package var gasUsed: Gas = 0

    package init() {}
}
