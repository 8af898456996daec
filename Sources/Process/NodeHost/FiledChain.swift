package import Calls
package import Chain
package import EVM
package import EthRPC
package import EthereumChain
package import Primitives
import RPCServer
package import Storage
package import Validation

/// A block of the store as it was before it was written.
package final class BlockAtHand: Sendable {
    let block: Block
    let receipts: [Receipt]
    let senders: [Address]

    init(block: Block, receipts: [Receipt], senders: [Address]) {
        (self.block, self.receipts, self.senders) = (block, receipts, senders)
    }
}

/// A chain in a store's tables, this project's or another's: what both are asked in the same way.
package protocol FiledChain: ChainReader {
    var readers: StoreReaderPool { get }
    /// Nil unless this copy serves one call.
    var session: StateSession? { get }
    /// What need not be read.
    var atHand: [BlockAtHand] { get }
    /// Nil unless the store has only the overlay of a fork.
    var fork: ForkedState? { get }

    /// - Throws: `.notRetained` where the state after that block is not there.
    func checkState(at height: Height) throws(ChainReadError)
}

extension FiledChain {
    package var session: StateSession? { nil }
    package var atHand: [BlockAtHand] { [] }
    package var fork: ForkedState? { nil }

    package func checkState(at height: Height) throws(ChainReadError) {}

    /// As `checkState`, and refuses state that was pruned.
    func checkRetained(at height: Height) throws(ChainReadError) {
        try checkState(at: height)
        // The window moves a moment before the head does.
        guard height < headHeight, height < RequestHold.oldest else { return }
        do { try readers.history.check(height) } catch { throw .notRetained(error.description) }
    }

    package func heightWithTransactions(in range: ClosedRange<Height>, isLowest: Bool) throws(ChainReadError) -> Height?
    {
        try read { view throws(StorageError) in try view.heightWithTransactions(in: range, isLowest: isLowest) }
    }

    package func heightsWithLogs(of addresses: [Address], in range: ClosedRange<Height>, countMax: Int)
        throws(ChainReadError) -> [Height]
    {
        try read { (view) throws(StorageError) in try view.heightsWithLogs(of: addresses, in: range, countMax: countMax)
        }
    }

    package func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry] {
        try read { view throws(StorageError) in try view.entries(query) }
    }

    package func entries(at height: Height) throws(ChainReadError) -> [AddressEntry] {
        try read { view throws(StorageError) in try view.entries(at: height) }
    }

    package func read<Answer: Sendable>(
        _ body: @Sendable (StoreView) throws(StorageError) -> Answer
    ) throws(ChainReadError) -> Answer {
        do {
            return try readers.read(body)
        } catch {
            throw .unreadable("\(error)")
        }
    }

    @inline(__always)
    func readValue<Value>(_ body: (StateSession) throws(StorageError) -> Value) throws(ChainReadError) -> Value {
        do { return try body(session ?? readers.session()) } catch { throw .unreadable("\(error)") }
    }

    /// What needs the tries of a past block.
    package func readFarBack<Answer: Sendable>(
        _ body: @Sendable (StoreView) throws(StorageError) -> Answer
    ) throws(ChainReadError) -> Answer {
        do {
            return try readers.read(body)
        } catch .tooMany(let what, let limit) {
            throw .notRetained("the request needs more than \(limit.grouped) \(what)")
        } catch .noState(let height, let root) {
            throw .notRetained(StorageError.noState(height, signedRoot: root).description)
        } catch {
            throw .unreadable("\(error)")
        }
    }

    package func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32? {
        if let fork, height <= fork.origin.pin.number {
            // What the origin said of a block is the same in every later state.
            return try readOverlay(at: max(height, readers.history.oldest)) { overlay throws(StorageError) in
                try fork.blockHash(height, in: overlay)
            }
        }
        return try read { (view) throws(StorageError) in try view.hash(at: height) }
    }

    package func height(ofBlock hash: Hash32) throws(ChainReadError) -> Height? {
        try read { (view) throws(StorageError) in try view.height(of: hash) }
    }

    package func receipts(at height: Height) throws(ChainReadError) -> [Receipt]? {
        if let known = atHand.first(where: { $0.block.number == height }) { return known.receipts }
        do throws(ChainReadError) {
            // They come of executing the block.
            try checkState(at: max(height, 1) - 1)
        } catch {
            guard try block(at: height)?.transactions.isEmpty != false else { throw error }
        }
        return try read { (view) throws(StorageError) in try view.receipts(at: height) }
    }

    /// As they were recovered when the block was validated.
    package func senders(of block: EthereumBlock) throws(ChainReadError) -> [Address] {
        if let known = atHand.first(where: { $0.block.hash == block.hash }) { return known.senders }
        guard let senders = try read({ (view) throws(StorageError) in try view.senders(at: block.header.number) })
        else {
            throw .unreadable("the senders of block \(block.header.number) are missing from the database")
        }
        return senders
    }

    package func location(ofTransaction hash: Hash32) throws(ChainReadError) -> TransactionLocation? {
        do throws(StorageError) {
            return try readers.nextReader().transaction(hash, atHand: atHand.map(\.block)).map {
                TransactionLocation(height: $0.place.height, index: $0.place.position, transaction: $0.transaction)
            }
        } catch {
            throw .unreadable("\(error)")
        }
    }

    package func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        try sealedAccount(address, at: height)
    }

    package func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        try sealedStorage(address, slot, at: height)
    }

    package func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        try hasSealedStorage(address, at: height)
    }

    package func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        try sealedSlots(of: address, at: height, countMax: countMax)
    }

    package func inheritsStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        guard let fork else { return false }
        try checkRetained(at: height)
        return try readOverlay(at: height) { overlay throws(StorageError) in try fork.inheritsStorage(address, overlay)
        }
    }

    package func addresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address] {
        try sealedAddresses(at: height, countMax: countMax)
    }

    package func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        try sealedStateRoot(at: height, after: writes, on: &layer)
    }

    package func code(_ hash: Hash32) throws(ChainReadError) -> Bytes { try sealedCode(hash) }

    package func proof(of address: Address, slots: [UInt256], at height: Height) throws(ChainReadError) -> AccountProof
    {
        guard fork == nil else {
            throw .notRetained("a fork has no Merkle proofs: its trie holds only what has changed")
        }
        try checkRetained(at: height)
        let stored = try readFarBack { (view) throws(StorageError) in
            try view.proof(of: address, slots: slots, at: height)
        }
        return AccountProof(
            leaf: stored.leaf, nodes: stored.nodes,
            slots: stored.slots.map { AccountProof.Slot(value: $0.value, proof: $0.nodes) })
    }
}

