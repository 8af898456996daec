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

    func proofWithOverrides(of address: Address, slots: [UInt256], at height: Height) throws(ChainReadError)
        -> AccountProof
    {
        guard fork == nil else { return try proof(of: address, slots: slots, at: height) }
        try checkRetained(at: height)
        let changes: StateChanges = try addingOverrides(above: height, to: StateChanges(), clearing: [])
        let stored: StoredProof = try readFarBack { (view) throws(StorageError) in
            try view.proof(of: address, slots: slots, at: height, after: changes)
        }
        return AccountProof(
            leaf: stored.leaf, nodes: stored.nodes, slots: stored.slots.map { .init(value: $0.value, proof: $0.nodes) })
    }

    func stateRoot(
        at height: Height, after changes: StateChanges, clearing cleared: Set<Address>
    ) throws(ChainReadError) -> Hash32 {
        try sealedStateRoot(
            at: height, after: addingOverrides(above: height, to: changes, clearing: cleared), clearing: cleared)
    }

    /// The tries know only the sealed state, so the overrides are added to `changes`.
    private func addingOverrides(
        above height: Height, to changes: StateChanges, clearing cleared: Set<Address>
    ) throws(ChainReadError) -> StateChanges {
        guard let state = try overridden(above: height) else { return changes }
        var (accounts, words) = ([Address: Account?](), [Address: [UInt256: UInt256]]())
        for address in state.addresses {
            accounts[address] = .some(try account(address, at: height))
            for slot in state.slots(of: address) where !cleared.contains(address) {
                words[address, default: [:]][slot] = state.storage(address, slot)
            }
        }
        for change in changes.accounts { accounts[change.address] = .some(change.after) }
        for change in changes.storage { words[change.address, default: [:]][change.slot] = change.after }
        var (accountChanges, storageChanges) = ([StateChanges.AccountChange](), [StateChanges.StorageChange]())
        for (address, after) in accounts.sorted(by: { $0.key < $1.key }) {
            let before = try sealedAccount(address, at: height)
            if before != after { accountChanges.append(.init(address: address, before: before, after: after)) }
        }
        for (address, slots) in words.sorted(by: { $0.key < $1.key }) {
            for (slot, after) in slots.sorted(by: { $0.key < $1.key }) {
                let before = cleared.contains(address) ? 0 : try sealedStorage(address, slot, at: height)
                guard before != after else { continue }
                storageChanges.append(.init(address: address, slot: slot, before: before, after: after))
            }
        }
        return StateChanges(accounts: accountChanges, storage: storageChanges)
    }
}
