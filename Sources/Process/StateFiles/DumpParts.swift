package import Blobs
import Calls
import Chain
import EVM
package import EthRPC
import EthereumChain
import JSON
import NIOCore
package import NodeAPI
package import Primitives
package import RPCServer
import Synchronization
import Validation

/// Writes a node's chain in anvil's format.
package final class StateDumper: Sendable {
    fileprivate let context: any ChainQueries
    fileprivate let node: Address
    fileprivate let traceTimeout: Duration
    fileprivate let sidecar: @Sendable (_ transaction: Hash32) throws(RPCError) -> BlobSidecar?
    /// By block. A periodic dump executes only the new blocks.
    fileprivate let executed: ExecutedBlocks<DumpedTransactions> = .init(bytesMax: StateDumper.executedBytesMax)
    fileprivate let lastingBlocks: Mutex<LastingBlocks?> = .init(nil)
    /// Of the dump that was continued last. Any other dump finds its place again by its cursor.
    private let paused: Mutex<(cursor: JSONValue, required: [Address], work: DumpWork)?> = .init(nil)

    private static let executedBytesMax: Int = 256 << 20

    /// - Parameter node: Its address, so that no other node continues a dump.
    package init(
        _ context: any ChainQueries, node: Address, traceTimeout: Duration,
        sidecar: @escaping @Sendable (Hash32) throws(RPCError) -> BlobSidecar?
    ) {
        (self.context, self.node, self.traceTimeout, self.sidecar) = (context, node, traceTimeout, sidecar)
    }

    /// A part of the JSON of a dump. The parts together are one document, however large the state is.
    ///
    /// - Parameter required: Accounts that are listed even if they no longer exist, so that loading the dump empties them.
    /// - Parameter recentBlocks: Empty blocks before this many latest ones are left out. Nil keeps all.
    package func part(
        from start: DumpCursor?, including required: [Address] = [], withStates: Bool, recentBlocks: UInt64? = nil
    ) throws(RPCError) -> (
        text: Bytes, next: DumpCursor?
    ) {
        RequestTimer.suspend()
        defer { RequestTimer.resume() }
        let height: Height = start?.height ?? context.chain.headHeight
        return try RequestHold.holding(from: min(height, context.chain.oldestState)) { () throws(RPCError) in
            let work: DumpWork? = paused.withLock {
                $0?.cursor == start?.json && $0?.required == required ? $0.take()?.work : nil
            }
            var writer: DumpPartWriter = try .init(self, at: height, from: start, work, withStates: withStates)
            writer.recentBlocks = recentBlocks
            let isComplete: Bool = try writer.write(including: required, isFirst: start == nil)
            if !isComplete { paused.withLock { $0 = (writer.cursor.json, required, writer.work) } }
            return (writer.text, isComplete ? nil : writer.cursor)
        }
    }

    package func whole(withStates: Bool = false, bytesMax: Int) throws(RPCError) -> Bytes {
        var (text, cursor): (Bytes, DumpCursor?) = ([], nil)
        repeat {
            let part: (text: Bytes, next: DumpCursor?) = try part(from: cursor, withStates: withStates)
            text += part.text
            cursor = part.next
            guard !Task.isCancelled else { throw .timeout }
            guard text.count <= bytesMax else {
                throw .server("the state exceeds \(bytesMax.grouped) bytes: use `anvil --dump-state`")
            }
        } while cursor != nil
        return text
    }
}

/// What a part of a dump would otherwise have to read or sort again.
private struct DumpWork: Sendable {
    let outline: JSONValue
    let tagsTypes: Bool
    /// What the loaded file has about its accounts, besides their state.
    var unknown: [Address: JSONValue] = [:]
    /// It is at the account of the cursor.
    var accounts: (walk: AccountWalk, current: Account?)?

    init(_ archive: StateArchive?) throws(RPCError) {
        outline = try reading { () throws(ChainReadError) in try archive?.outline() } ?? [:]
        tagsTypes = try reading { () throws(ChainReadError) in try archive?.value(StateArchive.Key.typeTags) } != nil
        for entry in outline["accounts"]?.object?.members ?? [] {
            if let address = Address(hexText: entry.name) { unknown[address] = entry.value }
        }
    }
}

