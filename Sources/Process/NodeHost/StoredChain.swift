import Calls
import Chain
import ChainClient
import EVM
package import EthRPC
import EthereumChain
package import Primitives
package import RPCServer
import Storage
import ToolProfiles
package import Validation

/// The sealed chain as JSON-RPC reads it, from the disk of this node.
struct StoredChain: FiledChain {
    let chain: ChainSpec
    let readers: StoreReaderPool
    /// Nil where no node of ours writes the chain.
    var board: Board?
    /// The newest block that this node shows.
    let head: @Sendable () -> Height
    /// The rollbacks of a chain that no node of ours writes.
    var foreignRollbacks: @Sendable () -> RollbackHistory = { RollbackHistory() }
    var showsOverrides: Bool
    private(set) var session: StateSession?
    /// What PREVRANDAO returns in calls at a fork's pinned block. The header that stands in for it lacks that value.
    var pinnedRandao: Hash32?
    private var presentation: HeaderPresentation
    let overriddenStates: Memo<OverrideKey, OverriddenState> = Memo(generationMax: 8)

    init(
        chain: ChainSpec, readers: StoreReaderPool, board: Board? = nil, tool: ToolProfile = .geth,
        head: @escaping @Sendable () -> Height
    ) {
        (self.chain, self.readers, self.board, self.head) = (chain, readers, board, head)
        showsOverrides = chain.rules.hasOverrides
        presentation = HeaderPresentation(under: chain.rules.hardfork)
        presentation.omitsLaterFields = tool.omitsLaterHeaderFields && !chain.rules.hasExactHeaders
    }

    var headHeight: Height { head() }
    var rollbacks: RollbackHistory { board?.rollbacks ?? foreignRollbacks() }
    var atHand: [BlockAtHand] { board?.atHand ?? [] }
    var fork: ForkedState? { chain.fork }
    var oldestState: Height { max(chain.genesis.height, readers.history.oldest) }
    var oldestReceipts: Height { chain.genesis.height == 0 ? 0 : chain.genesis.height + 1 }
    var hasLogIndex: Bool { true }
    /// The heights up to any other genesis are empty, or an `ArchivedChain` serves them.
    var oldestIndexed: Height {
        fork != nil || board == nil && chain.genesis.start.stateFile != nil ? oldestReceipts : 0
    }

    func forOneCall() -> StoredChain {
        var copy: StoredChain = self
        copy.session = readers.session()
        return copy
    }

    func checkState(at height: Height) throws(ChainReadError) {
        let first: Height = chain.genesis.height
        guard height < first else { return }
        throw .notRetained("the state of block \(height) is before the fork at block \(first): ask the origin")
    }

    func block(at height: Height) throws(ChainReadError) -> EthereumBlock? {
        // `follow` lacks the blocks of a state file, and must not show empty ones instead. Calls need a head, though.
        if board == nil, chain.genesis.start.stateFile != nil, height <= chain.genesis.height, height < headHeight {
            return nil
        }
        return try storedBlock(at: height)?.shown(as: presentation)
    }

    private func storedBlock(at height: Height) throws(ChainReadError) -> EthereumBlock? {
        if let known = atHand.first(where: { $0.block.number == height }) { return EthereumBlock(known.block) }
        return try read { (view) throws(StorageError) -> EthereumBlock? in
            if let block = try view.block(at: height) {
                guard let pin = block.extension.pin, pin.number == 0 else { return EthereumBlock(block) }
                return EthereumBlock(block).named(pin.hash)
            }
            guard let run = try view.run(containing: height) else { return nil }
            let header: Header = run.derivedHeader(at: height, under: chain.rules)
            return EthereumBlock(withoutWithdrawals: EthereumHeader(header)).named(run.hash(at: height))
        }
    }

    func entry(at location: TransactionLocation) throws(ChainReadError) -> BlockEntry? {
        guard !atHand.contains(where: { $0.block.number == location.height }) else { return nil }
        let place: TransactionPlace = TransactionPlace(height: location.height, position: location.index)
        return try read { [presentation] view throws(StorageError) -> BlockEntry? in
            guard let (sender, receipt) = try view.receipt(at: place), let stored = try view.header(at: place.height),
                let hash = try view.hash(at: place.height)
            else { return nil }
            var header: EthereumHeader = EthereumHeader(stored)
            header.presentation = presentation
            return BlockEntry(header: header, blockHash: hash, sender: sender, receipt: receipt)
        }
    }

