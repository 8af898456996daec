import Chain
import Crypto
import Primitives
import Testing

@testable import Node

/// The copies of pending transactions that rangers get on a development chain.
@Suite struct RangerCopyTests {
    private typealias TestNode = Node<NodeLimitTests.AnySignature>
    private var gossip: PoolGossipTests

    init() throws {
        gossip = try PoolGossipTests()
        gossip.rules.isForDevelopment = true
    }

    /// A node whose peers 1 and 2 are validators, and whose peer 3 is a ranger.
    private func node(isRanger: Bool) throws -> TestNode {
        var node = try gossip.node(key: isRanger ? NodeKey(keccak256([98])).publicKey : nil)
        for number in 1...2 { _ = gossip.greet(&node, PeerNumber(number), gossip.council.members[number].publicKey) }
        _ = gossip.greet(&node, 3, gossip.stranger)
        return node
    }

    /// What the node sends after it has been offered `entries`, by receiver.
    private func offer(
        _ entries: [OfferedTransaction?], from source: TransactionSource, to node: inout TestNode
    ) -> [PeerNumber: [Bytes]] {
        _ = node.handle(.admitted(entries, from: source), at: node.now)
        return gossip.told(node.handle(.timer(.gossip), at: node.now))
    }

    @Test(arguments: [false, true])
    func `only the node that a client calls sends copies`(isRanger: Bool) throws {
        var node = try node(isRanger: isRanger)
        let entry = gossip.entry(0)
        let envelope = entry.sent.transaction.envelope
        #expect(
            offer([entry], from: .client(ticket: 1), to: &node) == [1: [envelope], 2: [envelope], 3: [[], envelope]])
        #expect(offer([gossip.entry(1)], from: .peer(1), to: &node)[3] == nil)
        // A ranger that connects later gets it too.
        #expect(gossip.told(gossip.greet(&node, 4, try NodeKey(keccak256([97])).publicKey)) == [4: [[], envelope]])
    }

    @Test mutating func `other chains have no copies`() throws {
        gossip.rules.isForDevelopment = false
        var node = try node(isRanger: false)
        #expect(offer([gossip.entry(0)], from: .client(ticket: 1), to: &node).keys.sorted() == [1, 2])
    }

    @Test(arguments: [1, 3] as [PeerNumber])
    func `a copy counts for the pending nonce, and is neither relayed nor kept over a rollback`(peer: PeerNumber) throws
    {
        var node = try node(isRanger: true)
        for _ in 0..<2 { #expect(offer([nil, gossip.entry(0)], from: .peer(peer), to: &node).isEmpty) }
        #expect(node.pendingNonce(of: gossip.key.address) == 1)
        #expect(node.pool.transactions(arrivedAfter: .seconds(-1)).isEmpty)
        #expect(gossip.told(node.handle(.timer(.maintenance), at: .seconds(100))).isEmpty)
    }

    /// The validator that sent the copy may have lost its links to the council.
    @Test(arguments: [false, true])
    func `a ranger that has a copy still relays the transaction once if asked`(isFromClient: Bool) throws {
        var node = try node(isRanger: true)
        let (entry, source) = (gossip.entry(0), isFromClient ? TransactionSource.client(ticket: 1) : .peer(1))
        _ = offer([nil, entry], from: .peer(1), to: &node)
        #expect(offer([entry], from: source, to: &node)[2] == [entry.sent.transaction.envelope])
        #expect(offer([entry], from: source, to: &node).isEmpty)
        #expect(node.pool.count == 1)
    }

    @Test func `a ranger that is far behind ignores copies`() throws {
        var node = try node(isRanger: true)
        node.table.raiseHead(of: 1, to: TestNode.copyLagMax + 1)
        node.table.raiseHead(of: 2, to: TestNode.copyLagMax)
        _ = offer([nil, gossip.entry(0)], from: .peer(1), to: &node)
        #expect(node.pool.isEmpty)
        _ = offer([nil, gossip.entry(0)], from: .peer(2), to: &node)
        #expect(node.pool.count == 1)
    }

    @Test func `the response to a survey follows the transactions that were accepted before`() throws {
        var node = try node(isRanger: false)
        _ = node.handle(.admitted([gossip.entry(0)], from: .client(ticket: 1)), at: .zero)
        var order: [String] = []
        for case .send(let message, [3]) in node.handle(.heard(.getPeers, from: 3), at: .zero) {
            if case .transactions = message { order.append("transactions") }
            if case .peers = message { order.append("peers") }
        }
        #expect(order == ["transactions", "peers"])
    }

    @Test func `the limit on copies does not apply to the council`() throws {
        var node = try node(isRanger: false)
        let entries = (0...UInt64(CopyLimiter.slotsMax)).map { gossip.entry($0) }
        let sent = offer(entries, from: .client(ticket: 1), to: &node)
        #expect(sent[1]?.count == entries.count)
        #expect(sent[3]?.count(where: { !$0.isEmpty }) == CopyLimiter.slotsMax)
    }

    @Test func `copies stop under load, and resume after a period within the limit`() {
        var limiter = CopyLimiter()
        let most = CopyLimiter.slotsMax
        let offers = [(0, most), (1, most + 1), (2, most + 1), (3, 1), (4, 1), (5, most + 1), (7, 1)]
        let copied = offers.map { period, count in
            limiter.admit([Bytes](repeating: [1], count: count), at: CopyLimiter.period * period).count
        }
        #expect(copied == [most, most, 0, 0, 1, most, 1])
        let large = Bytes(repeating: 1, count: CopyLimiter.slotBytes + 1)
        #expect(CopyLimiter.firstPeriod(of: [Bytes](repeating: large, count: most)).count == most / 2)
    }
}
