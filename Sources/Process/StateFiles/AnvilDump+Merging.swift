package import Chain
import EthereumChain
package import JSON
import NodeAPI
package import Primitives

extension AnvilDump {
    /// The text of a dump of what anvil holds after it has loaded this one over `current`.
    package func merged(over current: AnvilDump, above origin: Origin.Pin?) throws(JSONMismatch) -> Bytes {
        try requireHeadOfHistory()
        let now: UInt64 = current.environment?.timestamp ?? 0
        let running: DumpedChain = try .init(current, above: origin, now: now)
        let loaded: DumpedChain = try .init(self, above: origin, continuing: running, now: now)
        var result: JSONValue = current.document.setting(document.object?.dictionary ?? [:])
        for list in DumpList.allCases {
            let added: [JSONValue] = list == .blocks ? loaded.items : try list.items(in: document)
            let replaced: Set<JSONValue?> = Set(added.map(list.identity))
            let items: [JSONValue] =
                try list.items(in: current.document).filter { !replaced.contains(list.identity(of: $0)) } + added
            guard !items.isEmpty else { continue }
            let wrapper: JSONValue? = [document, current.document].compactMap { $0[list.rawValue] }.first {
                $0.object != nil
            }
            result = result.setting([
                list.rawValue: wrapper?.setting([DumpList.wrappedKey: .array(items)]) ?? .array(items)
            ])
        }
        return result.setting([
            "accounts": try mergedAccounts(over: current), "best_block_number": document["best_block_number"] ?? .null,
        ]).dumpText
    }

    /// Whether it has blocks or transactions, besides its accounts.
    package func hasHistory() throws(JSONMismatch) -> Bool {
        try DumpList.blocks.items(in: document).count + DumpList.transactions.items(in: document).count > 0
    }

    package func transactionHashes() throws(JSONMismatch) -> Set<Hash32> {
        Set(try DumpList.transactions.items(in: document).compactMap { $0["info"]?.hash(named: "transaction_hash") })
    }

    /// Transactions are served through the blocks that lead to the latest one.
    func requireHeadOfHistory() throws(JSONMismatch) {
        guard try !DumpList.transactions.items(in: document).isEmpty else { return }
        guard try !DumpList.blocks.items(in: document).isEmpty else { throw .unserved("it has no blocks") }
        guard height != nil else { throw .unserved("it does not name its latest block") }
    }

    private func mergedAccounts(over current: AnvilDump) throws(JSONMismatch) -> JSONValue {
        var accounts: [String: JSONValue] = current.document["accounts"]?.object?.dictionary ?? [:]
        for entry in try Self.entries(document["accounts"] ?? .null) {
            let old: JSONValue = accounts[entry.name.lowercased()] ?? [:]
            // Of two equal slots the later one counts.
            let slots: [JSONObject.Member] = [old, entry.value].flatMap { $0["storage"]?.object?.members ?? [] }
            var account: JSONValue = old.setting(entry.value.object?.dictionary ?? [:])
            if !Self.isChains(try addressArgument(.string(entry.name))) {
                var nonce: UInt64 = try JSONReader(entry.value).required("nonce", .looseNumber)
                if let used: UInt64 = try JSONReader(old).optional("nonce", .looseNumber) { nonce = max(nonce, used) }
                account = account.setting(["nonce": .integer(nonce), "storage": .object(JSONObject(slots))])
            }
            accounts[entry.name.lowercased()] = account
        }
        return .object(accounts)
    }
}

extension DumpList {
    /// A loaded item replaces those with the same identity. A chain has only one genesis.
    fileprivate func identity(of item: JSONValue) -> JSONValue? {
        switch self {
        case .blocks: item["header"]?["number"]?.unsigned == 0 ? .null : item["header"]
        case .transactions: item["info"]?["transaction_hash"]
        case .states: item.array?.first
        }
    }
}
