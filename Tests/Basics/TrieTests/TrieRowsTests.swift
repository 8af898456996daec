import Crypto
import Primitives
import Testing
import Trie

struct TrieRowsTests {
    private struct MalformedBucket: Error {}

    private final class Rows: TrieRowStore {
        var rows: [TriePath: Bytes]

        init(_ rows: [TriePath: Bytes]) { self.rows = rows }

        func row(at path: TriePath) throws(MalformedBucket) -> Bytes? { rows[path] }

        func replace(_ old: Bytes?, by new: Bytes?, at path: TriePath) throws(MalformedBucket) {
            #expect(old == rows[path] && old != new)
            rows[path] = new
        }

        func malformedBucket(at path: TriePath) -> MalformedBucket { MalformedBucket() }

        /// Every node that the rows have.
        var nodes: [Bytes] {
            rows.flatMap { path, row in TrieBucket(row, at: path)?.nodes().map(\.rlp) ?? [row] }
        }
    }

    private func sorted(_ nodes: some Sequence<Bytes>) -> [Bytes] { nodes.sorted { $0.lexicographicallyPrecedes($1) } }

    @Test(arguments: 0..<80 as Range<UInt64>)
    func `rows have exactly the trie's nodes, also if writing starts over after any step`(seed: UInt64) throws {
        var world: TrieWorld = .init(seed: seed)
        var store: PathStore = .init()
        var root: Hash32 = MerkleTrie.emptyRoot
        var rows: Rows = Rows([:])
        for round in 0..<20 {
            var changed: [TriePath: Bytes?] = [:]
            for _ in 0...world.below(3) {
                var batch: [TrieWorld.Change] = world.batch(world.below(world.below(3) == 0 ? 150 : 6))
                if world.below(8) == 0 {
                    let keys: [Hash32] = world.entries.keys.sorted()
                    let count: Int = world.below(keys.count + 1)
                    batch = (world.below(2) == 0 ? keys.prefix(count) : keys.suffix(count)).map { ($0, nil) }
                }
                let update: TrieUpdate = try MerkleTrie.update(root: root, source: store, setting: batch)
                root = update.root
                store.apply(update)
                world.apply(batch)
                for (path, rlp) in update.nodes { changed[path] = .some(rlp) }
            }
            let changes: TrieRowChanges = .init(changed.map { ($0.key, $0.value) })
            let interrupted: Rows = Rows(rows.rows)
            var next: Int = 0
            while next < changes.count { next = try changes.write(next..<next + 1, to: rows) }
            #expect(sorted(rows.nodes) == sorted(store.nodes.values))

            _ = try changes.write(0..<world.below(changes.count + 1), to: interrupted)
            let unchanged: [Bytes] = store.nodes.filter { changed[$0.key] == nil }.map(\.value)
            #expect(Set(interrupted.nodes).isSuperset(of: unchanged))
            _ = try changes.write(0..<changes.count, to: interrupted)
            #expect(interrupted.rows == rows.rows)
            // Stores before version 8 have a row for each node.
            if round == 10, seed % 3 == 0 { rows = Rows(store.nodes) }
        }
    }

    @Test func `accounts take a fifth of the rows and a third of the bytes of their nodes`() throws {
        let account: Bytes = [0xf8, 0x44, 1, 2] + MerkleTrie.emptyRoot.rlp + keccak256(Bytes()).rlp
        let keys: [Hash32] = (0..<3_000).map { keccak256(UInt256($0).hash) }.sorted()
        let nodes: [(path: TriePath, rlp: Bytes?)] = MerkleTrie.build(keys.map { ($0, account) }).nodes
        let rows: Rows = Rows([:])
        _ = try TrieRowChanges(nodes).write(0..<nodes.count, to: rows)
        #expect(sorted(rows.nodes) == sorted(nodes.compactMap(\.rlp)))
        #expect(5 * rows.rows.count < nodes.count)
        #expect(3 * rows.rows.values.joined().count < nodes.compactMap(\.rlp).joined().count)
    }

    @Test func `a damaged bucket is refused or has another hash`() throws {
        let keys: [Hash32] = (0..<5).map { keccak256(UInt256($0).hash) }.sorted()
        let update: TrieUpdate = MerkleTrie.build(keys.map { ($0, [7, 7]) })
        let rows: Rows = Rows([:])
        _ = try TrieRowChanges(update.nodes).write(0..<update.nodes.count, to: rows)
        let bucket: Bytes = try #require(rows.rows[.root])
        #expect(TrieBucket(bucket, at: .root)?.nodes().last?.hash == update.root)
        for index in bucket.indices {
            #expect(TrieBucket(Bytes(bucket[..<index]), at: .root)?.nodes().last?.hash != update.root)
            for bit in 0..<8 {
                var damaged: Bytes = bucket
                damaged[index] ^= 1 << bit
                #expect(TrieBucket(damaged, at: .root)?.nodes().last?.hash != update.root)
            }
        }
    }
}
