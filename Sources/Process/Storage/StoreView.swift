public import Chain
public import EVM
public import Primitives
internal import Trie

/// All tables over one connection.
final class Tables {
    let meta: MetaTable
    let blocks: BlockTables
    let state: StateTables
    let history: HistoryTables
    let trieHistory: TrieHistoryTables
    let reports: ReportTables
    let votes: VoteTable
    let councils: CouncilTable
    let eras: EraTable
    let replay: ReplayTable
    let logs: LogIndexTable
    let addresses: AddressIndexTable
    let database: Database
    let path: String

    init(_ database: Database) {
        (self.database, path) = (database, database.path)
        meta = MetaTable(database)
        blocks = BlockTables(database, meta)
        state = StateTables(database)
        history = HistoryTables(database)
        trieHistory = TrieHistoryTables(database)
        reports = ReportTables(database)
        votes = VoteTable(database)
        councils = CouncilTable(database)
        eras = EraTable(database)
        replay = ReplayTable(database)
        logs = LogIndexTable(database)
        addresses = AddressIndexTable(database)
    }
}

/// The chain at one moment: blocks, any past state, proofs, and what rangers found.
///
/// Nothing that is read is served unchecked: headers, code, trie nodes and proofs against their hashes, the rest
/// against checksums.
public struct StoreView {
    let tables: Tables
    /// The blocks above `flushedHeight`, ascending.
    let recent: [RecentBlock]
    /// The height whose state the state tables hold.
    let flushedHeight: Height
    /// The highest block that may have history rows. It is above `flushedHeight` while a flush is under way.
    let historyHeight: Height
    /// The highest block that can be read.
    public let headHeight: Height
    /// The highest block whose state can be read.
    public let stateHeight: Height
    /// Nil for the store's owner, which does not ask for the same past tries repeatedly.
    let undoCache: UndoCache?

    /// - Parameter headHeight: Nil to see blocks as far as their state is known.
    init(
        tables: Tables, recent: [RecentBlock], flushedHeight: Height, historyHeight: Height? = nil,
        headHeight: Height? = nil, undoCache: UndoCache? = nil
    ) {
        self.undoCache = undoCache
        self.historyHeight = historyHeight ?? flushedHeight
        self.tables = tables
        self.recent = Array(recent.drop { $0.height <= flushedHeight })
        self.flushedHeight = flushedHeight
        stateHeight = self.recent.last?.lastHeight ?? flushedHeight
        self.headHeight = headHeight ?? stateHeight
    }

    // MARK: Blocks

    /// The header of block `height`, or nil if there is none yet.
    public func header(at height: Height) throws(StorageError) -> Header? {
        guard let row = try row(at: height) else { return try run(containing: height)?.derivedHeader(at: height) }
        return try tables.blocks.header(row, at: height)
    }

    func stateRoot(at height: Height) throws(StorageError) -> Hash32? {
        guard let row = try row(at: height) else { return try run(containing: height)?.header.stateRoot }
        return try tables.blocks.stateRoot(row, at: height)
    }

    /// Block `height` of a chain that a `ForeignStore` holds, or nil if there is none yet.
    public func foreignBlock(at height: Height) throws(StorageError) -> ForeignBlock? {
        guard let row = try row(at: height) else { return nil }
        guard let body = try tables.blocks.body(at: height) else { throw missing("body of block \(height)") }
        return ForeignBlock(
            hash: row.hash, header: row.header, transactions: body, rest: row.extension, seals: row.certificate)
    }

    /// What block `height` carries beside Ethereum's fields. A derived block has that of its sealed block.
    public func `extension`(at height: Height) throws(StorageError) -> BlockExtension? {
        guard let row = try row(at: height) else { return try run(containing: height)?.extension }
        return try tables.blocks.extension(row, of: try tables.blocks.header(row, at: height))
    }

    public func hash(at height: Height) throws(StorageError) -> Hash32? {
        guard height <= headHeight else { return nil }
        if height == 0, let pin = try pin(), pin.number == 0 { return pin.hash }
        if let hash = try tables.blocks.hash(at: height) { return hash }
        return try run(containing: height)?.hash(at: height)
    }

