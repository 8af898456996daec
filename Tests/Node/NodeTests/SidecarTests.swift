import Blobs
import Chain
import Crypto
import EVM
import Primitives
import Testing

@testable import Node

/// Blob transactions in the pool and in gossip, and the limits of stored sidecars.
@Suite struct SidecarTests {
    private static let sidecar: BlobSidecar = .constant(1)
    private var gossip: PoolGossipTests

    init() throws {
        gossip = try PoolGossipTests()
        gossip.rules.features.append(BlobRules(schedule: .prague).entry)
    }

    private func entry(
        from sender: UInt8 = 1, nonce: UInt64 = 0, blobs: Int = 1, fee: UInt256 = 100, blobFee: UInt256 = 10
    ) throws -> OfferedTransaction {
        var content: Transaction.Content = .init(
            chainID: 7, nonce: nonce, maxPriorityFeePerGas: fee, maxFeePerGas: fee, to: .zero)
        (content.kind, content.maxFeePerBlobGas) = (.blob, blobFee)
        content.blobVersionedHashes = Array(repeating: Self.sidecar.versionedHashes[0], count: blobs)
        let key: AccountKey = try .init(keccak256([sender]))
        return OfferedTransaction(
            SentTransaction(.signed(content, by: key), from: key.address), account: Account(balance: UInt256(1) << 100))
    }

    private func held(_ transaction: Hash32, row: UInt64 = 1) -> HeldSidecar {
        HeldSidecar(row: row, transaction: transaction, versionedHashes: Self.sidecar.versionedHashes, digests: [.zero])
    }

    private func admissions(_ actions: [Action]) -> [Bytes] {
        actions.flatMap { action -> [Bytes] in if case .admit(let envelopes, _) = action { envelopes } else { [] } }
    }

    private func asked(_ actions: [Action]) -> [PeerNumber] {
        actions.flatMap { action -> [PeerNumber] in
            if case .send(.sidecars(.request), let peers) = action { peers } else { [] }
        }
    }

    /// A validator with three peers, of which the second has sent it this transaction.
    private func fetching(_ transaction: Transaction) throws -> Node<NodeLimitTests.AnySignature> {
        var node: Node<NodeLimitTests.AnySignature> = try gossip.node()
        for peer in 1...3 { _ = gossip.greet(&node, PeerNumber(peer), gossip.council.members[peer].publicKey) }
        let actions: [Action] = node.handle(.heard(.transactions([transaction.envelope]), from: 2), at: .zero)
        #expect(asked(actions) == [2] && admissions(actions).isEmpty)
        return node
    }

    @Test func `a replacement doubles all three fees`() throws {
        var pool: TransactionPool = .init(rules: gossip.rules)
        try pool.add(entry())
        #expect(refusal(try entry(fee: 199, blobFee: 20), in: pool) == .replacementUnderpriced)
        #expect(refusal(try entry(fee: 200, blobFee: 19), in: pool) == .replacementUnderpriced)
        try pool.add(entry(blobs: 3, fee: 200, blobFee: 20))
        #expect(pool.blobCount == 3 && pool.blobTransactions.count == 1)
    }

    @Test func `a pool that is full of blobs evicts cheaper ones and accepts other transactions`() throws {
        var limits: PoolLimits = .init()
        limits.blobsMax = 4
        var pool: TransactionPool = .init(rules: gossip.rules, limits: limits)
        let (first, last) = try (entry(from: 2, blobs: 2), entry(from: 2, nonce: 1, blobs: 2, blobFee: 99))
        for offered in [first, last, gossip.entry(0)] { try pool.add(offered) }
        #expect(refusal(try entry(from: 3), in: pool) == .blobsFull(limit: 4))
        #expect(refusal(try entry(from: 3, nonce: 5, blobFee: 999), in: pool) == .blobsFull(limit: 4))
        try pool.add(entry(from: 3, blobFee: 11))
        #expect(pool.blobCount == 3 && pool.contains(first.sent.transaction.hash) && pool.queuedCount == 0)
    }

    @Test func `a low blob fee cap holds back its sender's transactions until the fee falls`() throws {
        var pool: TransactionPool = .init(rules: gossip.rules)
        for offered in [try entry(), gossip.entry(1)] { try pool.add(offered) }
        pool.blobBaseFee = 11
        #expect(!pool.hasCandidate(baseFee: 10) && pool.candidates(baseFee: 10, max: 9).isEmpty)
        pool.blobBaseFee = 10
        #expect(pool.hasCandidate(baseFee: 10) && pool.candidates(baseFee: 10, max: 9).count == 2)
    }

    @Test func `a blob transaction is pending only while its sidecar is stored`() throws {
        var node: Node<NodeLimitTests.AnySignature> = try gossip.node()
        let offered: OfferedTransaction = try entry()
        let (transaction, stored) = (offered.sent.transaction, held(offered.sent.transaction.hash))
        _ = node.handle(.admitted([offered], from: .journal), at: .zero)
        _ = node.handle(.sidecar(.stored(stored)), at: .zero)
        #expect(node.pool.isEmpty && node.sidecarStatus(of: transaction, at: nil) == .unknown)
        _ = node.handle(.admitted([offered], from: .journal), at: .zero)
        #expect(node.sidecarStatus(containing: stored.versionedHashes[0]) == .held(stored))
        _ = node.handle(.sidecar(.lost(stored)), at: .zero)
        #expect(node.pool.isEmpty)
    }

