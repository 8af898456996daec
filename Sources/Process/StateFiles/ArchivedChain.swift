package import Calls
package import Chain
package import EVM
package import EthRPC
import EthereumChain
package import Primitives
import RPCServer
import Validation

extension StateArchive {
    /// Puts the file's blocks before those of a chain that has `genesis`.
    package func chainAdapter(for genesis: Genesis) throws -> @Sendable (any ChainReader) -> any ChainReader {
        let heights: [Height] = try heights()
        return { ArchivedChain(base: $0, archive: self, genesis: genesis, heights: heights) }
    }
}

extension ChainReader {
    /// Nil unless the block comes from a state file that has a trace of this transaction.
    package func recordedCalls(of transaction: Hash32, at height: Height) throws(ChainReadError) -> CallTracer.Call? {
        guard let loaded = self as? ArchivedChain, loaded.isArchived(height) else { return nil }
        return try loaded.archive.calls(of: transaction)
    }
}

/// A chain whose early blocks are those of a state file. Every method of JSON-RPC reads them like any other block.
///
/// The blocks that the file lacks are shown as derived blocks, which is also how a run of those is saved.
struct ArchivedChain: ChainReader {
    let base: any ChainReader
    let archive: StateArchive
    let genesis: Genesis
    /// Of the blocks that the file has.
    let heights: [Height]

    /// On a fork, the origin has the earlier blocks.
    private var first: Height { genesis.origin.map { $0.pin.number + 1 } ?? 0 }

    func isArchived(_ height: Height) -> Bool { !heights.isEmpty && height >= first && height <= genesis.height }

    private func archived(_ height: Height) throws(ChainReadError) -> DumpedBlock? {
        guard isArchived(height) else { return nil }
        let index: Int = heights.index(from: height)
        let next: DumpedBlock = try archive.block(at: heights[index])
        guard heights[index] > height else { return next }
        let (above, below): (EthereumHeader, EthereumBlock?) = (
            next.block.header, index == 0 ? nil : try archive.block(at: heights[index - 1]).block
        )
        let (model, start): (EthereumHeader, Height) = (
            below?.header ?? above, below.map { $0.header.number + 1 } ?? first
        )
        let step: UInt64 = (above.timestamp - min(above.timestamp, model.timestamp)) / (above.number + 1 - start)
        var header: EthereumHeader = .init(
            parentHash: height > start
                ? above.hash(ofMissing: height - 1) : below?.hash ?? genesis.origin?.pin.hash ?? .zero,
            stateRoot: model.stateRoot, number: height, gasLimit: model.gasLimit,
            timestamp: model.timestamp + step * (height + 1 - start), baseFeePerGas: model.baseFee)
        (header.beneficiary, header.prevRandao) = (model.beneficiary, model.prevRandao)
        if let blobs = genesis.rules.blobs, below != nil {
            header.excessBlobGas = blobs.excess(
                after: model.excessBlobGas ?? 0, used: model.blobGasUsed ?? 0, baseFee: model.baseFee,
                runLength: height - start)
        }
        header.conform(to: genesis.rules)
        return DumpedBlock(derived: header, hash: above.hash(ofMissing: height))
    }

    // MARK: Blocks

    var headHeight: Height { base.headHeight }
    var oldestState: Height { base.oldestState }
    var oldestReceipts: Height { heights.isEmpty ? base.oldestReceipts : first }
    var oldestIndexed: Height { first }
    var hasLogIndex: Bool { base.hasLogIndex }
    var rollbacks: RollbackHistory { base.rollbacks }
    var overrideVersion: Int { base.overrideVersion }
    var withoutOverrides: any ChainReader {
        Self(base: base.withoutOverrides, archive: archive, genesis: genesis, heights: heights)
    }

    func forOneCall() -> Self { Self(base: base.forOneCall(), archive: archive, genesis: genesis, heights: heights) }

