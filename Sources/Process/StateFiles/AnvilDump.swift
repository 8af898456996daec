package import Chain
import Compression
import Crypto
import EthereumChain
package import JSON
import NIOCore
import NodeAPI
package import Primitives
import RPCServer

/// A state dump in anvil's format. It keeps the whole document, so that what it does not understand can be written back.
package struct AnvilDump: Sendable {
    /// The JSON of a dump in one request or response.
    package static let bytesMax: Int = 256 << 20
    package static let fileBytesMax: Int = 2 << 30

    /// What to do about a dump whose blocks cannot be loaded.
    package static let accountsOnlyAdvice: String =
        "To load only the accounts, remove the fields \"blocks\" and \"transactions\" from the dump"

    /// The hash of its text.
    package let id: Hash32
    let document: JSONValue
    /// Without those of the chain itself. Their storage includes the slots that the dump sets to zero.
    package let accounts: [GenesisAccount]
    package let height: Height?
    /// Nil in a dump of accounts only.
    package let environment: Environment?

    /// The field `block`, which is revm's BlockEnv.
    package struct Environment: Sendable {
        package let timestamp: UInt64?
        package let gasLimit: Gas?
        package let baseFee: UInt256?
        package let coinbase: Address?
        let prevRandao: Hash32?

        fileprivate init(_ block: JSONReader) throws(JSONMismatch) {
            timestamp = try block.optional("timestamp", .looseNumber)
            gasLimit = try block.optional("gas_limit", with: looseWideQuantity).map { $0.asUInt64 ?? .max }
            baseFee = try block.optional("basefee", with: looseWideQuantity)
            coinbase = try block.optional(block.has("coinbase") ? "coinbase" : "beneficiary", .addressArgument)
            prevRandao = try block.optional("prevrandao", with: looseWord)?.hash
        }
    }

    /// Accounts that belong to one chain's consensus, and so are neither dumped nor loaded. Account keys are users'.
    static func isChains(_ address: Address) -> Bool {
        guard address != SystemAddress.accountKeys else { return false }
        return SystemAddress.nativeRange.contains(address) || Operators.addresses.contains(address)
            || address == SystemAddress.history || address == SystemAddress.beaconRoots
    }

    package init(argument: JSONValue) throws(JSONMismatch) {
        let data: Bytes = try dataArgument(argument)
        try self.init(data, bytesMax: Self.bytesMax, limits: .attachment(byteCount: data.count))
    }

    /// Like anvil, it takes the JSON with or without gzip.
    package init(_ data: Bytes, bytesMax: Int = Self.fileBytesMax, limits: JSONLimits = .state) throws(JSONMismatch) {
        let text: Bytes
        do { text = TextEncoding.utf8(isGzip(data) ? try gunzipped(data, limit: bytesMax) : data) } catch {
            throw JSONMismatch("expected a state dump: \(error)")
        }
        (document, id) = (try JSONValue(dumpText: text, limits: limits), keccak256(text))
        let root: JSONReader = try .init(document)
        let block: JSONReader? = try root.object("block")
        let number: Height? = try block?.optional("number", .looseNumber)
        height = try root.optional("best_block_number", .looseNumber) ?? number
        environment = try block.map(Environment.init)
        var found: [GenesisAccount] = []
        for entry in try root.required("accounts", with: Self.entries) {
            do throws(JSONMismatch) {
                let address: Address = try Self.address(entry.name)
                if !Self.isChains(address) { found.append(try Self.account(entry.value, at: address)) }
            } catch {
                throw JSONMismatch("account \(entry.name.prefix(RPCError.echoedTextMax)): \(error.description)")
            }
        }
        accounts = Self.sorted(found) { $0.address }
    }

    /// Of several items with one key, the last counts. Only the keys are moved while they are sorted.
    private static func sorted<Item, Key: Comparable>(_ items: [Item], by key: (Item) -> Key) -> [Item] {
        guard items.count > 1 else { return items }
        var order: [(key: Key, index: Int)] = items.indices.map { (key(items[$0]), $0) }
        order.sort { $0.key < $1.key }
        return order.indices.filter { $0 + 1 == order.count || order[$0].key != order[$0 + 1].key }
            .map { items[order[$0].index] }
    }

    static func address(_ key: String) throws(JSONMismatch) -> Address {
        if let address = Address(hexText: key) { address } else { try addressArgument(.string(key)) }
    }

    /// Reads the form that anvil writes directly, and any other form with `read`.
    private static func word(_ value: JSONValue, else read: (JSONValue) throws(JSONMismatch) -> UInt256)
        throws(JSONMismatch) -> UInt256
    {
        if let text = value.string, (3...66).contains(text.utf8.count), let word = UInt256(hexText: text) {
            return word
        }
        return try read(value)
    }

    private static func slots(_ value: JSONValue) throws(JSONMismatch) -> [GenesisAccount.StorageSlot] {
        try entries(value).map { entry throws(JSONMismatch) in
            try .init(slot: word(.string(entry.name), else: looseWord), value: word(entry.value, else: looseWord))
        }
    }

    static func entries(_ value: JSONValue) throws(JSONMismatch) -> [JSONObject.Member] {
        try JSONReader(value).fields.members
    }

    static func words(_ value: JSONValue) throws(JSONMismatch) -> [UInt256: UInt256] {
        Dictionary(try slots(value).map { ($0.slot, $0.value) }) { $1 }
    }

    private static func account(_ value: JSONValue, at address: Address) throws(JSONMismatch) -> GenesisAccount {
        let reader: JSONReader = try .init(value)
        var account: GenesisAccount = .init(address: address)
        account.balance = try word(value["balance"] ?? .null) { _ throws(JSONMismatch) in
            try reader.required("balance", .looseNumber)
        }
        if case .number(let digits) = value["nonce"], let nonce = UInt64(digits) {
            account.nonce = nonce
        } else {
            account.nonce = try reader.required("nonce", .looseNumber)
        }
        if value["code"]?.string != "0x" { account.code = try reader.required("code", .dataArgument) }
        if value["storage"]?.object?.isEmpty != true {
            account.storage = sorted(try reader.required("storage", with: slots)) { $0.slot }
        }
        // As with anvil_setStorageAt: EIP-161 could otherwise delete the account and leave its storage behind.
        if account.nonce == 0, account.code.isEmpty, account.storage.contains(where: { !$0.value.isZero }) {
            account.nonce = 1
        }
        return account
    }

    /// The cheat codes that set its accounts.
    package func changes(except kept: Set<Address>) -> [Override.Change] {
        accounts.flatMap { account -> [Override.Change] in
            let address: Address = account.address
            guard !kept.contains(address) else { return [] }
            return [.balance(address, account.balance), .nonce(address, account.nonce), .code(address, account.code)]
                + account.storage.map { .storage(address, slot: $0.slot, value: $0.value) }
        }
    }

    /// The coinbase that was set. Earlier releases wrote the last proposer's address.
    package func coinbase(besides council: Council) -> Address? {
        environment?.coinbase.flatMap { found in
            found == .zero || council.members.contains { $0.rewardAddress == found } ? nil : found
        }
    }
}