    /// The height of the block with this hash, or nil if it is not in the chain.
    public func height(of hash: Hash32) throws(StorageError) -> Height? {
        if let height = try tables.blocks.height(of: hash) { return height <= headHeight ? height : nil }
        return try height(ofDerivedBlock: hash)
    }

    /// Header, extension, hash and certificate of block `height`, without its transactions.
    public func head(at height: Height) throws(StorageError) -> ChainHead? {
        guard let row = try row(at: height) else { return nil }
        let header = try tables.blocks.header(row, at: height)
        return ChainHead(
            header: header, extension: try tables.blocks.extension(row, of: header), hash: row.hash,
            certificate: try tables.blocks.certificate(row, at: height))
    }

    /// The councils of the chain of `genesis` and `eras`, up to that after the head. Above a head that is frozen, blocks
    /// that are only followed tell.
    public func councils(since genesis: Genesis, _ eras: Eras) throws(StorageError) -> ProvenCouncils {
        var councils = ProvenCouncils(genesis)
        var decisions = eras.decisions.map(\.recovery)[...]
        for change in try councilChanges(countMax: .max) where change.height <= headHeight {
            while let next = decisions.first, next.height < change.height { councils.begin(decisions.removeFirst()) }
            guard let head = try head(at: change.height) else { throw missing("block \(change.height)") }
            councils.follow(head)
        }
        for decision in decisions { councils.begin(decision) }
        try tables.reports.scanFollowed(above: headHeight) { outline throws(StorageError) in
            guard outline.extension.nextCouncil != nil, let block = try followed(at: outline.height).first else {
                return
            }
            councils.follow(ChainHead(block.block, certificate: block.certificate))
        }
        return councils
    }

    /// The lowest or the highest block in `range` that may have transactions. Nil if all are empty.
    public func heightWithTransactions(in range: ClosedRange<Height>, isLowest: Bool) throws(StorageError) -> Height? {
        guard range.lowerBound <= headHeight else { return nil }
        return try tables.blocks.heightWithBody(in: range.clamped(to: 0...headHeight), isLowest: isLowest)
    }

    /// The certificate of block `height`; nil for genesis, which nobody sealed.
    public func certificate(at height: Height) throws(StorageError) -> CommitCertificate? {
        guard let row = try row(at: height) else { return nil }
        return try tables.blocks.certificate(row, at: height)
    }

    public func block(at height: Height) throws(StorageError) -> Block? {
        guard let row = try row(at: height) else { return nil }
        guard let body = try tables.blocks.body(at: height) else { throw missing("body of block \(height)") }
        return try tables.blocks.block(row, body: body, at: height)
    }

    /// Block and certificate in the encoding of `CertifiedBlock`, copied as they lie there: what a peer that syncs
    /// is sent. Nil for genesis, which has no certificate and needs no sending, and above the head.
    public func encodedCertifiedBlock(at height: Height) throws(StorageError) -> Bytes? {
        guard let row = try row(at: height), let certificate = row.certificate else { return nil }
        guard let body = try tables.blocks.body(at: height) else { throw missing("body of block \(height)") }
        var encoder = RLPEncoder(capacity: body.count + row.header.count + certificate.count + 256)
        encoder.list { list in
            list.append(row.encoding(with: body))
            list.appendRaw(certificate)
        }
        return encoder.bytes
    }

    /// One receipt a transaction of block `height`.
    public func receipts(at height: Height) throws(StorageError) -> [Receipt]? {
        guard height <= headHeight else { return nil }
        if let receipts = try tables.blocks.receipts(at: height) { return receipts }
        return try run(containing: height).map { _ in [] }
    }

    /// The sender and the receipt of one transaction. Nil if the chain has no transaction at `place`.
    public func receipt(at place: TransactionPlace) throws(StorageError) -> (sender: Address, receipt: PlacedReceipt)? {
        place.height <= headHeight ? try tables.blocks.receipt(at: place.height, position: place.position) : nil
    }

