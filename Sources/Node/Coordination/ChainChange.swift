/// What ends a wait on a chain.
package enum ChainChange: String, CaseIterable, Sendable {
    /// A block with transactions, a cheat code, a rollback or a proven fault.
    case state
    /// Those, and any other block.
    case block
}