/// The arrays of a dump, in the order in which they are written.
enum DumpList: String, CaseIterable {
    case blocks, transactions
    case states = "historical_states"

    /// Newer versions of anvil may wrap the historical states in an object, under this key.
    static let wrappedKey: String = "states"

    func items(in document: JSONValue) throws(JSONMismatch) -> [JSONValue] {
        guard let field = document[rawValue], !field.isNull else { return [] }
        let list: JSONValue = self == .states && field.object != nil ? field[Self.wrappedKey] ?? [] : field
        guard let items = list.array else {
            throw JSONMismatch(expected: "an array", found: field, at: rawValue)
        }
        return items
    }
}

extension JSONMismatch {
    static func unserved(_ reason: String) -> JSONMismatch {
        JSONMismatch("the dump's transactions cannot be served: \(reason). \(AnvilDump.accountsOnlyAdvice)")
    }
}

extension JSONWriter {
    /// - Precondition: It has written exactly one value.
    package mutating func finishedValue() -> JSONValue {
        do { return try JSONValue(dumpText: Bytes(finish().readableBytesView)) } catch {
            preconditionFailure("a JSONWriter writes JSON: \(error)")
        }
    }
}

extension JSONValue {
    /// A syntax error names its line.
    init(dumpText text: Bytes, limits: JSONLimits = .state) throws(JSONMismatch) {
        do { self = try JSONParser.parse(text, limits: limits) } catch {
            let offset: Int
            switch error {
            case .unexpectedEnd: offset = text.count
            case .unexpectedByte(let at), .invalidNumber(let at), .invalidEscape(let at), .invalidUTF8(let at),
                .trailingBytes(let at):
                offset = at
            default: throw JSONMismatch("expected a state dump: \(error)")
            }
            let (before, newline): (ArraySlice<UInt8>, UInt8) = (text.prefix(offset), UInt8(ascii: "\n"))
            let (line, column): (Int, Int) = (
                before.count { $0 == newline } + 1, offset - (before.lastIndex(of: newline) ?? -1)
            )
            throw JSONMismatch("expected a state dump: line \(line), column \(column): \(error)")
        }
    }

    /// Unlike `json()`, it keeps the order of fields and the digits of numbers.
    var dumpText: Bytes {
        var writer: JSONWriter = .init()
        writer.value(self)
        return Bytes(writer.finish().readableBytesView)
    }

    /// What `write` writes.
    static func written(_ write: (inout JSONWriter) -> Void) -> JSONValue {
        var writer: JSONWriter = .init()
        write(&writer)
        return writer.finishedValue()
    }

    /// Nil unless the field is a hash.
    func hash(named name: String) -> Hash32? { self[name]?.string.flatMap { try? Hash32(hex: $0) } }

    func removing(fields names: [String]) -> JSONValue {
        object.map { .object(JSONObject($0.members.filter { !names.contains($0.name) })) } ?? self
    }
}
