import Calls
import Chain
import EVM
import EthRPC
import Primitives
import RPCServer
import Storage
import Validation

/// Identifies the overrides of the block after `height`.
struct OverrideKey: Hashable, Sendable {
    let height: Height
    let rollbackCount: Int
}

// As in anvil, the state at a height includes the cheat codes that were used while that block was the head.
extension StoredChain {
    var withoutOverrides: any ChainReader {
        var sealed = self
        sealed.showsOverrides = false
        return sealed
    }

    var overrideVersion: Int { showsOverrides ? board?.overrideVersion ?? 0 : 0 }

    func overrides(above height: Height) throws(ChainReadError) -> [Override] {
        guard showsOverrides else { return [] }
        if let pending = board?.pendingOverrides(above: height) { return pending.overrides }
        return try read { (view) throws(StorageError) in try view.overrides(at: height + 1) }
    }

    /// Nil if the state at `height` is the sealed one.
    func overridden(above height: Height) throws(ChainReadError) -> OverriddenState? {
        guard showsOverrides else { return nil }
        if let pending = board?.pendingOverrides(above: height) {
            return pending.overrides.isEmpty ? nil : pending.state
        }
        guard height < headHeight else { return nil }
        let key = OverrideKey(height: height, rollbackCount: rollbacks.count)
        let state = try overriddenStates.value(for: key) { () throws(ChainReadError) in
            OverriddenState(try overrides(above: height))
        }
        return state.isEmpty ? nil : state
    }

    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        let state = try overridden(above: height)
        let sealed = try sealedAccount(address, at: height)
        guard let state else { return sealed }
        return try state.account(address, before: sealed) { () throws(ChainReadError) in
            try hasSealedStorage(address, at: height)
        }
    }

    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        if let word = try overridden(above: height)?.storage(address, slot) { return word }
        return try sealedStorage(address, slot, at: height)
    }

    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        if try overridden(above: height)?.writesStorage(of: address) == true { return true }
        return try hasSealedStorage(address, at: height)
    }

    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes {
        if let code = try overridden(above: headHeight)?.code(hash) { return code }
        return try sealedCode(hash)
    }

    func knownCode(_ hash: Hash32) throws(ChainReadError) -> Bytes? {
        if let code = try overridden(above: headHeight)?.code(hash) { return code }
        return try readOverlay(at: headHeight) { overlay throws(StorageError) -> Bytes? in
            do throws(StorageError) {
                if let fork { return try fork.code(hash, in: overlay) }
                return try overlay.code(hash)
            } catch {
                guard case .unknownCode = error else { throw error }
                return nil
            }
        }
    }

    func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        let added = try overridden(above: height)?.slots(of: address) ?? []
        return Array(Set(try sealedSlots(of: address, at: height, countMax: countMax) + added))
    }

    func addresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address] {
        let added = try overridden(above: height)?.addresses ?? []
        return Array(Set(try sealedAddresses(at: height, countMax: countMax) + added))
    }

    func proofWithOverrides(of address: Address, slots: [UInt256], at height: Height, after writes: StateWrites?)
        throws(ChainReadError) -> AccountProof
    {
        guard fork == nil else { return try proof(of: address, slots: slots, at: height) }
        try checkRetained(at: height)
        var layer: StateLayer = StateLayer()
        for step in try [overrideWrites(above: height), writes].compactMap({ $0 }) {
            _ = try sealedStateRoot(at: height, after: step, on: &layer)
        }
        let stored: StoredProof = try readFarBack { [layer] (view) throws(StorageError) in
            try view.proof(of: address, slots: slots, at: height, under: layer)
        }
        return AccountProof(
            leaf: stored.leaf, nodes: stored.nodes, slots: stored.slots.map { .init(value: $0.value, proof: $0.nodes) })
    }

    func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        // The tries know only the sealed state, so the first step includes the overrides.
        let overrides: StateWrites? = layer.stateRoot == nil ? try overrideWrites(above: height) : nil
        return try sealedStateRoot(at: height, after: overrides?.followed(by: writes) ?? writes, on: &layer)
    }

    /// Nil if the state at `height` is the sealed one.
    private func overrideWrites(above height: Height) throws(ChainReadError) -> StateWrites? {
        guard let state = try overridden(above: height) else { return nil }
        var writes: StateWrites = StateWrites()
        for address in state.addresses {
            writes.set(try account(address, at: height), at: address)
            for slot in state.slots(of: address) {
                if let word = state.storage(address, slot) { writes.set(word, in: slot, of: address) }
            }
        }
        return writes
    }
}
