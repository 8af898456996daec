public import EVM
public import Primitives

/// A state that keeps the data of a staged proof apart from everything else that a block reads.
///
/// A contract that re-executes the block takes the outcome of that proof as given and does not read the data. So the data
/// must not count towards `BlockBounds`, and must be removable from a witness.
public protocol StagedProofReader<Failure>: StateReader {
    /// Called before the block verifies a staged proof, and before a contract takes its outcome as given.
    func beginStagedProof() throws(Failure)
    /// The code whose keccak is `hash`.
    func stagedChunk(_ hash: Hash32) throws(Failure) -> Bytes
    /// Called after the verification, with what is needed besides the chunks to repeat it.
    func endStagedProof(summary: Bytes)
}

extension StagedProofReader {
    public func beginStagedProof() throws(Failure) {}
    public func stagedChunk(_ hash: Hash32) throws(Failure) -> Bytes { try code(hash) }
    public func endStagedProof(summary: Bytes) {}
}
