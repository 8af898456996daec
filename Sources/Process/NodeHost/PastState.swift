import Chain
import EVM
package import Primitives
package import Storage
import Trie
import Validation

/// The flat state after a block of the past: enough to run calls and blocks, not to prove anything.
package struct PastState: LedgerReader {
    private let view: StoreView
    private let height: Height
    // Nobody asks a state without tries for its root.
    let stateRoot = Hash32.zero

    package init(_ view: StoreView, after height: Height) { (self.view, self.height) = (view, height) }

    func account(_ address: Address) throws(StorageError) -> Account? { try view.account(address, at: height) }
    func storage(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        try view.storage(address, slot, at: height)
    }
    func code(_ hash: Hash32) throws(StorageError) -> Bytes { try view.code(hash) }
    func hasStorage(_ address: Address) throws(StorageError) -> Bool { try view.hasStorage(address, at: height) }
    func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(StorageError) -> Bytes {
        throw .malformedNode(hash)
    }
}
