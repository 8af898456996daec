public import Chain
public import EVM
public import Primitives

/// The state as a fork stores it, and the values of its origin.
public protocol OverlayReader<Failure>: StateReader {
    /// - Parameter signed: Whether the record must have its evidence.
    func originRecord(_ key: OriginKey, of fork: ForkedState, signed: Bool) throws(Failure) -> OriginRecord
    /// Nil if `code` should be asked instead.
    func originCode(_ hash: Hash32, of fork: ForkedState) throws(Failure) -> Bytes?
}

/// How the state of a fork follows from its origin and from the state that it stores, the overlay.
///
/// The overlay is an ordinary state, so tries, history and rollbacks need not know of forks. It must tell "not written"
/// from "written as nothing", which it does in three ways:
/// - An account that it lacks is the origin's. A deleted account is stored as an empty one.
/// - In a slot, zero and the origin's value change places. So zero means unchanged, and a cleared slot holds its old value.
/// - A contract that SELFDESTRUCT has removed before Cancun is marked in a spare slot of the history contract.
public final class ForkedState: Sendable {
    public let origin: Origin
    /// Nil where only witnesses are read.
    public let source: (any OriginSource)?
    /// The contracts of the genesis, which replace the origin's accounts with all their storage.
    private let replaced: Set<Address>
    private let deletesStorage: Bool
    /// The accounts of the genesis, whose keys are not read from the origin: anybody can replace the key of a development
    /// account on a public chain, and the genesis stores the keys of the others. Nil if no key is read from the origin.
    private let withOwnKeys: Set<Address>?

    /// Nil unless the chain is a fork.
    init?(_ genesis: Genesis) {
        guard let origin = genesis.origin else { return nil }
        (self.origin, source, deletesStorage) = (origin, nil, genesis.rules.hardfork < .cancun)
        replaced = Set(genesis.accounts.filter { !$0.code.isEmpty || !$0.storage.isEmpty }.map(\.address))
        withOwnKeys =
            origin.hasAccountKeys && genesis.rules.hasKlaytnTransactions ? Set(genesis.accounts.map(\.address)) : nil
    }

    public init(_ fork: ForkedState, reading source: any OriginSource) {
        (origin, self.source, replaced, deletesStorage) = (fork.origin, source, fork.replaced, fork.deletesStorage)
        withOwnKeys = fork.withOwnKeys
    }

    /// What a reader that is no witness answers to `OverlayReader.originRecord`.
    public func fetch(_ key: OriginKey, signed: Bool) throws(OriginUnavailable) -> OriginRecord {
        guard let source else { throw OriginUnavailable("\(key) is in the origin of the fork, which is not connected") }
        let value: OriginValue = try source.value(of: key)
        return signed
            ? OriginRecord(value, for: key, of: origin, signedBy: source.signer) : OriginRecord(unsigned: value)
    }

    // MARK: Reading

    public func account<Overlay: OverlayReader>(_ address: Address, in overlay: Overlay) throws(Overlay.Failure)
        -> Account?
    {
        var account: Account? = try overlay.account(address)
        if account == nil { account = try value(.account(address), overlay).account }
        return account?.isEmpty == false ? account : nil
    }

    public func storage<Overlay: OverlayReader>(_ address: Address, _ slot: UInt256, in overlay: Overlay)
        throws(Overlay.Failure) -> UInt256
    {
        Self.swapping(try overlay.storage(address, slot), try originWord(address, slot, overlay))
    }

    public func code<Overlay: OverlayReader>(_ hash: Hash32, in overlay: Overlay) throws(Overlay.Failure) -> Bytes {
        if let code = try overlay.originCode(hash, of: self) { return code }
        return try overlay.code(hash)
    }

    public func blockHash<Overlay: OverlayReader>(_ number: Height, in overlay: Overlay) throws(Overlay.Failure)
        -> Hash32
    {
        if number > origin.pin.number { return try overlay.blockHash(number) }
        return number == origin.pin.number ? origin.pin.hash : try value(.blockHash(number), overlay).word.hash
    }

    private func value<Overlay: OverlayReader>(_ key: OriginKey, _ overlay: Overlay) throws(Overlay.Failure)
        -> OriginValue
    {
        try overlay.originRecord(key, of: self, signed: false).value
    }

    /// What a slot holds until it is written.
    private func originWord<Overlay: OverlayReader>(_ address: Address, _ slot: UInt256, _ overlay: Overlay)
        throws(Overlay.Failure) -> UInt256
    {
        if let withOwnKeys, address == SystemAddress.accountKeys, let owner = StoredKey.owner(of: slot) {
            return try withOwnKeys.contains(owner) ? 0 : value(.keyWord(owner, index: slot.hash[31]), overlay).word
        }
        if address == SystemAddress.beaconRoots || address == SystemAddress.history, slot >= ForkPredeploys.window {
            return try windowWord(address, slot - ForkPredeploys.window, overlay)
        }
        return try inheritsStorage(address, overlay) ? value(.slot(address, slot), overlay).word : 0
    }

