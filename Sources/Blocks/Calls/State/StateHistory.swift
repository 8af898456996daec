public import Chain
public import EVM
public import EthereumChain
public import Primitives
public import Validation

/// Why the chain could not answer. Absence is not an error: readers return nil for it.
public enum ChainReadError: Error, Equatable, Sendable {
    /// Our disk failed; the text is for the operator.
    case unreadable(String)
    /// The answer existed once and is not kept; the text tells the caller what is.
    case notRetained(String)
}

/// The headers of a chain and the state after each of its blocks: all that a call reads.
///
/// Blocks are final, so what was read once stays true. "State at a height" is the state after that block.
public protocol StateHistory: Sendable {
    /// The same chain for many reads in a row. It may keep a database transaction open until it is released.
    func forOneCall() -> Self

    /// The header of the block at that height, or nil above the head.
    func header(at height: Height) throws(ChainReadError) -> EthereumHeader?

    /// The hash of the block at that height, or nil above the head.
    func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32?

    /// What is changed of the genesis' rules in the block above `height` (not above the head).
    func amendments(above height: Height) throws(ChainReadError) -> Amendments

    /// The account in the state at `height` (not above the head), or nil.
    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account?

    /// The word in that slot in the state at `height`; zero where nothing was stored.
    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256

    /// Whether any slot of the account is not zero in the state at `height`.
    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool

    /// The code with that hash; empty for the hash of no code.
    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes

    /// Adds `writes` to `layer`, and returns the root of the state at `height` with that layer on top.
    ///
    /// - Parameter layer: Empty, or the result of earlier calls for the same height.
    func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
}

extension StateHistory {
    public func forOneCall() -> Self { self }

    /// What a reader without tries says.
    public func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        throw .notRetained("the state trie of block \(height) is not available")
    }
}

extension StateHistory {
    /// What a chain says whose rules follow from its genesis alone.
    public func amendments(above height: Height) throws(ChainReadError) -> Amendments { Amendments() }
}
