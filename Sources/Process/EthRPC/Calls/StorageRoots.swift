import Calls
import Chain
package import Primitives
package import RPCServer

// A fork has no list of the storage that it inherits. What needs all slots of an account is exact, or an error.
extension RPCContext {
    /// The most slots of which a fork computes a root.
    private static var forkedSlotsMax: Int { 100_000 }

    package func storageRoot(of address: Address, at height: Height) throws(RPCError) -> Hash32 {
        guard origin != nil else {
            let proof: AccountProof = try reading { () throws(ChainReadError) in
                try chain.proofWithOverrides(of: address, slots: [], at: height, after: nil)
            }
            return proof.leaf?.storageRoot ?? Header.emptyTrieRoot
        }
        let written: [GenesisAccount.StorageSlot] = try reading { () throws(ChainReadError) in
            try chain.slots(of: address, at: height, countMax: Self.forkedSlotsMax).map { slot throws(ChainReadError) in
                .init(slot: slot, value: try chain.storage(address, slot, at: height))
            }
        }
        guard let inherited = try inheritedStorageRoot(of: address, at: height) else {
            return GenesisAccount(address: address, storage: written.filter { !$0.value.isZero }).leaf.storageRoot
        }
        guard written.isEmpty else {
            throw .server(
                "the storage root of \(address) is unknown: the fork has changed a part of the origin's storage")
        }
        return inherited
    }

    /// The root of the storage that the account has from the origin of a fork. Nil if it has none.
    package func inheritedStorageRoot(of address: Address, at height: Height) throws(RPCError) -> Hash32? {
        guard let origin, try reading({ () throws(ChainReadError) in try chain.inheritsStorage(address, at: height) })
        else { return nil }
        let root: Hash32 = try origin.storageRoot(of: address)
        // Some nodes give an account that does not exist the root zero.
        return root == Header.emptyTrieRoot || root == .zero ? nil : root
    }
}