/// The accounts come first, because only they can change while the dump is written.
private struct DumpPartWriter {
    private(set) var text: Bytes = []
    private(set) var cursor: DumpCursor
    private let dumper: StateDumper
    private let genesis: Genesis
    private let archive: StateArchive?
    private(set) var work: DumpWork
    private let withStates: Bool
    var recentBlocks: UInt64?
    private let deadline: TimeLimit = .after(Self.partTime)

    /// A part ends after the first account, slot or block beyond this size or time.
    private static let (partBytes, partTime): (Int, Duration) = (6 << 20, .seconds(1))
    /// The latest heights whose states are added to `historical_states`.
    private static let statesMax: Height = 500
    /// BLOCKHASH reaches this far back.
    private static let recentBlocksMin: UInt64 = 256

    private var context: any ChainQueries { dumper.context }
    private var chain: any ChainReader { context.chain }
    private var outline: JSONValue { work.outline }
    private var firstOwnHeight: Height { genesis.pin.map { $0.number + 1 } ?? 0 }
    private var isFork: Bool { genesis.origin != nil }

    private var version: String {
        "\(dumper.node)-\(genesis.hash.word0)-\(chain.rollbacks.count)-"
            + (cursor.list == 0 ? "\(chain.overrideVersion)" : "")
    }

    init(_ dumper: StateDumper, at height: Height, from start: DumpCursor?, _ work: DumpWork?, withStates: Bool)
        throws(RPCError)
    {
        guard case .own(let spec) = dumper.context.profile.rules else { throw .server("this chain cannot be dumped") }
        let archive: StateArchive? = (dumper.context.chain as? ArchivedChain)?.archive
        if let work { self.work = work } else { self.work = try DumpWork(archive) }
        (self.dumper, genesis, self.archive, self.withStates) = (dumper, spec.genesis, archive, withStates)
        cursor = start ?? DumpCursor(height: height, version: "")
        if start == nil { cursor.version = version }
    }

    /// - Returns: Whether the document is complete.
    mutating func write(including required: [Address], isFirst: Bool) throws(RPCError) -> Bool {
        if isFirst { text = try opening() }
        let lists: [DumpList] = DumpList.allCases.filter {
            $0 != .states || withStates || outline[$0.rawValue]?.isNull == false
        }
        guard cursor.list <= lists.count, cursor.height <= chain.headHeight else { throw Self.spoiled }
        while true {
            let list: DumpList? = cursor.list == 0 ? nil : lists[Int(cursor.list) - 1]
            let isComplete: Bool = if let list { try add(list) } else { try addAccounts(including: required) }
            guard cursor.version == version else { throw Self.spoiled }
            guard isComplete else { return false }
            text += (list == nil ? "}" : "]").utf8
            if let list, let wrapper = outline[list.rawValue], wrapper.object != nil { close(with: wrapper) }
            guard let next = lists.dropFirst(Int(cursor.list)).first else { break }
            text +=
                #","\#(next.rawValue)":\#(outline[next.rawValue]?.object == nil ? "" : "{\"\(DumpList.wrappedKey)\":")["#
                .utf8
            (cursor.list, cursor.item, cursor.block, cursor.needsComma) = (cursor.list + 1, 0, 0, false)
            cursor.version = version
        }
        close(with: lists.last == .transactions ? [DumpList.states.rawValue: .null] : [:])
        return true
    }

    private static let spoiled: RPCError = .server(
        "a cheat code or a rollback has changed the state during the dump: start again")

    private mutating func append(_ item: some Sequence<UInt8>) {
        if cursor.needsComma { text += ",".utf8 }
        text += item
        cursor.needsComma = true
    }

    /// Ends an object after further fields.
    private mutating func close(with fields: JSONValue?) {
        guard let fields, fields.object?.isEmpty == false else { return text += "}".utf8 }
        text += ",".utf8
        text += fields.dumpText.dropFirst()
    }

