import Calls
import Chain
import EVM
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles
import Validation

/// Writes a node's chain in anvil's format.
package struct StateDumper: Sendable {
    fileprivate let context: RPCContext
    /// By block. A periodic dump executes only the new blocks.
    fileprivate let executed: ExecutedBlocks<DumpedTransactions> = .init(bytesMax: Self.executedBytesMax)

    private static let executedBytesMax: Int = 256 << 20

    package init(_ context: RPCContext) { self.context = context }

    /// A part of the JSON of a dump. The parts together are one document, however large the state is.
    ///
    /// - Parameter required: Accounts that are listed even if they no longer exist, so that loading the dump empties them.
    func part(from start: DumpCursor?, including required: [Address] = [], withStates: Bool) throws(RPCError) -> (
        text: Bytes, next: DumpCursor?
    ) {
        let height: Height = start?.height ?? context.chain.headHeight
        return try RequestHold.holding(from: min(height, context.chain.oldestState)) { () throws(RPCError) in
            var writer: DumpPartWriter = try .init(self, at: height, from: start, withStates: withStates)
            let isComplete: Bool = try writer.write(including: required, isFirst: start == nil)
            return (writer.text, isComplete ? nil : writer.cursor)
        }
    }

    package func whole(withStates: Bool = false, bytesMax: Int) throws(RPCError) -> Bytes {
        var (text, cursor): (Bytes, DumpCursor?) = ([], nil)
        repeat {
            let part: (text: Bytes, next: DumpCursor?) = try part(from: cursor, withStates: withStates)
            text += part.text
            cursor = part.next
            guard text.count <= bytesMax else {
                throw .server("the state exceeds \(bytesMax.grouped) bytes: use `anvil --dump-state`")
            }
        } while cursor != nil
        return text
    }
}

/// The accounts come first, because only they can change while the dump is written.
private struct DumpPartWriter {
    private(set) var text: Bytes = []
    private(set) var cursor: DumpCursor
    private let dumper: StateDumper
    private let genesis: Genesis
    private let archive: StateArchive?
    private let outline: JSONValue
    private let withStates: Bool
    private let deadline: TimeLimit = .after(Self.partTime)

    /// A part ends after the first item or slot beyond this size, or after the first block beyond this time.
    private static let (partBytes, partTime): (Int, Duration) = (6 << 20, .seconds(1))
    /// Accounts of a chain, and slots of an account.
    private static let entriesMax: Int = 1 << 24
    /// The latest heights whose states are added to `historical_states`.
    private static let statesMax: Height = 500

    private var context: RPCContext { dumper.context }
    private var chain: any ChainReader { context.chain }
    private var isFork: Bool { genesis.origin != nil }

    private var version: String {
        "\(context.identity?.address ?? .zero)-\(genesis.hash.word0)-\(chain.rollbacks.count)-"
            + (cursor.list == 0 ? "\(chain.overrideVersion)" : "")
    }

    init(_ dumper: StateDumper, at height: Height, from start: DumpCursor?, withStates: Bool) throws(RPCError) {
        guard case .own(let spec) = dumper.context.profile.rules else { throw .server("this chain cannot be dumped") }
        let archive: StateArchive? = (dumper.context.chain as? ArchivedChain)?.archive
        outline = try reading { () throws(ChainReadError) in try archive?.outline() } ?? [:]
        (self.dumper, genesis, self.archive, self.withStates) = (dumper, spec.genesis, archive, withStates)
        cursor = start ?? DumpCursor(height: height, version: "")
        if start == nil { cursor.version = version }
    }