    func logs(at height: Height, where isWanted: @Sendable (Log) -> Bool) throws(ChainReadError)
        -> (blockHash: Hash32, logs: [IndexedLog])?
    {
        try read { view throws(StorageError) -> (Hash32, [IndexedLog])? in
            guard let logs = try view.logs(at: height, where: isWanted) else { return nil }
            return try view.hash(at: height).map { ($0, logs) }
        }
    }

    func emptyRun(at height: Height) throws(ChainReadError) -> ClosedRange<Height>? {
        try read { (view) throws(StorageError) in try view.run(containing: height) }
            .map { $0.header.number + 1...$0.height }
    }

    private func terms(at height: Height) throws(ChainReadError) -> BlockTerms? {
        if let known = atHand.first(where: { $0.block.number == height }) {
            return BlockTerms(known.block.header, known.block.extension.amendments)
        }
        return try readValue { session throws(StorageError) in try session.terms(at: height, under: chain.rules) }
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? {
        var header: Header? = try terms(at: height)?.header
        if let pinnedRandao, height == chain.genesis.origin?.pin.number {
            header?.prevRandao = pinnedRandao
            header?.difficulty = chain.rules.difficulty(prevRandao: pinnedRandao)
        }
        return header.map { EthereumHeader($0) }
    }

    func amendments(above height: Height) throws(ChainReadError) -> Amendments {
        try terms(at: height)?.amendments ?? Amendments()
    }

    func overrides(at height: Height) throws(ChainReadError) -> [Override] {
        guard chain.rules.hasOverrides else { return [] }
        if let known = atHand.first(where: { $0.block.number == height }) {
            return known.block.extension.cheats.overrides
        }
        return try read { (view) throws(StorageError) in try view.extension(at: height)?.cheats.overrides ?? [] }
    }

    func milliseconds(at height: Height) throws(ChainReadError) -> UInt64? {
        try read { (view) throws(StorageError) -> UInt64? in
            guard let time = try view.extension(at: height)?.timestampMilliseconds else { return nil }
            return try view.header(at: height).map { $0.timestamp &* 1_000 &+ time % 1_000 }
        }
    }

    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate? {
        try read { (view) throws(StorageError) in try view.certificate(at: height) }
    }

    func encodedSealedBlock(at height: Height) throws(ChainReadError) -> Bytes? {
        try read { (view) throws(StorageError) in try view.encodedCertifiedBlock(at: height) }
    }

    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? {
        guard fork == nil else {
            throw .notRetained("a fork has no execution witnesses: its trie holds only what has changed")
        }
        guard height > 0 else { return nil }
        let spec: ChainSpec = try spec(forExecuting: height)
        return try readFarBack { (view) throws(StorageError) -> ExecutionWitness? in
            guard let block = try view.block(at: height) else { return nil }
            let recorder = WitnessRecorder(try view.ledger(at: height - 1))
            let senders = try view.senders(at: height)
            do throws(ValidationFailure<StorageError>) {
                _ = try execute(block, from: senders, reading: recorder, on: spec)
            } catch {
                // The witness of an invalid block ends with the transaction that cannot run, and proves that.
                if case .unreadable(let failure) = error { throw failure }
            }
            return recorder.witness
        }
    }

    func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList? {
        guard height > chain.genesis.height else { return nil }
        let spec: ChainSpec = try spec(forExecuting: height)
        return try readFarBack { (view) throws(StorageError) -> BlockAccessList? in
            guard let block = try view.block(at: height) else { return nil }
            let senders: [Address]? = try view.senders(at: height)
            let ledger: PastState = PastState(view, after: height - 1)
            do throws(ValidationFailure<StorageError>) {
                return try effects(of: block, from: senders, reading: ledger, on: spec).accessList
            } catch {
                if case .unreadable(let failure) = error { throw failure }
                // A sealed block whose transactions cannot run has no list.
                return nil
            }
        }
    }

    /// The rules of the block at `height`. Throws if the state before it is not retained.
    private func spec(forExecuting height: Height) throws(ChainReadError) -> ChainSpec {
        try checkRetained(at: height - 1)
        var spec: ChainSpec = chain.amended(by: try amendments(above: height - 1))
        spec.eras = try read { [genesis = chain.genesis] (view) throws(StorageError) in
            try view.eras(of: genesis.identity)
        }
        return spec
    }
}

extension StoreReaderPool {
    /// The chain in this store, if no node of this process writes it.
    package func reader(
        of chain: ChainSpec, head: @escaping @Sendable () -> Height,
        rollbacks: @escaping @Sendable () -> RollbackHistory = { RollbackHistory() }
    ) -> any ChainReader {
        var reader: StoredChain = StoredChain(chain: chain, readers: self, head: head)
        reader.foreignRollbacks = rollbacks
        return reader
    }
}
