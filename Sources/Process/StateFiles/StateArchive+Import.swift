import Blobs
package import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
import Storage

extension StateArchive {
    /// Fills a new archive. It decodes every block of the chain, so that damage is reported before a node starts.
    ///
    /// - Returns: Warnings about what is written back but cannot be served as it is.
    /// - Throws: If a transaction of the dump's chain, or its receipt, would not be served.
    package func store(_ dump: AnvilDump, _ chain: DumpedChain, above origin: Origin.Pin?) throws -> [String] {
        try dump.requireHeadOfHistory()
        var warnings: [String] = try index(chain, of: dump, above: origin) + index(blobsOf: chain)
        warnings += try index(states: DumpList.states.items(in: dump.document))
        for list in DumpList.allCases {
            let items: [JSONValue] = list == .blocks ? chain.items : try list.items(in: dump.document)
            try add(items.enumerated().map { (Key.item(UInt64($0), of: list), $1.dumpText) })
        }
        let onFork: Bool = origin != nil
        var records: [SharedRecords.Record] = [(Key.outline, try Self.outline(of: dump, onFork: onFork).dumpText)]
        for account in onFork ? dump.accounts : [] {
            let leaf: AccountLeaf = .init(
                nonce: account.nonce, balance: account.balance, storageRoot: Header.emptyTrieRoot,
                codeHash: account.codeHash)
            records += [
                (Key.account(account.address), leaf.rlp), (Key.storage(account.address), Self.encoded(account.storage)),
            ]
            if !account.code.isEmpty { records.append((Key.code(account.codeHash), account.code)) }
        }
        if let sample = chain.items.lazy.compactMap({ $0["transactions"]?.array?.first }).first,
            DumpedBlock.tagged(sample["transaction"] ?? sample) != nil
        {
            records.append((Key.typeTags, [1]))
        }
        try add(records)
        return warnings
    }

    private static func encoded(_ list: [some RLPEncodable]) -> Bytes {
        var encoder: RLPEncoder = .init()
        encoder.append(list: list)
        return encoder.bytes
    }

    /// It leaves out the accounts about which the genesis has everything.
    private static func outline(of dump: AnvilDump, onFork: Bool) throws(JSONMismatch) -> JSONValue {
        let (document, known): (JSONValue, [String]) = (dump.document, ["nonce", "balance", "code", "storage"])
        var accounts: [String: JSONValue] = [:]
        for account in dump.accounts where onFork || account.isEmpty || account.address == SystemAddress.accountKeys {
            accounts[account.address.hex] = [:]
        }
        for entry in try AnvilDump.entries(document["accounts"] ?? .null) {
            let address: Address = try AnvilDump.address(entry.name)
            if AnvilDump.isChains(address) {
                accounts[address.hex] = entry.value
            } else if entry.value.object?.members.count != known.count {
                accounts[address.hex] = entry.value.removing(fields: known)
            }
        }
        let states: JSONValue = document[DumpList.states.rawValue] ?? .null
        return document.removing(fields: DumpList.allCases.map(\.rawValue)).setting([
            "accounts": .object(accounts),
            DumpList.states.rawValue: states.array == nil ? states.removing(fields: [DumpList.wrappedKey]) : [],
        ])
    }

    /// Counts the entries that belong to replaced blocks. The node that wrote the dump did not serve those either.
    ///
    /// - Parameter entries: The items of `transactions` that are in none of the blocks to be served.
    /// - Throws: If one belongs to the dump's own chain, unless the origin of the fork has a block at its height.
    private static func countReplaced(among entries: [JSONValue], of dump: AnvilDump, above origin: Origin.Pin?)
        throws(JSONMismatch) -> Int
    {
        guard !entries.isEmpty else { return 0 }
        let lineage: [DumpedChain.Link] = try DumpedChain.lineage(of: dump)
        let own: Set<Hash32?> = Set(lineage.flatMap { [$0.hash, $0.header.parentHash] })
        let listed: Set<Height?> = Set(
            try DumpList.blocks.items(in: dump.document).map { $0["header"]?["number"]?.unsigned })
        // The hashes tell nothing about the blocks below a missing one.
        let lastUnlinked: Height = lineage.last.map { max($0.header.number, 1) - 1 } ?? dump.height ?? 0
        let inherited: Height? = origin.flatMap { own.contains($0.hash) ? $0.number : nil }
        var replaced: Int = 0
        for entry in entries {
            guard let height: Height = entry["block_number"]?.unsigned else {
                throw .unserved("it has no block_number")
            }
            let isMissing: Bool = height <= lastUnlinked && !listed.contains(height)
            guard isMissing || own.contains(entry.hash(named: "block_hash")) else {
                replaced += 1
                continue
            }
            if let inherited, height <= inherited { continue }
            guard let origin, inherited == nil else { throw .unserved("its block \(height) is missing") }
            guard height > origin.number else {
                replaced += 1
                continue
            }
            throw .unserved("its block \(height) does not descend from block \(origin.number) of the fork's origin")
        }
        return replaced
    }