// The state as the store has it, without overrides.
extension FiledChain {
    func sealedAccount(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        try checkRetained(at: height)
        guard let fork else {
            return try readValue { session throws(StorageError) in try session.account(address, at: height) }
        }
        return try readOverlay(at: height) { overlay throws(StorageError) in try fork.account(address, in: overlay) }
    }

    func sealedCode(_ hash: Hash32) throws(ChainReadError) -> Bytes {
        guard let fork else { return try readValue { session throws(StorageError) in try session.code(hash) } }
        return try readOverlay(at: headHeight) { overlay throws(StorageError) in try fork.code(hash, in: overlay) }
    }

    func sealedStorage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        try checkRetained(at: height)
        if let fork {
            return try readOverlay(at: height) { overlay throws(StorageError) in
                try fork.storage(address, slot, in: overlay)
            }
        }
        return try readValue { session throws(StorageError) in try session.storage(address, slot, at: height) }
    }

    func hasSealedStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        try checkRetained(at: height)
        return try readFarBack { (view) throws(StorageError) in try view.hasStorage(address, at: height) }
    }

    func sealedSlots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        try checkRetained(at: height)
        return try readFarBack { (view) throws(StorageError) in
            try view.slots(of: address, at: height, countMax: countMax)
        }
    }

    func sealedAddresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address] {
        try checkRetained(at: height)
        return try readFarBack { (view) throws(StorageError) in try view.addresses(at: height, countMax: countMax) }
    }

    func sealedStateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        try checkRetained(at: height)
        let (changes, settlement): (StateChanges, Settlement) = try step(writes, on: layer, at: height)
        return layer.add(changes, settlement)
    }

    /// The values are read before the tries, because a fork must not hold a connection while it asks its origin.
    private func step(_ writes: StateWrites, on layer: StateLayer, at height: Height) throws(ChainReadError)
        -> (StateChanges, Settlement)
    {
        let changes: StateChanges = try readOverlay(at: height) { overlay throws(StorageError) in
            let state: ChangedLedger<StoredOverlay> = ChangedLedger(overlay, layer)
            return try (fork?.overlayWrites(writes, clearedBefore: layer.writes.cleared, in: state) ?? writes)
                .changes(to: state)
        }
        let settlement: Settlement = try readFarBack { view throws(StorageError) in
            try ChangedLedger(view.ledger(at: height), layer).settlement(of: changes)
        }
        return (changes, settlement)
    }
}
