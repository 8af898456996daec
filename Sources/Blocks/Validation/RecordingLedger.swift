package import Chain
import Crypto
public import EVM
public import Primitives
public import Trie

/// Passes on what another ledger says and keeps every preimage that it takes to say it again: the witness.
///
/// Accounts and storage are read through the tries, not from flat values, for that is how a `WitnessLedger` will
/// have to read them. A class because reading records; used by one run at a time.
public final class RecordingLedger<Base: LedgerReader>: LedgerReader {
    public typealias Failure = Base.Failure

    private let base: Base
    private var recorded: Set<Hash32> = []
    private var preimages: [Bytes] = []
    private var stagedProof: [Bytes] = []
    private var originRecords: [OriginKey: OriginRecord] = [:]
    /// Nil if the witness may have any size.
    private var weight: WitnessWeight?

    public init(_ base: Base) {
        self.base = base
    }

    /// For executing `block`. If `rules` bound its witness, every read fails from the one that exceeds the bound.
    package init(_ base: Base, for block: Block, under rules: ChainRules) {
        self.base = base
        weight = rules.boundsWitness(of: block) ? WitnessWeight(total: block.encoding.byteCount) : nil
    }

    /// In the order of first use, each once. If a staged proof was verified, its chunks and its summary follow.
    public var witness: [Bytes] { stagedProof.isEmpty ? preimages : preimages + stagedProof }

    /// Set once the witness exceeds its bound. This is then the block's fault, whatever the failed read led to.
    package var overflow: BlockFault? { weight?.fault }

    public var stateRoot: Hash32 { base.stateRoot }

    public func account(_ address: Address) throws(Failure) -> Account? {
        do throws(TrieFailure<Failure>) {
            return try accountLeaf(of: address, root: stateRoot, in: self)?.account
        } catch {
            throw error.asLedgerFailure
        }
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        do throws(TrieFailure<Failure>) {
            return try storageWord(of: address, slot, root: stateRoot, in: self)
        } catch {
            throw error.asLedgerFailure
        }
    }

    public func code(_ hash: Hash32) throws(Failure) -> Bytes { try record(try base.code(hash), hash) }

    public func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(Failure) -> Bytes {
        try record(try base.node(hash, at: path, in: owner), hash)
    }

    public func originRecord(_ key: OriginKey, of fork: ForkedState, signed: Bool) throws(Failure) -> OriginRecord {
        if let known = originRecords[key] { return known }
        let found: OriginRecord = try base.originRecord(key, of: fork, signed: true)
        if let evidence = found.evidence { _ = try record(evidence, keccak256(evidence)) }
        originRecords[key] = found
        return found
    }

    public func originCode(_ hash: Hash32, of fork: ForkedState) throws(Failure) -> Bytes? {
        guard let code = try base.originCode(hash, of: fork) else { return nil }
        return try record(code, hash)
    }

    public func beginStagedProof() throws(Failure) {
        // A block verifies at most one, but an invalid block is executed twice.
        stagedProof = []
        weight?.verifiesStagedProof = true
        try requireRoom()
        try base.beginStagedProof()
    }

    public func stagedChunk(_ hash: Hash32) throws(Failure) -> Bytes {
        let chunk = try base.stagedChunk(hash)
        stagedProof.append(chunk)
        return chunk
    }

    public func endStagedProof(summary: Bytes) {
        stagedProof.append(summary)
        base.endStagedProof(summary: summary)
    }

    private func record(_ preimage: Bytes, _ hash: Hash32) throws(Failure) -> Bytes {
        try requireRoom()
        guard recorded.insert(hash).inserted else { return preimage }
        preimages.append(preimage)
        weight?.add(preimage)
        try requireRoom()
        return preimage
    }

    private func requireRoom() throws(Failure) {
        guard overflow == nil else { throw .malformedNode(stateRoot) }
    }
}