    private func opening() throws(RPCError) -> Bytes {
        guard let head = try context.blocks.block(at: cursor.height)?.header else { throw .headerNotFound }
        // Versions of anvil differ in which numbers they write as hex. A file keeps its form.
        func number(_ value: UInt64, like old: JSONValue?) -> JSONValue {
            old?.string == nil ? .integer(value) : .quantity(value)
        }
        let blank: JSONValue = [
            "number": "0x0", "timestamp": "0x0", "difficulty": "0x0",
            "blob_excess_gas_and_price": ["excess_blob_gas": 0, "blob_gasprice": 1],
        ]
        var block: JSONValue = blank.setting(outline["block"]?.object?.dictionary ?? [:])
        if cursor.height != genesis.start.lastBlock?.number || outline["block"]?.object == nil {
            // Loading sets the coinbase, so a proposer's own address is left out. The same goes for a base fee of one block.
            let isProposers: Bool = genesis.council.members.contains { $0.rewardAddress == head.beneficiary }
            let fee: UInt256 = genesis.rules.hasFixedBaseFee ? genesis.baseFeePerGas : head.baseFee
            block = block.setting([
                "number": number(head.number, like: block["number"]),
                "timestamp": number(head.timestamp, like: block["timestamp"]),
                block["coinbase"] == nil ? "beneficiary" : "coinbase": .string(
                    (isProposers ? .zero : head.beneficiary).hex),
                "gas_limit": number(try context.nextGasLimit(after: head), like: block["gas_limit"]),
                "basefee": number(fee.asUInt64 ?? .max, like: block["basefee"]),
                "prevrandao": .string(head.prevRandao.hex),
                "blob_excess_gas_and_price": [
                    "excess_blob_gas": .integer(head.excessBlobGas ?? 0),
                    "blob_gasprice": .integer(max(1, context.profile.blobBaseFee(of: head).asUInt64 ?? .max)),
                ],
            ])
        }
        let fields: JSONValue = outline.removing(fields: ["accounts", DumpList.states.rawValue]).setting([
            "block": block, "best_block_number": number(cursor.height, like: outline["best_block_number"]),
        ])
        return Bytes(fields.dumpText.dropLast()) + #","accounts":{"#.utf8
    }

    // MARK: Accounts

    /// The accounts that are written even if they no longer exist.
    private var initialAddresses: [Address] { genesis.accounts.map(\.address) + work.unknown.keys }

    /// As in anvil, a fork adds what its transactions have read, so that they can be repeated without the origin.
    private func touched() throws(RPCError) -> [Address: Set<UInt256>] {
        var found: [Address: Set<UInt256>] = [:]
        guard isFork else { return found }
        var start: Height = 0
        while let height = try heightWithTransactions(from: start), let block = try block(from: height) {
            start = height + 1
            for (address, slots) in try transactions(of: block)?.touched ?? [:] {
                found[address, default: []].formUnion(slots)
            }
        }
        return found
    }

    private mutating func addAccounts(including required: [Address]) throws(RPCError) -> Bool {
        var walk: AccountWalk
        var entry: (address: Address, account: Account?)?
        if let paused = work.accounts.take() {
            (walk, entry) = (paused.walk, (cursor.address, paused.current))
        } else {
            walk = try AccountWalk(
                context, at: cursor.height, from: cursor.address, onForkListing: isFork ? cursor.height : nil,
                including: initialAddresses + required, touched())
            entry = try walk.nextAccount()
            if let slot = cursor.slot { try walk.beginStorage(after: slot) }
        }
        var writer: JSONWriter = .init()
        while let (address, account) = entry {
            cursor.address = address
            guard !isFull(writer.count), try add(account ?? Account(), &walk, to: &writer) else { break }
            entry = try walk.nextAccount()
        }
        work.accounts = entry.map { (walk, $0.account) }
        var written: ByteBuffer = writer.finish()
        let added: Bytes = written.readBytes(length: written.readableBytes) ?? []
        // The previous part may have ended after the last slot of an account.
        if cursor.needsComma, added.first == UInt8(ascii: "\"") { text += ",".utf8 }
        text += added
        cursor.needsComma = cursor.needsComma || !added.isEmpty
        return entry == nil
    }