    func block(at height: Height) throws(ChainReadError) -> EthereumBlock? {
        guard let found = try archived(height) else { return try base.block(at: height) }
        // A council's headers may have the fields of later hardforks, and its nodes hide some of them.
        guard found.isDerived || found.block.header.extraData.count == Header.extraDataBytes,
            let presentation = try base.block(at: genesis.height)?.header.presentation
        else { return found.block }
        // Only a chain without exact headers changes its own, and those have Prague's fields.
        let header: EthereumHeader = found.block.header
        let hasPragueForm: Bool = header.requestsHash != nil && header.blockAccessListHash == nil
        let mayBeOwn: Bool = !genesis.rules.hasExactHeaders && (found.isDerived || hasPragueForm)
        return mayBeOwn ? found.block.shown(as: presentation) : found.block
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? {
        isArchived(height) ? try block(at: height)?.header : try base.header(at: height)
    }

    func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32? {
        if let found = try archived(height) { found.block.hash } else { try base.hash(ofBlockAt: height) }
    }

    func receipts(at height: Height) throws(ChainReadError) -> [Receipt]? {
        if let found = try archived(height) { found.receipts } else { try base.receipts(at: height) }
    }

    func senders(of block: EthereumBlock) throws(ChainReadError) -> [Address] {
        if let found = try archived(block.header.number) { found.senders } else { try base.senders(of: block) }
    }

    func heightWithTransactions(in range: ClosedRange<Height>, isLowest: Bool) throws(ChainReadError) -> Height? {
        guard range.lowerBound > genesis.height else { return isLowest ? range.lowerBound : range.upperBound }
        return try base.heightWithTransactions(in: range, isLowest: isLowest)
    }

    func milliseconds(at height: Height) throws(ChainReadError) -> UInt64? {
        isArchived(height) ? nil : try base.milliseconds(at: height)
    }

    func height(ofBlock hash: Hash32) throws(ChainReadError) -> Height? {
        if let own = try base.height(ofBlock: hash), !isArchived(own) { return own }
        if let height = (try archive.list(StateArchive.Key.height(ofBlock: hash)) as [Height]).first { return height }
        for next: Height in try archive.list(StateArchive.Key.gaps(near: hash)) {
            let height: Height = next &- 1 &- (try archive.block(at: next).block.header.parentHash.word3 &- hash.word3)
            if try archived(height)?.block.hash == hash { return height }
        }
        return nil
    }

    func emptyRun(at height: Height) throws(ChainReadError) -> ClosedRange<Height>? {
        guard isArchived(height) else { return try base.emptyRun(at: height) }
        let index: Int = heights.index(from: height)
        let end: Height = try heights[index] + (archive.block(at: heights[index]).isDerived ? 1 : 0)
        return height < end ? (index == 0 ? first : heights[index - 1] + 1)...end - 1 : nil
    }

    func location(ofTransaction hash: Hash32) throws(ChainReadError) -> TransactionLocation? {
        if let own = try base.location(ofTransaction: hash) { return own }
        let place: [UInt64] = try archive.list(StateArchive.Key.transaction(hash))
        return place.count < 2 ? nil : TransactionLocation(height: place[0], index: Int(clamping: place[1]))
    }

    func entry(at location: TransactionLocation) throws(ChainReadError) -> BlockEntry? {
        isArchived(location.height) ? nil : try base.entry(at: location)
    }

    func logs(at height: Height, where isWanted: @Sendable (Log) -> Bool) throws(ChainReadError)
        -> (blockHash: Hash32, logs: [IndexedLog])?
    {
        isArchived(height) ? nil : try base.logs(at: height, where: isWanted)
    }

    func heightsWithLogs(of addresses: [Address], in range: ClosedRange<Height>, countMax: Int) throws(ChainReadError)
        -> [Height]
    {
        var found: Set<Height> = Set(try base.heightsWithLogs(of: addresses, in: range, countMax: countMax))
        let wanted: [Address?] = addresses.isEmpty ? [nil] : addresses
        for address in wanted where range.lowerBound <= genesis.height {
            let all: [Height] = try archive.list(StateArchive.Key.logs(of: address))
            found.formUnion(all.lazy.filter { range.contains($0) }.prefix(countMax))
        }
        return Array(found.sorted().prefix(countMax))
    }

    func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry] {
        let own: [AddressEntry] = try base.entries(query)
        guard query.heights.lowerBound <= genesis.height else { return own }
        return query.result(among: try archive.entries(of: query.address) + own)
    }

    func entries(at height: Height) throws(ChainReadError) -> [AddressEntry] {
        isArchived(height) ? [.unknownChanges(at: height)] : try base.entries(at: height)
    }

    func overrides(above height: Height) throws(ChainReadError) -> [Override] { try base.overrides(above: height) }

    func overrides(at height: Height) throws(ChainReadError) -> [Override] { try base.overrides(at: height) }

    func amendments(above height: Height) throws(ChainReadError) -> Amendments { try base.amendments(above: height) }

    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate? {
        try base.certificate(at: height)
    }

