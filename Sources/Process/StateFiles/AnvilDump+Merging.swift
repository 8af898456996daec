package import Chain
import EthereumChain
package import JSON
import NodeAPI
package import Primitives

extension AnvilDump {
    /// The text of a dump of what anvil holds after it has loaded this one over `current`.
    package func merged(over current: AnvilDump, above origin: Origin.Pin?) throws(JSONMismatch) -> Bytes {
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

    package func hasBlocks() throws(JSONMismatch) -> Bool { try !DumpList.blocks.items(in: document).isEmpty }

    /// Why its blocks cannot take the place of those of `current`. Nil if that loses no height, time or transaction,
    /// or if its transactions replace only empty blocks.
    package func conflict(with current: AnvilDump, above origin: Origin.Pin?) throws(JSONMismatch) -> String? {
        func hashes(in dump: AnvilDump) throws(JSONMismatch) -> Set<JSONValue?> {
            Set(try DumpList.transactions.items(in: dump.document).map(DumpList.transactions.identity))
        }
        // The time of a genesis only says when the network was started.
        let hasMined: Bool = try DumpList.blocks.items(in: current.document).contains {
            $0["header"]?["number"]?.unsigned != 0
        }
        guard try hasBlocks() else { return "the dump has no blocks" }
        let (running, loaded): (Set<JSONValue?>, Set<JSONValue?>) = try (hashes(in: current), hashes(in: self))
        if running.isEmpty, !loaded.isEmpty, height ?? 0 > origin?.number ?? 0 { return nil }
        guard running.isSubset(of: loaded) else {
            return "the dump lacks a transaction of the running chain"
        }
        guard height ?? 0 > current.height ?? 0 else { return "the dump is not ahead of the running chain" }
        return hasMined && environment?.timestamp ?? 0 < current.environment?.timestamp ?? 0
            ? "the dump is older than the latest block" : nil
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
