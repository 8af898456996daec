public import EVM
public import Primitives

extension ForkedState {
    /// What `writes` do to the overlay.
    ///
    /// - Parameter clearedBefore: Accounts whose storage earlier writes have cleared. The overlay does not record that
    ///   from Cancun on, and their slots must not be read from the origin.
    public func overlayWrites<Overlay: OverlayReader>(
        _ writes: StateWrites, clearedBefore: Set<Address>, in overlay: Overlay
    ) throws(Overlay.Failure) -> StateWrites {
        var (accounts, storage): ([StateChanges.AccountChange], [StateChanges.StorageChange]) = ([], [])
        for (address, after) in writes.accounts.sorted(by: { $0.key < $1.key }) {
            let before: Account? = try account(address, in: overlay)
            if before != after { accounts.append(.init(address: address, before: before, after: after)) }
        }
        var destroyed: Set<Address> = writes.cleared
        for (address, slots) in writes.words.sorted(by: { $0.key < $1.key }) {
            if clearedBefore.contains(address) { destroyed.insert(address) }
            // `overlayChanges` reads the earlier words itself.
            storage += slots.sorted { $0.key < $1.key }
                .map { .init(address: address, slot: $0.key, before: 0, after: $0.value) }
        }
        let stored: StateChanges = try overlayChanges(
            StateChanges(accounts: accounts, storage: storage, destroyed: destroyed.sorted()), in: overlay)
        return StateWrites(
            StateChanges(accounts: stored.accounts, storage: stored.storage, destroyed: writes.cleared.sorted()))
    }
}
