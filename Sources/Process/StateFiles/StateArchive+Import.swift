import Blobs
import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
import Storage

extension StateArchive {
    /// Fills a new archive. It decodes every block of the chain, so that damage is reported before a node starts.
    ///
    /// - Returns: Warnings about what is written back but cannot be served as it is.
    package func store(_ dump: AnvilDump, _ chain: DumpedChain, onFork: Bool) throws -> [String] {
        let entries: [JSONValue] = try DumpList.transactions.items(in: dump.document)
        var warnings: [String] = try index(chain, entries) + index(blobsOf: chain)
        if chain.isDetached {
            warnings.append("its blocks do not descend from the pinned block, so empty blocks take their place")
        }
        warnings += try index(states: DumpList.states.items(in: dump.document))
        for list in DumpList.allCases {
            let items: [JSONValue] = list == .blocks ? chain.items : try list.items(in: dump.document)
            try add(items.enumerated().map { (Key.item(UInt64($0), of: list), $1.dumpText) })
        }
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

    private func index(_ chain: DumpedChain, _ entries: [JSONValue]) throws -> [String] {
        let byBlock: [Hash32?: [Int]] = Dictionary(grouping: entries.indices) { entries[$0].hash(named: "block_hash") }
        let byHash: [Hash32?: [Int]] = Dictionary(grouping: entries.indices) {
            entries[$0]["info"]?.hash(named: "transaction_hash")
        }
        // Entries without an index keep the order of the file.
        func position(_ index: Int) -> UInt64 {
            entries[index]["info"]?["transaction_index"]?.unsigned ?? UInt64(index)
        }
        var (records, numbers): ([SharedRecords.Record], [String: [UInt64]]) = ([], [Key.heights: []])
        var (served, foreign, bare, unread): (Int, Int, Int, Int) = (0, 0, 0, 0)
        var problems: [JSONMismatch] = chain.problems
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
            var own: [JSONValue] = indices.map {
                entries[$0].setting(["info": entries[$0]["info"]?.removing(fields: ["traces", "out"]) ?? .null])
            }
            let block: DumpedBlock
            do { block = try .init(link.item, hash: link.hash, entries: own) } catch {
                // The gas and the log indexes of a receipt depend on the others in its block.
                problems.append(error)
                (unread, own) = (unread + own.count, [])
                block = try .init(link.item, hash: link.hash, entries: own)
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
            (served, foreign, bare) = (served + own.count, foreign + block.foreignCount, bare + bodies - own.count)
        }
        try add(records + numbers.map { ($0.key, Self.encoded($0.value)) })
        let notes: [(count: Int, text: String)] = [
            (entries.count - served - unread, "in blocks that are not part of this chain, and will not be served"),
            (bare - unread, "without a receipt, and will not be served"),
            (foreign, "not in one of Ethereum's formats, and will be shown as legacy"),
        ]
        let damage: [String] = problems.prefix(1).map {
            "\(problems.count.counted("block", "blocks")) cannot be read, and will be shown as empty: \($0)"
        }
        return damage
            + notes.filter { $0.count > 0 }.map {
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