    @Test func `a peer's later transactions and answers wait behind its blob transaction`() throws {
        let (blob, plain) = (try entry().sent.transaction, gossip.entry(1).sent.transaction.envelope)
        var node: Node<NodeLimitTests.AnySignature> = try fetching(blob)
        #expect(admissions(node.handle(.heard(.transactions([plain]), from: 2), at: .zero)).isEmpty)
        #expect(admissions(node.handle(.heard(.transactions([plain]), from: 1), at: .zero)) == [plain])
        for peer: PeerNumber in 1...3 { _ = node.handle(.heard(.peers([]), from: peer), at: .zero) }
        #expect(node.silentPeers == [gossip.council.members[2].address])
        #expect(admissions(node.handle(.sidecar(.stored(held(blob.hash))), at: .zero)) == [blob.envelope, plain])
        #expect(node.silentPeers.isEmpty)
    }

    @Test func `only a requested sidecar is verified, and an invalid one costs its sender the connection`() throws {
        let blob: Transaction = try entry().sent.transaction
        var node: Node<NodeLimitTests.AnySignature> = try fetching(blob)
        let frame: Bytes = Message.sidecars(.response(transaction: blob.hash, Self.sidecar)).encoded
        #expect(node.handle(.received(frame, from: 1), at: .zero).isEmpty)
        #expect(asked(node.handle(.timer(.maintenance), at: SidecarFetch.timeout)) == [1])
        let offers: [OfferedSidecar] = node.handle(.received(frame, from: 1), at: node.now).compactMap {
            if case .sidecar(.accept(let offer)) = $0 { offer } else { nil }
        }
        let offer: OfferedSidecar = try #require(offers.first)
        #expect(offer.sidecar == Self.sidecar && offer.versionedHashes == blob.blobVersionedHashes)
        #expect(asked(node.handle(.sidecar(.invalid(offer, why: .mixedVersions)), at: node.now)) == [3])
        #expect(node.peers.map(\.number) == [2, 3])
    }

    /// Whether a node gives up the blob of block 1 after passes in which these of its three peers call it expired.
    private func expires(afterClaims passes: [Set<PeerNumber>]) throws -> Bool {
        var node: Node<NodeLimitTests.AnySignature> = try gossip.node()
        for peer in 1...3 {
            _ = gossip.greet(&node, PeerNumber(peer), gossip.council.members[peer].publicKey)
            node.table.update(PeerNumber(peer)) { $0.head = 2 }
        }
        for height: Height in 1...2 {
            let hash: Hash32 = .init(0, 0, 0, height)
            node.sidecars.index.include(
                BlobInclusion(height: height, block: hash, transaction: hash, versionedHashes: [hash], isRequired: true)
            )
        }
        let old: Hash32 = .init(0, 0, 0, 1)
        node.sidecars.fetch(old, [old], from: nil, at: .zero)
        for claimants in passes {
            node.sidecars.fetches[old]?.nextPass = .zero
            node.advanceSidecars()
            for _ in 1...3 {
                let peer: PeerNumber = try #require(node.sidecars.fetches[old]?.request?.peer)
                let answer: SidecarMessage = .absent(transaction: old, expiredThrough: claimants.contains(peer) ? 1 : 0)
                _ = node.handle(.heard(.sidecars(answer), from: peer), at: .zero)
            }
        }
        return node.missingSidecars.isEmpty
    }

    @Test func `a false claim of expiry does not hide a withheld blob`() throws {
        #expect(try expires(afterClaims: [[1, 2]]))
        #expect(try !expires(afterClaims: [[1]]))
        #expect(try !expires(afterClaims: [[], [1, 2, 3]]))
    }

    @Test func `spare sidecars are deleted oldest first, but not while they are new or in use`() {
        var index: SidecarIndex = .init(SidecarInventory())
        for row in 1...UInt64(SidecarIndex.spareBlobsMax + 3) {
            index.hold(held(Hash32(0, 0, 0, row), row: row), at: .zero)
        }
        index.trim(keeping: [], at: .seconds(1))
        #expect(index.takeChange() == nil)
        index.trim(keeping: [Hash32(0, 0, 0, 1)], at: SidecarIndex.spareTimeMin)
        #expect(index.takeChange()?.deletedRows == [2, 3])
    }

    @Test func `whole blocks expire, and a rollback keeps the sidecars of the blocks that it discards`() {
        var index: SidecarIndex = .init(SidecarInventory())
        for row: UInt64 in 2...7 {
            let hash: Hash32 = .init(0, 0, 0, row)
            index.hold(held(hash, row: row), at: .zero)
            index.include(
                BlobInclusion(
                    height: row / 2, block: .zero, transaction: hash, versionedHashes: [hash], isRequired: true))
        }
        index.retain(3)
        #expect(index.takeChange()?.deletedRows == [2, 3] && index.expiredThrough == 1)
        index.resume(after: 0, at: .zero)
        #expect(index.takeChange()?.excluded.count == 4 && index.held.count == 4 && index.expiredThrough == 0)
    }
}