    /// - Returns: Whether the document is complete.
    mutating func write(including required: [Address], isFirst: Bool) throws(RPCError) -> Bool {
        if isFirst { text = try opening() }
        let lists: [DumpList] = DumpList.allCases.filter {
            $0 == .states ? withStates || outline[$0.rawValue]?.isNull == false : context.cheatCodes.tool.dumpsBlocks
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
            ])
        }
        let fields: JSONValue = outline.removing(fields: ["accounts", DumpList.states.rawValue]).setting([
            "block": block, "best_block_number": number(cursor.height, like: outline["best_block_number"]),
        ])
        return Bytes(fields.dumpText.dropLast()) + #","accounts":{"#.utf8
    }

    // MARK: Accounts

    /// The accounts and slots that are written even if the chain does not store them. As in anvil, a fork adds what its
    /// transactions have read, so that they can be repeated without the origin.
    private func listed() throws(RPCError) -> [Address: Set<UInt256>] {
        var found: [Address: Set<UInt256>] = [:]
        let loaded: [Address] = outline["accounts"]?.object?.members.compactMap { try? Address(hex: $0.name) } ?? []
        for address in loaded + genesis.accounts.map(\.address) { found[address] = [] }
        guard isFork else { return found }
        var height: Height = genesis.height + 1
        while let block = try block(from: height) {
            for (address, slots) in try transactions(of: block)?.touched ?? [:] {
                found[address, default: []].formUnion(slots)
            }
            height = block.header.number + 1
        }
        return found
    }

    private func addresses(at height: Height, and others: some Sequence<Address>) throws(RPCError) -> [Address] {
        Set(try reading { () throws(ChainReadError) in try chain.addresses(at: height, countMax: Self.entriesMax) })
            .union(others).sorted()
    }

    private func slots(of address: Address, at height: Height, and others: Set<UInt256>?) throws(RPCError) -> [UInt256]
    {
        let own: [UInt256] = try reading { () throws(ChainReadError) in
            try chain.slots(of: address, at: height, countMax: Self.entriesMax)
        }
        return (others ?? []).union(own).sorted()
    }

    private mutating func addAccounts(including required: [Address]) throws(RPCError) -> Bool {
        let listed: [Address: Set<UInt256>] = try listed().merging(required.map { ($0, []) }) { slots, _ in slots }
        let unknown: [String: JSONValue] = outline["accounts"]?.object?.dictionary ?? [:]
        for address in try addresses(at: cursor.height, and: listed.keys) where address >= cursor.address {
            cursor.address = address
            guard text.count < Self.partBytes else { return false }
            guard !AnvilDump.isChains(address) else {
                if let kept = unknown[address.hex] { append(Bytes(#""\#(address.hex)":"#.utf8) + kept.dumpText) }
                continue
            }
            // On a fork, what a dump leaves out would be the origin's again.
            guard
                let account = try context.account(address, at: cursor.height)
                    ?? (listed[address] != nil || isFork ? Account() : nil)
            else { continue }
            if cursor.slot == nil {
                append(#""\#(address.hex)":{"nonce":\#(account.nonce),"balance":"\#(account.balance.quantity)","#.utf8)
                text += #""code":"\#(try context.code(of: account).hex)","storage":{"#.utf8
            }
            // An account without code or nonce has no storage.
            if account.hasCode || account.nonce > 0, try !addSlots(and: listed[address]) { return false }
            text += "}".utf8
            close(with: unknown[address.hex])
            cursor.slot = nil
        }
        return true
    }

    /// - Returns: Whether the account has no more slots.
    private mutating func addSlots(and others: Set<UInt256>?) throws(RPCError) -> Bool {
        for slot in try slots(of: cursor.address, at: cursor.height, and: others)
        where cursor.slot.map({ slot > $0 }) ?? true {
            let value: UInt256 = try context.word(slot, of: cursor.address, at: cursor.height)
            guard !value.isZero || isFork else { continue }
            text += #"\#(cursor.slot == nil ? "" : ",")"\#(slot.hash.hex)":"\#(value.hash.hex)""#.utf8
            cursor.slot = slot
            if text.count >= Self.partBytes { return false }
        }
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
        let found: DumpedTransactions = try .init(of: block, in: context)
        dumper.executed.keep(found, bytes: found.byteCount, at: block.header.number, hash: block.hash)
        return found
    }

    private func archived(_ key: String) throws(RPCError) -> Bytes? {
        try reading { () throws(ChainReadError) in try archive?.value(key) }
    }

    /// Writes the loaded file's items as they were, and then those of the chain's own blocks.
    private mutating func add(_ list: DumpList) throws(RPCError) -> Bool {
        while let item = try archived(StateArchive.Key.item(cursor.item, of: list)) {
            guard text.count < Self.partBytes else { return false }
            append(item)
            cursor.item += 1
        }
        guard list != .states || withStates else { return true }
        let first: Height =
            list == .states
            ? max(chain.oldestState, cursor.height - min(cursor.height, Self.statesMax))
            : genesis.pin.map { $0.number + 1 } ?? 0
        let tagsTypes: Bool = try archived(StateArchive.Key.typeTags) != nil
        let listed: [Address: Set<UInt256>] = list == .states && isFork ? try listed() : [:]
        while let block = try block(from: max(first, cursor.block)) {
            let height: Height = block.header.number
            switch list {
            case .blocks: append(DumpedBlock.item(of: block.block, tagsTypes: tagsTypes).dumpText)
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
        let listing: Height = isFork ? cursor.height : height
        for address in try addresses(at: listing, and: listed.keys) where !AnvilDump.isChains(address) {
            guard let account = try context.account(address, at: height) ?? (isFork ? Account() : nil) else { continue }
            state.accounts[address] = account
            if account.hasCode { state.codes[account.codeHash] = try context.code(of: account) }
            for slot in try slots(of: address, at: listing, and: listed[address]) {
                let value: UInt256 = try context.word(slot, of: address, at: height)
                if !value.isZero || isFork { state.storage[address, default: [:]][slot] = value }
            }
        }
        return state
    }
}