    /// Only a fork reads slowly enough to need the clock.
    private func isFull(_ bytes: Int) -> Bool { bytes >= Self.partBytes || (isFork && bytes > 0 && deadline.isOver) }

    /// Writes the account of the cursor, or the rest of it.
    ///
    /// - Returns: Whether it has no more slots.
    private mutating func add(_ account: Account, _ walk: inout AccountWalk, to writer: inout JSONWriter)
        throws(RPCError) -> Bool
    {
        let unknown: JSONValue? = work.unknown[cursor.address]
        guard !AnvilDump.isChains(cursor.address) else {
            guard let unknown else { return true }
            writer.name(hex: cursor.address)
            writer.value(unknown)
            return true
        }
        let mayHaveStorage: Bool = account.hasCode || account.nonce > 0
        if cursor.slot == nil {
            writer.name(hex: cursor.address)
            writer.beginObject()
            writer.name("nonce")
            writer.number(account.nonce)
            writer.name("balance")
            writer.quantity(account.balance)
            writer.name("code")
            writer.hex(account.hasCode ? try context.code(of: account) : [])
            writer.name("storage")
            writer.beginObject()
            if mayHaveStorage { try walk.beginStorage() }
        }
        while mayHaveStorage, let (slot, value) = try walk.nextWord() {
            writer.name(hex: slot.hash)
            writer.hex(value.hash)
            cursor.slot = slot
            if isFull(writer.count) { return false }
        }
        writer.endObject()
        for field in unknown?.object?.members ?? [] {
            writer.name(text: field.name)
            writer.value(field.value)
        }
        writer.endObject()
        cursor.slot = nil
        return true
    }

    // MARK: History

    /// The next block to write. Of a run of derived blocks that is the last, from which the others follow.
    private func block(from height: Height) throws(RPCError) -> LoadedBlock? {
        guard height <= cursor.height else { return nil }
        let end: Height? = try reading { () throws(ChainReadError) in try chain.emptyRun(at: height) }?.upperBound
        guard let block = try context.blocks.block(at: min(end ?? height, cursor.height)) else { throw Self.spoiled }
        return block
    }

    private func transactions(of block: LoadedBlock) throws(RPCError) -> DumpedTransactions? {
        guard !block.block.transactions.isEmpty else { return nil }
        if let known = dumper.executed.value(at: block.header.number, hash: block.hash) { return known }
        let found: DumpedTransactions = try .init(of: block, in: context, traceTimeout: dumper.traceTimeout)
        dumper.executed.keep(found, bytes: found.byteCount, at: block.header.number, hash: block.hash)
        return found
    }

    /// The next of the chain's own blocks that has any, up to the height of the dump.
    private func heightWithTransactions(from start: Height) throws(RPCError) -> Height? {
        guard case let first = max(start, genesis.height + 1), first <= cursor.height else { return nil }
        return try reading { () throws(ChainReadError) in
            try chain.heightWithTransactions(in: first...cursor.height, isLowest: true)
        }
    }

    /// Writes the first block, the latest ones, and all that have transactions or a historical state.
    private mutating func addBlocks(keepingRecent count: UInt64) throws(RPCError) -> Bool {
        let loaded: ArchivedChain? = chain as? ArchivedChain
        let lasting: LastingBlocks = try reading { () throws(ChainReadError) in
            if let known = dumper.lastingBlocks.withLock({ $0 }) { known } else { try LastingBlocks(of: loaded) }
        }
        dumper.lastingBlocks.withLock { $0 = lasting }
        for index in lasting.otherItems where index >= cursor.item {
            guard text.count < Self.partBytes else { return false }
            if let item = try archived(StateArchive.Key.item(index, of: .blocks)) { append(item) }
            cursor.item = index + 1
        }
        let first: Height = loaded?.heights.first ?? firstOwnHeight
        let depth: UInt64 = max(count, withStates ? Self.statesMax : Self.recentBlocksMin)
        var recent: Height = max(first, cursor.height - min(cursor.height, depth))
        // A derived run takes its times and its state from the block before it.
        if recent > first, let run = try reading({ () throws(ChainReadError) in try chain.emptyRun(at: recent) }) {
            recent = max(run.lowerBound, 1) - 1
        }
        while true {
            let start: Height = cursor.block
            let own: Height? = try heightWithTransactions(from: start)
            let kept: Height = lasting.heights.first(from: start) ?? own ?? .max
            guard
                case (var item, let height)? = try blockItem(
                    from: start <= first ? first : min(kept, max(start, recent)))
            else { return true }
            if start > first, height > start {
                guard let previous = try context.blocks.block(at: start - 1) else { throw Self.spoiled }
                item = item.setting([
                    DumpedBlock.previousKey: ["number": .integer(start - 1), "hash": .string(previous.hash.hex)]
                ])
            }
            append(item.dumpText)
            cursor.block = height + 1
            guard text.count < Self.partBytes, !deadline.isOver else { return false }
        }
    }

