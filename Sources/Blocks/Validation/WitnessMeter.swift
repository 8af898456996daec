import Chain
import EVM
import Primitives
import Trie

/// Weighs the witness of a block that is executed through it, with the same result as a `RecordingLedger`.
///
/// It is faster, because it answers from flat values. Computing the new roots visits the trie nodes of everything that
/// changed, so only what was read and not changed has to be looked up afterwards.
final class WitnessMeter<Base: LedgerReader>: LedgerReader {
    typealias Failure = Base.Failure

    private struct Cell: Hashable {
        let address: Address
        let slot: UInt256
    }

    private let base: Base
    private var weight = WitnessWeight()
    private var weighed: Set<Hash32> = []
    private var accounts: [Address] = []
    private var cells: [Cell] = []

    init(_ base: Base) { self.base = base }

    /// The weight of `block`, which must have been built or validated through this ledger, and its witness.
    func weight(of block: ValidatedBlock) throws(Failure) -> WitnessWeight {
        let changedAccounts = Set(block.changes.accounts.lazy.map(\.address))
        let changedCells = Set(block.changes.storage.lazy.map { Cell(address: $0.address, slot: $0.slot) })
        do throws(TrieFailure<Failure>) {
            for address in accounts where !changedAccounts.contains(address) {
                _ = try accountLeaf(of: address, root: stateRoot, in: self)
            }
            for cell in cells where !changedCells.contains(cell) {
                _ = try storageWord(of: cell.address, cell.slot, root: stateRoot, in: self)
            }
        } catch {
            throw error.asLedgerFailure
        }
        var whole = weight
        whole.total += block.block.encoding.byteCount
        return whole
    }

    var stateRoot: Hash32 { base.stateRoot }

    func account(_ address: Address) throws(Failure) -> Account? {
        accounts.append(address)
        return try base.account(address)
    }

    func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        cells.append(Cell(address: address, slot: slot))
        return try base.storage(address, slot)
    }

    func code(_ hash: Hash32) throws(Failure) -> Bytes { weighing(try base.code(hash), hash) }

    func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(Failure) -> Bytes {
        weighing(try base.node(hash, at: path, in: owner), hash)
    }

    func beginStagedProof() throws(Failure) {
        weight.verifiesStagedProof = true
        try base.beginStagedProof()
    }

    func stagedChunk(_ hash: Hash32) throws(Failure) -> Bytes { try base.stagedChunk(hash) }
    func endStagedProof(summary: Bytes) { base.endStagedProof(summary: summary) }

    private func weighing(_ preimage: Bytes, _ hash: Hash32) -> Bytes {
        if weighed.insert(hash).inserted { weight.add(preimage) }
        return preimage
    }
}