    /// What the origin knows, for the code of `ForkPredeploys`.
    private func windowWord<Overlay: OverlayReader>(_ address: Address, _ offset: UInt256, _ overlay: Overlay)
        throws(Overlay.Failure) -> UInt256
    {
        if address == SystemAddress.history {
            guard let number = offset.asUInt64, number <= origin.pin.number else { return 0 }
            return UInt256(try blockHash(number, in: overlay))
        }
        let size: UInt256 = ForkPredeploys.beaconRingSize
        guard offset < size + size else { return 0 }
        // An origin that is itself a fork has the older roots in its own window.
        let timestamp: UInt256 = try value(.slot(address, offset % size), overlay).word
        return try value(.slot(address, timestamp.isZero ? ForkPredeploys.window + offset : offset), overlay).word
    }

    /// Whether the slots that the fork has not written hold the origin's values.
    public func inheritsStorage<Overlay: OverlayReader>(_ address: Address, _ overlay: Overlay)
        throws(Overlay.Failure) -> Bool
    {
        guard !replaced.contains(address) else { return false }
        let account: Account = try value(.account(address), overlay).account
        guard account.hasCode || account.nonce > 0 else { return false }
        guard deletesStorage else { return true }
        return try overlay.storage(SystemAddress.history, Self.destructionSlot(of: address)).isZero
    }

    /// Its own inverse.
    private static func swapping(_ word: UInt256, _ original: UInt256) -> UInt256 {
        word.isZero ? original : word == original ? 0 : word
    }

    private static func destructionSlot(of address: Address) -> UInt256 { UInt256(1) << 255 | UInt256(address) }

    /// The contract whose removal this stored slot marks. Nil for an ordinary slot.
    public func removedContract(markedBy slot: UInt256, of address: Address) -> Address? {
        let contract: Address = .init(lastBytesOf: slot.hash)
        let isMark: Bool =
            deletesStorage && address == SystemAddress.history && slot == Self.destructionSlot(of: contract)
        return isMark ? contract : nil
    }

    // MARK: Writing

    /// What `changes` do to the overlay.
    public func overlayChanges<Overlay: OverlayReader>(_ changes: StateChanges, in overlay: Overlay)
        throws(Overlay.Failure) -> StateChanges
    {
        let storage: [StateChanges.StorageChange] = try overlayStorage(changes, overlay)
        var targets: [(address: Address, after: Account?)] = changes.accounts.map { ($0.address, $0.after) }
        var listed: Set<Address> = Set(targets.map(\.address))
        // A storage trie needs a leaf, even if the account's other fields stay the origin's.
        for change in storage where listed.insert(change.address).inserted {
            targets.append((change.address, try account(change.address, in: overlay)))
        }
        var (accounts, code): ([StateChanges.AccountChange], [StateChanges.NewCode]) = ([], changes.code)
        var hashes: Set<Hash32> = Set(code.map(\.hash))
        for target in targets.sorted(by: { $0.address < $1.address }) {
            let (before, after): (Account?, Account) = (try overlay.account(target.address), target.after ?? Account())
            guard before != after else { continue }
            accounts.append(StateChanges.AccountChange(address: target.address, before: before, after: after))
            // The origin serves code by address, so it could not be fetched again for an account of the overlay.
            guard before == nil, after.hasCode, hashes.insert(after.codeHash).inserted,
                let inherited = try overlay.originCode(after.codeHash, of: self)
            else { continue }
            code.append(StateChanges.NewCode(hash: after.codeHash, code: inherited))
        }
        return StateChanges(
            accounts: accounts, storage: storage, code: code.sorted { $0.hash < $1.hash }, destroyed: changes.destroyed)
    }

    private func overlayStorage<Overlay: OverlayReader>(_ changes: StateChanges, _ overlay: Overlay)
        throws(Overlay.Failure) -> [StateChanges.StorageChange]
    {
        let destroyed: Set<Address> = Set(changes.destroyed)
        var storage: [StateChanges.StorageChange] = []
        for change in changes.storage {
            let (address, slot): (Address, UInt256) = (change.address, change.slot)
            let original: UInt256 = destroyed.contains(address) ? 0 : try originWord(address, slot, overlay)
            let before: UInt256 = try overlay.storage(address, slot)
            storage.append(
                .init(address: address, slot: slot, before: before, after: Self.swapping(change.after, original)))
        }
        for address in deletesStorage ? changes.destroyed : [] where try inheritsStorage(address, overlay) {
            let slot: UInt256 = Self.destructionSlot(of: address)
            storage.removeAll { $0.address == SystemAddress.history && $0.slot == slot }
            storage.append(.init(address: SystemAddress.history, slot: slot, before: 0, after: 1))
        }
        return destroyed.isEmpty ? storage : storage.sorted { ($0.address, $0.slot) < ($1.address, $1.slot) }
    }
}

extension LedgerReader {
    public func originRecord(_ key: OriginKey, of fork: ForkedState, signed: Bool) throws(Failure) -> OriginRecord {
        do { return try fork.fetch(key, signed: signed) } catch { throw .origin(error) }
    }

    public func originCode(_ hash: Hash32, of fork: ForkedState) throws(Failure) -> Bytes? {
        do { return try fork.source?.code(hash) } catch { throw .origin(error) }
    }
}
