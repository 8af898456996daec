package import EVM
import Primitives

/// Puts a block's changes into the tries, and deletes the storage of the contracts that it has destroyed.
///
/// - Returns: The changes with those deletions, if the ledger can list slots. The root is the same either way.
package func settleBlock<Ledger: LedgerReader>(
    _ changes: StateChanges, on ledger: Ledger
) throws(Ledger.Failure) -> (changes: StateChanges, settlement: Settlement) {
    guard !changes.destroyed.isEmpty else { return (changes, try settle(changes, on: ledger)) }
    let byOwner: [Address: [StateChanges.StorageChange]] = Dictionary(grouping: changes.storage, by: \.address)
    let destroyed: Set<Address> = Set(changes.destroyed)
    var storage: [StateChanges.StorageChange] = changes.storage.filter { !destroyed.contains($0.address) }
    var unlisted: Set<Address> = []
    for address in changes.destroyed {
        let known: [StateChanges.StorageChange] = byOwner[address] ?? []
        guard let slots = try ledger.storageSlots(of: address) else {
            unlisted.insert(address)
            storage += known.map { .init(address: address, slot: $0.slot, before: 0, after: $0.after) }
            continue
        }
        storage += known
        for slot in Set(slots).subtracting(known.map(\.slot)).sorted() {
            storage.append(.init(address: address, slot: slot, before: try ledger.storage(address, slot), after: 0))
        }
    }
    storage.removeAll { $0.before == $0.after }
    storage.sort { ($0.address, $0.slot) < ($1.address, $1.slot) }
    let whole: StateChanges = StateChanges(accounts: changes.accounts, storage: storage, code: changes.code)
    return (whole, try settle(whole, on: ledger, clearing: unlisted))
}
