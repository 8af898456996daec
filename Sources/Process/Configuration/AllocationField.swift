internal import Chain
internal import JSON
internal import Primitives

// Accounts that exist before the first block, as geth's genesis files write them, in a genesis or a manifest.
extension JSONField {
    /// The accounts of an `alloc`, sorted by address.
    ///
    ///     { "0x…": { "balance": "0x3635c9adc5dea00000", "nonce": 1, "code": "0x5f…", "storage": { "0x0": "0x2a" } },
    ///       "0x…": "1000000000000000000" }
    ///
    /// An amount alone is a balance.
    func allocation(max: Int = .max) throws(ConfigurationError) -> [GenesisAccount] {
        let entries = try members()
        guard entries.count <= max else { throw fault("at most \(max.counted("address", "addresses"))") }
        var accounts: [GenesisAccount] = []
        var known: Set<Address> = []
        for (text, field) in entries {
            let account = try field.genesisAccount(at: try field.addressKey(text))
            guard known.insert(account.address).inserted else { throw field.wrongKey("unique addresses", text) }
            accounts.append(account)
        }
        return accounts.sorted { $0.address < $1.address }
    }

    private func genesisAccount(at address: Address) throws(ConfigurationError) -> GenesisAccount {
        guard case .object = value else { return GenesisAccount(address: address, balance: try amount()) }
        try object(["balance", "nonce", "code", "storage"])
        var account = GenesisAccount(address: address)
        account.nonce = try self["nonce"].present?.unsigned() ?? 0
        account.code = try self["code"].present?.data() ?? []
        if let balance = self["balance"].present {
            account.balance = try balance.amount()
        } else if account.isEmpty {
            throw self["balance"].fault("an amount")
        }
        account.storage = try self["storage"].present?.slots() ?? []
        return account
    }

    private func slots() throws(ConfigurationError) -> [GenesisAccount.StorageSlot] {
        var slots: [GenesisAccount.StorageSlot] = []
        var known: Set<UInt256> = []
        for (text, field) in try members() {
            guard let slot = UInt256(slot: text) else {
                throw field.wrongKey("a storage slot as the key: 0x and up to 64 hex digits", text)
            }
            guard known.insert(slot).inserted else { throw field.wrongKey("unique storage slots", text) }
            slots.append(GenesisAccount.StorageSlot(slot: slot, value: try field.slotValue()))
        }
        return slots
    }

    /// An amount, or all 64 hex digits of a word without 0x, as geth dumps them.
    private func slotValue() throws(ConfigurationError) -> UInt256 {
        if let word, let value = UInt256(word: word) { return value }
        return try amount()
    }

    /// `text`, the key under which this field stands, as an address.
    private func addressKey(_ text: String) throws(ConfigurationError) -> Address {
        guard let address = (try? Address(hex: text)) ?? (try? Address(hex: "0x" + text)) else {
            throw wrongKey("an address as the key: 0x and 40 hex digits", text)
        }
        return address
    }

    private func wrongKey(_ expected: String, _ text: String) -> ConfigurationError {
        .wrong(file: file, keyPath: keyPath, expected: expected, found: JSONValue.string(text).summary)
    }
}

extension GenesisAccount {
    /// The value that `allocation` reads.
    var json: JSONValue {
        var members: [String: JSONValue] = ["balance": .string(balance.description)]
        if nonce > 0 { members["nonce"] = .string(nonce.quantity) }
        if !code.isEmpty { members["code"] = .string(code.hex) }
        if !storage.isEmpty {
            members["storage"] = .object(
                [String: JSONValue](
                    storage.map { ($0.slot.quantity, .string($0.value.quantity)) },
                    uniquingKeysWith: { first, _ in first }))
        }
        return .object(members)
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