    /// The logs of block `height` that `isWanted` accepts. Only their transactions are decoded. Nil if it has no row.
    public func logs(at height: Height, where isWanted: (Log) -> Bool) throws(StorageError) -> [IndexedLog]? {
        guard height <= headHeight, let all = try tables.blocks.logs(at: height) else { return nil }
        let wanted: [IndexedLog.Place] = IndexedLog.places(in: all, where: isWanted)
        let positions: [Int] = Set(wanted.map(\.position)).sorted()
        let found: [Transaction] =
            wanted.isEmpty ? [] : try tables.blocks.transactions(at: height, positions: positions)
        guard found.count == positions.count else { throw missing("body of block \(height)") }
        let hashes: [Int: Hash32] = Dictionary(uniqueKeysWithValues: zip(positions, found.map(\.hash)))
        return wanted.compactMap { place in hashes[place.position].map { IndexedLog(place, transaction: $0) } }
    }

    /// Who sent each transaction of block `height`, as was found when it was validated.
    public func senders(at height: Height) throws(StorageError) -> [Address]? {
        guard height <= headHeight else { return nil }
        if let senders = try tables.blocks.senders(at: height) { return senders }
        return try run(containing: height).map { _ in [] }
    }

    /// Where the transaction with this hash, or this sender's hash, stands, or nil if it is in no block.
    ///
    /// - Parameter atHand: Blocks of this chain that need not be read.
    public func place(ofTransaction hash: Hash32, atHand: [Block] = []) throws(StorageError) -> TransactionPlace? {
        try transaction(hash, atHand: atHand)?.place
    }

    /// The transaction with this hash, or this sender's hash, and where it stands, or nil if it is in no block.
    public func transaction(
        _ hash: Hash32, atHand: [Block] = []
    ) throws(StorageError) -> (transaction: Transaction, place: TransactionPlace)? {
        var candidates = try tables.state.candidates(for: hash)
        for block in recent {
            candidates += block.positions(of: hash).map { (height: block.height, position: $0) }
        }
        for candidate in candidates where candidate.height <= headHeight {
            var found = atHand.first { $0.number == candidate.height }?.transactions.dropFirst(candidate.position).first
            if found == nil {
                found = try tables.blocks.transaction(
                    at: candidate.height, position: candidate.position, expecting: hash)
            }
            guard let transaction = found else { throw missing("body of block \(candidate.height)") }
            guard transaction.hash == hash || transaction.senderHash == hash else { continue }
            return (transaction, TransactionPlace(height: candidate.height, position: candidate.position))
        }
        return nil
    }

    func row(at height: Height) throws(StorageError) -> BlockTables.Row? {
        height <= headHeight ? try tables.blocks.row(at: height) : nil
    }

    func missing(_ what: String) -> StorageError {
        .corrupted(path: tables.path, what: what, expected: "a row", found: "none")
    }

    // MARK: State

    /// The account after block `height`, or nil if there was none.
    public func account(_ address: Address, at height: Height) throws(StorageError) -> Account? {
        try checkState(at: height)
        for block in recent.reversed() where block.height <= height {
            if let change = block.change(of: address) { return change.after }
        }
        if height < historyHeight, let before = try tables.history.account(address, at: height) { return before }
        return try tables.state.account(address)
    }

    /// The word in `slot` of `address` after block `height`.
    public func storage(
        _ address: Address, _ slot: UInt256, at height: Height
    ) throws(StorageError) -> UInt256 {
        try checkState(at: height)
        for block in recent.reversed() where block.height <= height {
            if let change = block.change(of: address, slot) { return change.after }
        }
        if height < historyHeight, let before = try tables.history.word(address, slot, at: height) { return before }
        return try tables.state.word(address, slot)
    }

    /// Every slot of `address` that may hold something after block `height`, each once, in no order: those that ever
    /// did.
    ///
    /// - Throws: `.tooMany` where there are more than `countMax`.
    public func slots(of address: Address, at height: Height, countMax: Int) throws(StorageError) -> [UInt256] {
        try checkState(at: height)
        var found = Set(try tables.state.slots(of: address, countMax: countMax + 1))
        if height < historyHeight {
            found.formUnion(try tables.history.slots(of: address, countMax: countMax + 1))
        }
        for block in recent where block.height <= height { found.formUnion(block.slots(of: address)) }
        guard found.count <= countMax else { throw .tooMany("slots of \(address)", countMax: countMax) }
        return Array(found)
    }