    /// The next block of the loaded file, or else of the chain itself.
    private func blockItem(from start: Height) throws(RPCError) -> (item: JSONValue, height: Height)? {
        if let loaded = chain as? ArchivedChain, let height = loaded.heights.first(from: start) {
            return (try reading { () throws(ChainReadError) in try loaded.archive.item(at: height) }.item, height)
        }
        guard let block = try block(from: start) else { return nil }
        return (try item(of: block), block.header.number)
    }

    private func item(of block: LoadedBlock) throws(RPCError) -> JSONValue {
        var sidecars: [Hash32: BlobSidecar] = [:]
        for transaction in block.block.transactions where transaction.kind == .blob {
            sidecars[transaction.hash] = try dumper.sidecar(transaction.hash)
        }
        return DumpedBlock.item(of: block.block, sidecars: sidecars, tagsTypes: work.tagsTypes)
    }

    private func archived(_ key: String) throws(RPCError) -> Bytes? {
        try reading { () throws(ChainReadError) in try archive?.value(key) }
    }

    /// Writes the loaded file's items as they were, and then those of the chain's own blocks.
    private mutating func add(_ list: DumpList) throws(RPCError) -> Bool {
        if list == .blocks, let recentBlocks { return try addBlocks(keepingRecent: recentBlocks) }
        while let item = try archived(StateArchive.Key.item(cursor.item, of: list)) {
            guard text.count < Self.partBytes else { return false }
            append(item)
            cursor.item += 1
        }
        guard list != .states || withStates else { return true }
        let first: Height =
            list == .states
            ? max(chain.oldestState, cursor.height - min(cursor.height, Self.statesMax))
            : firstOwnHeight
        let listed: [Address: Set<UInt256>] = list == .states ? try touched() : [:]
        while let next = try list == .transactions
            ? heightWithTransactions(from: cursor.block) : max(first, cursor.block),
            let block = try block(from: next)
        {
            let height: Height = block.header.number
            switch list {
            case .blocks: append(try item(of: block).dumpText)
            case .transactions: for item in try transactions(of: block)?.items ?? [] { append(item) }
            case .states:
                if height < cursor.height { append(try state(at: height, listed).item(after: block.hash).dumpText) }
            }
            cursor.block = height + 1
            guard text.count < Self.partBytes, !deadline.isOver else { return false }
        }
        return true
    }

    /// On a fork it has all that the latest state has, because loading that hides the origin's earlier values.
    private func state(at height: Height, _ listed: [Address: Set<UInt256>]) throws(RPCError) -> DumpedState {
        var state: DumpedState = .init()
        var walk: AccountWalk = try .init(
            context, at: height, onForkListing: isFork ? cursor.height : nil,
            including: isFork ? initialAddresses : [], listed)
        while let (address, found) = try walk.nextAccount() {
            guard !AnvilDump.isChains(address), let account = found ?? (isFork ? Account() : nil) else { continue }
            state.accounts[address] = account
            if account.hasCode { state.codes[account.codeHash] = try context.code(of: account) }
            try walk.beginStorage()
            while let (slot, value) = try walk.nextWord() { state.storage[address, default: [:]][slot] = value }
        }
        return state
    }
}
