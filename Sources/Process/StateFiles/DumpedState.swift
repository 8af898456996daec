import Chain
import Crypto
import EVM
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The state after one block in a dump's `historical_states`, in revm's format.
struct DumpedState: Sendable {
    var accounts: [Address: Account] = [:]
    var storage: [Address: [UInt256: UInt256]] = [:]
    var codes: [Hash32: Bytes] = [:]

    /// EIP-7702
    private static let delegationPrefix: Bytes = [0xef, 0x01, 0x00]
    /// revm pads code, so that a PUSH32 at its end is followed by a STOP.
    private static let paddingBytes: Int = 33

    init() {}

    /// - Parameter item: A block's hash and its state.
    init(_ item: JSONValue) throws(JSONMismatch) {
        let reader: JSONReader = try .init(item.array?.last ?? .null)
        for entry in try reader.required("accounts", with: AnvilDump.entries) {
            let fields: JSONReader = try .init(entry.value, at: "accounts")
            let hash: Hash32 = try fields.required("code_hash", .hash)
            accounts[try addressArgument(.string(entry.name))] = Account(
                nonce: try fields.required("nonce", .looseNumber),
                balance: try fields.required("balance", .looseNumber),
                codeHash: hash == .zero ? AccountLeaf.emptyCodeHash : hash)
            if let code = try fields.optional("code", with: Self.code), !code.isEmpty { codes[hash] = code }
        }
        for entry in try reader.required("storage", with: AnvilDump.entries) {
            storage[try addressArgument(.string(entry.name))] = try AnvilDump.words(entry.value)
        }
    }

    private static func code(_ value: JSONValue) throws(JSONMismatch) -> Bytes {
        let variant: JSONValue = value.object?.members.first?.value ?? value
        if let target = variant["delegated_address"] { return delegationPrefix + (try addressArgument(target).bytes) }
        let padded: Bytes = try dataArgument(variant["bytecode"] ?? variant["raw"] ?? variant)
        return Bytes(padded.prefix(Int(clamping: variant["original_len"]?.unsigned ?? .max)))
    }

    func item(after block: Hash32) -> JSONValue {
        var (infos, words): ([String: JSONValue], [String: JSONValue]) = ([:], [:])
        for (address, account) in accounts {
            infos[address.hex] = [
                "balance": .string(account.balance.quantity), "nonce": .integer(account.nonce),
                "code_hash": .string(account.codeHash.hex), "code": codes[account.codeHash].map(Self.json) ?? .null,
            ]
            let slots: [(key: UInt256, value: UInt256)] = storage[address, default: [:]].sorted { $0.key < $1.key }
            words[address.hex] = .object(JSONObject(slots.map { .init($0.key.quantity, .string($0.value.quantity)) }))
        }
        return [.string(block.hex), ["accounts": .object(infos), "storage": .object(words), "block_hashes": [:]]]
    }

    private static func json(of code: Bytes) -> JSONValue {
        if code.starts(with: delegationPrefix), case let target = Bytes(code.dropFirst(delegationPrefix.count)),
            target.count == 20
        {
            return ["Eip7702": ["delegated_address": .string(target.hex), "version": 0, "raw": .string(code.hex)]]
        }
        let padded: Bytes = code + Bytes(repeating: 0, count: paddingBytes)
        let (jumpDestination, pushes): (UInt8, ClosedRange<UInt8>) = (0x5b, 0x60...0x7f)
        var (bits, position): (Bytes, Int) = (Bytes(repeating: 0, count: (padded.count + 7) / 8), 0)
        while position < code.count {
            if code[position] == jumpDestination { bits[position / 8] |= 1 << UInt8(position % 8) }
            position += pushes.contains(code[position]) ? Int(code[position] - pushes.lowerBound) + 2 : 1
        }
        let table: JSONValue = [
            "order": "bitvec::order::Lsb0", "head": ["width": 8, "index": 0], "bits": .integer(padded.count),
            "data": .array(bits.map { .integer($0) }),
        ]
        return [
            "LegacyAnalyzed": [
                "bytecode": .string(padded.hex), "original_len": .integer(code.count), "jump_table": table,
            ]
        ]
    }
}
