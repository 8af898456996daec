internal import Chain
internal import JSON
internal import Primitives

// Accounts that exist before the first block, as geth's genesis files write them, in a genesis or a manifest.
extension JSONFormat<[GenesisAccount]> {
    /// The accounts of an `alloc`, sorted by address.
    ///
    ///     { "0x…": { "balance": "0x3635c9adc5dea00000", "nonce": 1, "code": "0x5f…", "storage": { "0x0": "0x2a" } },
    ///       "0x…": "1000000000000000000" }
    ///
    /// An amount alone is a balance.
    static func allocation(max: Int = .max) -> JSONFormat<[GenesisAccount]> {
        JSONFormat("an object", schema: JSONSchema.object) { json throws(JSONMismatch) in
            guard try JSONReader(json).fields.members.count <= max else {
                throw JSONMismatch(expected: "at most \(max.counted("address", "addresses"))", found: json)
            }
            var known: Set<Address> = []
            let accounts: [GenesisAccount] = try json.readEntries { key, value throws(JSONMismatch) in
                guard let address = (try? Address(hex: key)) ?? (try? Address(hex: "0x" + key)) else {
                    throw JSONMismatch(expected: "an address as the key: 0x and 40 hex digits", found: .string(key))
                }
                guard known.insert(address).inserted else {
                    throw JSONMismatch(expected: "unique addresses", found: .string(key))
                }
                guard value.object != nil else {
                    return GenesisAccount(address: address, balance: try JSONFormat<UInt256>.amount.read(value))
                }
                var account: GenesisAccount = try Self.account.read(value)
                account.address = address
                return account
            }
            return accounts.sorted { $0.address < $1.address }
        } write: { accounts in
            .object(JSONObject(accounts.map { JSONObject.Member($0.address.hex, account.write($0)) }))
        }
    }

    private static let account: JSONFormat<GenesisAccount> = .settings("GenesisAccount", blank: .init(address: .zero)) {
        fields in
        fields.defaulted("balance", \.balance, .amount)
        fields.sparse("nonce", \.nonce, .unsigned.written { .quantity($0) })
        fields.sparse("code", \.code, .code)
        fields.sparse("storage", \.storage, storage)
        fields.check { account, reader throws(JSONMismatch) in
            if account.isEmpty, !reader.has("balance") { throw reader.mismatch("balance", expected: "an amount") }
        }
    }

    private static let storage: JSONFormat<[GenesisAccount.StorageSlot]> = .init("an object", schema: JSONSchema.object)
    { json throws(JSONMismatch) in
        var known: Set<UInt256> = []
        return try json.readEntries { key, value throws(JSONMismatch) in
            guard let slot = UInt256(slot: key) else {
                throw JSONMismatch(
                    expected: "a storage slot as the key: 0x and up to 64 hex digits", found: .string(key))
            }
            guard known.insert(slot).inserted else {
                throw JSONMismatch(expected: "unique storage slots", found: .string(key))
            }
            // geth dumps all 64 hex digits of a word without 0x.
            if let word = value.trimmedString.flatMap(UInt256.init(word:)) { return .init(slot: slot, value: word) }
            return .init(slot: slot, value: try JSONFormat<UInt256>.amount.read(value))
        }
    } write: { slots in
        .object(JSONObject(slots.map { JSONObject.Member($0.slot.quantity, .string($0.value.quantity)) }))
    }
}

extension UInt256 {
    /// The slot that a key names. Without 0x only what is the same in decimal and in hex, and whole words.
    fileprivate init?(slot text: String) {
        let isDigit = text.utf8.count == 1 && text.utf8.allSatisfy { (48...57).contains($0) }
        guard let slot = (try? UInt256(hex: isDigit ? "0x" + text : text)) ?? UInt256(word: text) else { return nil }
        self = slot
    }

    /// 64 hex digits without 0x.
    fileprivate init?(word text: String) {
        guard text.utf8.count == 64, let word = try? UInt256(hex: "0x" + text) else { return nil }
        self = word
    }
}
