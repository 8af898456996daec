package import Chain
package import EthereumChain
package import JSON
import NodeAPI
package import Primitives

/// The blocks of a dump that lead to its best block. A dump may also hold replaced blocks, and may lack some.
package struct DumpedChain: Sendable {
    struct Link: Sendable {
        let item: JSONValue
        let header: EthereumHeader
        var hash: Hash32
        /// The nearest ancestor that the dump has, if those in between were left out.
        private(set) var previous: Origin.Pin?

        init(_ item: JSONValue) throws(JSONMismatch) {
            (self.item, header) = (item, try DumpedBlock.header(of: item))
            hash = try DumpedBlock.hash(of: item, header)
            guard let named = try JSONReader(item).object(DumpedBlock.previousKey) else { return }
            previous = try .init(number: named.required("number", .looseNumber), hash: named.required("hash", .hash))
        }

        /// The hash of a derived block above it.
        func hash(at height: Height) -> Hash32 { EmptyRun.hash(hash, movedBy: Int64(clamping: height - header.number)) }

        /// Whether only derived blocks lie between it and `child`.
        func precedes(_ child: EthereumHeader) -> Bool {
            header.number < child.number && hash(at: child.number - 1) == child.parentHash
        }
    }

    /// In ascending order.
    private(set) var links: [Link] = []
    /// The items of `blocks`, or the block that stands in for them if the dump has none.
    private(set) var items: [JSONValue]

    package var head: (header: EthereumHeader, hash: Hash32)? { links.last.map { ($0.header, $0.hash) } }

    /// - Parameters:
    ///   - origin: The pinned block of a fork. As in anvil, it stays the head unless the dump is higher.
    ///   - current: The running chain, which a dump without blocks continues.
    ///   - now: In Unix seconds, for a dump without a time.
    package init(_ dump: AnvilDump, above origin: Origin.Pin?, continuing current: DumpedChain? = nil, now: UInt64)
        throws(JSONMismatch)
    {
        items = try DumpList.blocks.items(in: dump.document)
        guard let height = dump.height, origin.map({ height > $0.number }) ?? true else { return }
        guard height <= Origin.numberMax else { throw JSONMismatch("its height is above \(Origin.numberMax)") }
        var all: [Link] = try Self.links(of: items)
        // Like anvil, a running chain refuses blocks that lack the best one. A start puts an empty block in its place.
        if items.isEmpty || (current == nil && !all.contains { $0.header.number == height }) {
            let previous: Link? =
                current?.links.last { $0.header.number < height }
                ?? all.last { height > 0 && $0.header.number == height - 1 }
            var parent: Hash32? = previous?.hash(at: height - 1)
            if parent == nil, let origin {
                parent = origin.derivedHash(at: height - 1)
            }
            items += [
                Self.checkpoint(
                    dump.environment, at: height, parent: parent ?? (height == 0 ? .zero : dump.id), now: now)
            ]
            all.append(try Link(items[items.count - 1]))
        }
        let best: Link = try Self.best(among: all, at: height, of: dump)
        guard max(best.header.timestamp, dump.environment?.timestamp ?? 0) <= Override.timestampMax else {
            throw JSONMismatch("its timestamp is after \(Override.timestampMax)")
        }
        links = Self.ancestry(
            of: best, among: all.filter { link in origin.map { link.header.number > $0.number } ?? true }, above: origin
        )
        guard let origin, let first = links.first?.header, first.number == origin.number + 1,
            first.parentHash != origin.hash
        else { return }
        // Its blocks were built on another parent. They stay in the file, and empty blocks lead to its height.
        let head: JSONValue = Self.checkpoint(
            dump.environment, at: height, parent: origin.derivedHash(at: height - 1), now: now)
        (items, links) = (items + [head], [try Link(head)])
    }

    /// The parent of the oldest block from which the best block descends. Nil if the dump has no blocks or its own genesis.
    package static func base(of dump: AnvilDump) throws(JSONMismatch) -> Origin.Pin? {
        guard let header = try lineage(of: dump).last?.header, header.number > 0 else { return nil }
        return Origin.Pin(number: header.number - 1, hash: header.parentHash)
    }

    /// The best block and those of its ancestors to which the dump's hashes lead, in descending order.
    static func lineage(of dump: AnvilDump) throws(JSONMismatch) -> [Link] {
        guard let height = dump.height, height <= Origin.numberMax else { return [] }
        let all: [Link] = try links(of: DumpList.blocks.items(in: dump.document))
        guard all.contains(where: { $0.header.number == height }) else { return [] }
        var found: [Link] = [try best(among: all, at: height, of: dump)]
        for link in all.sorted(by: { $0.header.number > $1.header.number }) {
            guard let oldest = found.last, link.precedes(oldest.header) || link.hash == oldest.previous?.hash else {
                continue
            }
            found.append(link)
        }
        return found
    }

    /// The parent hashes tell how the version of anvil that wrote the file has encoded headers.
    private static func links(of items: [JSONValue]) throws(JSONMismatch) -> [Link] {
        var links: [Link] = []
        for (index, item) in items.enumerated() {
            do { links.append(try Link(item)) } catch {
                throw JSONMismatch("\(error.within("blocks[\(index)]")). \(AnvilDump.accountsOnlyAdvice)")
            }
        }
        let parents: Set<Hash32> = Set(links.map(\.header.parentHash))
        let older: [Hash32?] = try links.map { link throws(JSONMismatch) in
            parents.contains(link.hash) ? nil : try DumpedBlock.hash(of: link.item, link.header, fillsGap: true)
        }
        guard older.contains(where: { $0.map(parents.contains) == true }) else { return links }
        for index in links.indices { links[index].hash = older[index] ?? links[index].hash }
        return links
    }

    private static func best(among all: [Link], at height: Height, of dump: AnvilDump) throws(JSONMismatch) -> Link {
        let entries: [JSONValue] = try DumpList.transactions.items(in: dump.document)
        // Most versions of anvil write blocks in any order, replaced ones too. The environment is that of the last one mined.
        let rivals: [Link] = all.filter { $0.header.number == height }
        let timely: [Link] = rivals.filter { $0.header.timestamp == dump.environment?.timestamp }
        let exact: Link? = timely.last { $0.header.prevRandao == dump.environment?.prevRandao }
        guard var best = exact ?? timely.last ?? rivals.last else {
            throw JSONMismatch("Best hash not found for best number \(height)")
        }
        // The version of anvil that wrote the file may have hashed headers in another way. Receipts tell its result.
        let named: [Hash32] = entries.filter { $0["block_number"]?.unsigned == height }.compactMap {
            $0.hash(named: "block_hash")
        }
        if best.item["transactions"]?.array?.isEmpty == false, !named.contains(best.hash) {
            best.hash = named.last ?? best.hash
        }
        return best
    }

    private static func ancestry(of best: Link, among all: [Link], above origin: Origin.Pin?) -> [Link] {
        // The sort is stable. Of several blocks at one height, anvil takes the last.
        var lower: [Link] = all.sorted { $0.header.number < $1.header.number }
        // The blocks of a run share the start of their hashes.
        let similar: [UInt64: [Link]] = Dictionary(grouping: lower, by: \.hash.word0)
        var found: [Link] = [best]
        while let link = found.last, case let child = link.header {
            while let last = lower.last, last.header.number >= child.number { lower.removeLast() }
            let linked: Link? = similar[child.parentHash.word0]?.last { $0.precedes(child) }
            if linked == nil, let previous = link.previous {
                let candidates: [Link] = lower.reversed().prefix { $0.header.number >= previous.number }
                    .filter { $0.header.number == previous.number }
                if var ancestor = candidates.first(where: { $0.hash == previous.hash }) ?? candidates.first {
                    ancestor.hash = previous.hash
                    found.append(ancestor)
                    continue
                }
            }
            if linked == nil, origin?.derivedHash(at: child.number - 1) == child.parentHash { break }
            guard var parent = linked ?? lower.last else { break }
            // After a load, older versions of anvil could name a block of another height as the parent.
            let isTaken: Bool = similar[child.parentHash.word0]?.contains { $0.hash == child.parentHash } == true
            if parent.header.number == child.number - 1, !isTaken { parent.hash = child.parentHash }
            found.append(parent)
        }
        return found.reversed()
    }

    private static let usualGasLimit: Gas = 30_000_000

    private static func checkpoint(
        _ environment: AnvilDump.Environment?, at height: Height, parent: Hash32, now: UInt64
    ) -> JSONValue {
        var header: EthereumHeader = .init(
            parentHash: parent, stateRoot: Header.emptyTrieRoot, number: height,
            gasLimit: environment?.gasLimit ?? usualGasLimit,
            timestamp: environment?.timestamp ?? now, baseFeePerGas: environment?.baseFee ?? 0)
        (header.beneficiary, header.prevRandao) = (environment?.coinbase ?? .zero, environment?.prevRandao ?? .zero)
        return DumpedBlock.item(of: EthereumBlock(header: header, transactions: []))
    }

    /// The hashes that the history contract of EIP-2935 would hold.
    package func recentHashes(from first: Height) -> [Origin.Pin] {
        guard let last = links.last else { return [] }
        var (index, found): (Int, [Origin.Pin]) = (links.count - 1, [])
        for height in (first...last.header.number).reversed().prefix(Int(Predeploys.historyBlocksMax)) {
            if index > 0, links[index - 1].header.number == height { index -= 1 }
            let next: Link = links[index]
            found.append(
                .init(
                    number: height, hash: next.header.number == height ? next.hash : next.header.hash(ofMissing: height)
                ))
        }
        return found
    }
}

extension Origin.Pin {
    fileprivate func derivedHash(at height: Height) -> Hash32 { EmptyRun.hash(hash, movedBy: Int64(height - number)) }
}

extension EthereumHeader {
    /// The hash of an earlier block, if a dump lacks all from there to this one. They count as a run of derived blocks.
    func hash(ofMissing height: Height) -> Hash32 { EmptyRun.hash(parentHash, movedBy: -Int64(number - 1 - height)) }
}