    /// Every account that may exist after block `height`, each once, in no order.
    ///
    /// - Throws: `.tooMany` if there are more than `countMax`.
    public func addresses(at height: Height, countMax: Int) throws(StorageError) -> [Address] {
        try checkState(at: height)
        var found = Set(try tables.state.addresses(countMax: countMax + 1))
        found.formUnion(
            try tables.history.accountsChanged(above: height, through: historyHeight, countMax: countMax + 1))
        for block in recent where block.height <= height { found.formUnion(block.changes.accounts.map(\.address)) }
        guard found.count <= countMax else { throw .tooMany("accounts", countMax: countMax) }
        return Array(found)
    }

    /// The code with this hash, of any height.
    public func code(_ hash: Hash32) throws(StorageError) -> Bytes {
        if hash == Account.emptyCodeHash { return [] }
        for block in recent { if let code = block.code(hash) { return code } }
        guard let code = try tables.state.code(hash) else { throw .unknownCode(hash) }
        return code
    }

    func checkState(at height: Height) throws(StorageError) {
        guard height <= stateHeight else { throw .unknownHeight(height, head: stateHeight) }
        guard height < flushedHeight, let oldest = try tables.meta.height(.prunedHeight) else { return }
        try HistoryWindow(oldest: oldest).check(height)
    }

    // MARK: Councils

    /// The council that seals the block at `height`; nil for that of the genesis.
    public func council(sealing height: Height) throws(StorageError) -> Council? {
        try tables.councils.council(sealing: height)
    }

    /// The first changes of the council, ascending.
    public func councilChanges(
        countMax: Int = CouncilHistory.stepsMax
    ) throws(StorageError) -> [CouncilHandover] {
        try tables.councils.changes(countMax: countMax)
    }

    // MARK: Reports

    /// The most followed blocks that are read for one height.
    public static let rivalsMax = 16

    /// All proven faults of one kind from `height` up, lowest first.
    public func faults(kind: String, from height: Height = 0) throws(StorageError) -> [StoredFault] {
        try tables.reports.faults(kind: kind, from: height)
    }

    /// The faults that were proven last, in that order.
    public func newestFaults(countMax: Int) throws(StorageError) -> [StoredFault] {
        try tables.reports.newestFaults(countMax: countMax)
    }

    /// How many faults were ever stored, how many of them were dropped, and how many earlier releases have stored.
    public func faultCounts() throws(StorageError) -> (total: Int, dropped: Int, pinned: Int) {
        let (total, kept): (Int, Int) = try tables.reports.faultCounts()
        return (total, total - kept, try tables.meta.height(.pinnedFaults).map { Int(clamping: $0) } ?? total)
    }

    public func fault(_ id: Hash32) throws(StorageError) -> StoredFault? {
        try tables.reports.fault(id)
    }

    /// The encoding of the fault proof with this id.
    public func faultProof(_ id: Hash32) throws(StorageError) -> Bytes? {
        try tables.reports.proof(id)
    }

    /// The changes of the council that a fault's proof needs, if any were stored with it.
    public func faultHistory(_ id: Hash32) throws(StorageError) -> CouncilHistory? {
        try tables.meta.attachment(.history, ofFault: id)
    }

    /// The signed recovery records that a fault's proof needs, if any were stored with it.
    public func faultAuthority(_ id: Hash32) throws(StorageError) -> RecoveryAuthority? {
        try tables.meta.attachment(.authority, ofFault: id)
    }

    /// Whether the node knew of an injection that has ordered the fault.
    public func isFaultInjected(_ id: Hash32) throws(StorageError) -> Bool {
        try tables.meta.attachment(.injection, ofFault: id) ?? false
    }

    /// The forensic archive: signed votes of the latest heights, ascending by height and validator.
    public func archivedVotes() throws(StorageError) -> [SignedVote] {
        try tables.votes.all()
    }

    /// The certified blocks of `height` that are above a frozen head: not validated, or found invalid.
    public func followed(at height: Height) throws(StorageError) -> [CertifiedBlock] {
        try tables.reports.followed(at: height, countMax: Self.rivalsMax)
    }

    /// The highest heights with followed blocks, in ascending order.
    public func latestFollowedHeights(countMax: Int) throws(StorageError) -> [Height] {
        try tables.reports.latestFollowedHeights(countMax: countMax)
    }

    /// The highest followed block, or nil where the head is not frozen.
    public func followedHeight() throws(StorageError) -> Height? {
        try tables.reports.followedHeight()
    }
}