    private func index(_ chain: DumpedChain, of dump: AnvilDump, above origin: Origin.Pin?) throws -> [String] {
        let entries: [JSONValue] = try DumpList.transactions.items(in: dump.document)
        let byBlock: [Hash32?: [Int]] = Dictionary(grouping: entries.indices) { entries[$0].hash(named: "block_hash") }
        let byHash: [Hash32?: [Int]] = Dictionary(grouping: entries.indices) {
            entries[$0]["info"]?.hash(named: "transaction_hash")
        }
        // Entries without an index keep the order of the file.
        func position(_ index: Int) -> UInt64 {
            entries[index]["info"]?["transaction_index"]?.unsigned ?? UInt64(index)
        }
        var (records, numbers): ([SharedRecords.Record], [String: [UInt64]]) = ([], [Key.heights: []])
        var (served, foreign): (Set<Int>, Int) = ([], 0)
        var addresses: ArchivedAddresses = .init()
        for link in chain.links {
            let (height, bodies): (Height, Int) = (link.header.number, link.item["transactions"]?.array?.count ?? 0)
            // A newer anvil may have hashed the block again, after an older one wrote its receipts.
            let named: [Int] =
                try byBlock[link.hash]
                ?? (bodies == 0 ? [] : byBlock[DumpedBlock.hash(of: link.item, link.header)] ?? [])
            let matched: [Int] = (link.item["transactions"]?.array ?? []).compactMap { body in
                DumpedBlock.namedHash(of: body).flatMap { byHash[$0]?.last }
            }
            let indices: [Int] =
                bodies == 0 || (named.count != bodies && matched.count == bodies)
                ? matched : named.sorted { position($0) < position($1) }
            let own: [JSONValue] = indices.map {
                entries[$0].setting(["info": entries[$0]["info"]?.removing(fields: ["traces", "out"]) ?? .null])
            }
            guard own.count >= bodies else {
                throw JSONMismatch.unserved("a transaction of block \(height) has no receipt")
            }
            let block: DumpedBlock
            do { block = try .init(link.item, hash: link.hash, entries: own) } catch {
                throw JSONMismatch.unserved("block \(height): \(error)")
            }
            let record: JSONValue = ["hash": .string(link.hash.hex), "block": link.item, "entries": .array(own)]
            records.append((Key.block(height), record.dumpText))
            var keys: Set<String> = [Key.heights, Key.height(ofBlock: link.hash)]
            if height > 0, numbers[Key.heights]?.last != height - 1 {
                keys.insert(Key.gaps(near: link.header.parentHash))
            }
            for log in block.receipts.flatMap(\.logs) {
                keys.formUnion([Key.logs(of: nil), Key.logs(of: log.address)])
            }
            for key in keys { numbers[key, default: []].append(height) }
            for (place, transaction) in block.block.transactions.enumerated() {
                for hash in [transaction.hash, transaction.senderHash] {
                    numbers[Key.transaction(hash)] = [height, UInt64(place), UInt64(indices[place])]
                }
            }
            try addresses.add(block) { entries[indices[$0]] }
            served.formUnion(indices)
            foreign += block.foreignCount
        }
        let others: [JSONValue] = entries.indices.filter { !served.contains($0) }.map { entries[$0] }
        let notes: [(count: Int, text: String)] = [
            (
                try Self.countReplaced(among: others, of: dump, above: origin),
                "in replaced blocks, and will not be served"
            ),
            (foreign, "not in one of Ethereum's formats, and will be shown as legacy"),
        ]
        try add(records + numbers.map { ($0.key, Self.encoded($0.value)) } + addresses.records)
        return notes.filter { $0.count > 0 }.map {
            "\($0.count.counted("transaction is", "transactions are")) \($0.text)"
        }
    }

    private func index(blobsOf chain: DumpedChain) throws -> [String] {
        var (heights, problem): ([Hash32: [Height]], JSONMismatch?) = ([:], nil)
        for link in chain.links {
            let (found, problems): ([BlobSidecar], [JSONMismatch]) = DumpedBlock.sidecars(in: link.item)
            for hash in found.flatMap(\.versionedHashes) { heights[hash, default: []].append(link.header.number) }
            problem = problem ?? problems.first?.within("block \(link.header.number)")
        }
        try add(heights.map { (Key.blob($0.key), Self.encoded($0.value)) })
        return problem.map { ["not all blobs will be served: \($0)"] } ?? []
    }

    private func index(states: [JSONValue]) throws -> [String] {
        var (records, warning): ([String: Bytes], String?) = ([:], nil)
        for (index, item) in states.enumerated() {
            do throws(JSONMismatch) {
                for (hash, code) in try DumpedState(item).codes { records[Key.code(hash)] = code }
                records[Key.state(after: try hashArgument(item.array?.first ?? .null))] = Self.encoded([UInt64(index)])
            } catch { warning = warning ?? "not all historical states will be served: \(error.within("[\(index)]"))" }
        }
        try add(records.map { ($0.key, $0.value) })
        return warning.map { [$0] } ?? []
    }
}