    func encodedSealedBlock(at height: Height) throws(ChainReadError) -> Bytes? {
        try base.encodedSealedBlock(at: height)
    }

    // MARK: State

    /// Nil unless the file has the state after this block. A derived block has that of the block before its run.
    func savedState(at height: Height) throws(ChainReadError) -> DumpedState? {
        var block: Hash32? = height == genesis.origin?.pin.number ? genesis.origin?.pin.hash : nil
        if let found = try archived(height) {
            block = found.block.hash
            if let run = try emptyRun(at: height), run.upperBound > height,
                heights[heights.index(from: height)] == run.upperBound
            {
                block = try archived(run.lowerBound)?.block.header.parentHash
            }
        }
        guard let block else { return nil }
        return try archive.state(after: block)
    }

    /// Nil if the state is the chain's own.
    private func state(at height: Height) throws(ChainReadError) -> DumpedState? {
        guard !heights.isEmpty, height + 1 >= first, height < genesis.height else { return nil }
        guard let state = try savedState(at: height) else {
            throw .notRetained(
                "the state of block \(height) is not in the loaded file: save it with --preserve-historical-states")
        }
        return state
    }

    /// A saved state lacks the system contracts, and on a fork all that is still the origin's.
    private func inherits(_ address: Address, isLoaded: Bool) throws(ChainReadError) -> Bool {
        guard genesis.origin != nil, isLoaded else { return genesis.origin != nil || AnvilDump.isChains(address) }
        throw .notRetained("the loaded file lacks this earlier value of \(address)")
    }

    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        guard let state = try state(at: height) else { return try base.account(address, at: height) }
        if let found = state.accounts[address] { return found.isEmpty ? nil : found }
        guard try inherits(address, isLoaded: archive.account(address) != nil) else { return nil }
        return try base.withoutOverrides.account(address, at: genesis.height)
    }

    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        // A file has no mining mode. A rollback reads that before it is refused for its real reason.
        if address == SystemAddress.development, isArchived(height + 1) { return 0 }
        guard let state = try state(at: height) else { return try base.storage(address, slot, at: height) }
        if let found = state.storage[address]?[slot] { return found }
        guard try inherits(address, isLoaded: archive.storage(of: address)[slot] != nil) else { return 0 }
        return try base.withoutOverrides.storage(address, slot, at: genesis.height)
    }

    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        guard let state = try state(at: height) else { return try base.hasStorage(address, at: height) }
        return state.storage[address]?.values.contains { !$0.isZero } ?? false
    }

    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes {
        if let found = try archive.code(hash) { found } else { try base.code(hash) }
    }

    func knownCode(_ hash: Hash32) throws(ChainReadError) -> Bytes? {
        if let found = try archive.code(hash) { found } else { try base.knownCode(hash) }
    }

    func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        if let state = try state(at: height) { return Array(state.storage[address, default: [:]].keys) }
        return try Array(
            Set(base.slots(of: address, at: height, countMax: countMax)).union(archive.storage(of: address).keys))
    }

    func inheritsStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        try base.inheritsStorage(address, at: max(height, genesis.height))
    }

    func addresses(at height: Height, countMax: Int) throws(ChainReadError) -> [Address] {
        if let state = try state(at: height) {
            Array(state.accounts.keys)
        } else {
            try base.addresses(at: height, countMax: countMax)
        }
    }

    private func requireTrie(at height: Height) throws(ChainReadError) {
        if isArchived(height + 1) {
            throw .notRetained("block \(height) is from a state file, which has no state tries")
        }
    }

    func proof(of address: Address, slots: [UInt256], at height: Height) throws(ChainReadError) -> AccountProof {
        try requireTrie(at: height)
        return try base.proof(of: address, slots: slots, at: height)
    }

    func proofWithOverrides(of address: Address, slots: [UInt256], at height: Height, after writes: StateWrites?)
        throws(ChainReadError) -> AccountProof
    {
        try requireTrie(at: height)
        return try base.proofWithOverrides(of: address, slots: slots, at: height, after: writes)
    }

    func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        try requireTrie(at: height)
        return try base.stateRoot(at: height, after: writes, on: &layer)
    }

    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? {
        if height > 0 { try requireTrie(at: height - 1) }
        return try base.witness(ofBlockAt: height)
    }

    func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList? {
        try base.accessList(ofBlockAt: height)
    }
}
