import Chain
import Consensus
import Crypto
import EVM
import Primitives
import Testing
import Validation

@testable import Node

/// How pending overrides reach other nodes, and that each is applied once.
@Suite struct OverrideGossipTests {
    private typealias TestNode = Node<NodeLimitTests.AnySignature>
    private var gossip: PoolGossipTests
    private var node: TestNode
    private let gift = Override(id: 5, .addedBalance(.zero, 1))

    /// Its peers 1 and 2 are validators.
    init() throws {
        gossip = try PoolGossipTests()
        (gossip.rules.isForDevelopment, gossip.rules.features) = (true, [.overrides])
        node = try gossip.node()
        _ = node.handle(.started, at: .zero)
        for number in 1...2 { _ = gossip.greet(&node, PeerNumber(number), gossip.council.members[number].publicKey) }
    }

    private func batches(_ actions: [Action]) -> [PeerNumber: OverrideBatch] {
        var sent: [PeerNumber: OverrideBatch] = [:]
        for case .send(.overrides(let batch), let numbers) in actions { sent[numbers[0]] = batch }
        return sent
    }

    private mutating func hear(_ overrides: [Override], head: Height = 0, informed: [Address] = []) -> [Action] {
        let batch = OverrideBatch(head: head, serial: 1, informed: informed, overrides: overrides)
        return node.handle(.received(Message.overrides(batch).encoded, from: 1), at: node.now)
    }

    private func confirms(_ actions: [Action]) -> Bool {
        actions.contains { if case .sendOnceStored(.overridesReceived, 1) = $0 { true } else { false } }
    }

    @Test mutating func `a silent peer is waited for once, and gets everything again`() throws {
        let serial = try #require(batches(node.handle(.overridden([gift]), at: .zero))[1]?.serial)
        _ = node.handle(.heard(.overridesReceived(serial: serial, height: 0), from: 1), at: .zero)
        #expect(node.peers(expectedToConfirm: serial, at: .zero) == [gossip.council.members[2].address])
        let (later, second) = (OverrideGossip.timeout, Override(id: 6, .nonce(.zero, 1)))
        #expect(node.peers(expectedToConfirm: serial, at: later).isEmpty)
        #expect(batches(node.handle(.overridden([second]), at: later)).mapValues(\.overrides) == [1: [second]])
        #expect(batches(node.handle(.timer(.maintenance), at: later)).mapValues(\.overrides) == [2: [gift, second]])
    }

    @Test mutating func `a paused peer gets no further overrides until it confirms`() throws {
        let serial = try #require(batches(node.handle(.overridden([gift]), at: .zero))[2]?.serial)
        _ = node.handle(.heard(.overridesReceived(serial: serial, height: 0), from: 1), at: .zero)
        _ = node.handle(.peerPaused(gossip.council.members[2].address), at: .zero)
        #expect(node.peers(expectedToConfirm: serial, at: .zero).isEmpty)
        let second = Override(id: 6, .nonce(.zero, 1))
        #expect(batches(node.handle(.overridden([second]), at: .zero)).mapValues(\.overrides) == [1: [second]])
        let resumed = node.handle(.heard(.overridesReceived(serial: serial, height: 0), from: 2), at: .zero)
        #expect(batches(resumed).mapValues(\.overrides) == [2: [second]])
        #expect(node.peers(expectedToConfirm: node.overrideSerial, at: .zero).count == 2)
    }

    @Test mutating func `a peer's overrides are taken beyond the limit for clients, or else not confirmed`() {
        let code = Override.Change.code(Address(lastBytesOf: keccak256([1])), Bytes(repeating: 0, count: 16_256))
        let (size, share) = (OverrideBatch.weightMax >> 14, PoolLimits().overrideWeightMax >> 14)
        var confirmed = 0
        while confirmed < 5 * share, confirms(hear((1...size).map { Override(id: UInt64(confirmed + $0), code) })) {
            confirmed += size
            if confirmed == 3 * share {
                #expect(node.numbered([.nonce(.zero, 1)]) == nil)
                #expect(node.numbered([.mine(step: nil, run: 0)]) != nil)
            }
        }
        #expect(confirmed == 4 * share && node.pendingOverrides.count == confirmed)
    }

    @Test func `a batch has the pending overrides after a serial in their order of arrival`() {
        var pending = PendingOverrides(head: 0)
        let arrived = [9, 5, 7, 3].map { Override(id: $0, .addedBalance(.zero, 1)) }
        _ = pending.add(arrived, pendingAt: 0)
        pending.sealed([arrived[2]], at: 1)
        let batches: [OverrideBatch] = [0, 2, 4].map { pending.batch(after: $0, head: 1, informed: []) }
        #expect(batches.map(\.overrides) == [[arrived[0], arrived[1], arrived[3]], [arrived[3]], []])
        #expect(batches.map(\.serial) == [4, 4, 4])
    }

    @Test(arguments: [true, false])
    mutating func `a batch is relayed to the peers that its sender lacks`(isInformed: Bool) {
        let actions = hear([gift], informed: isInformed ? [gossip.council.members[2].address] : [])
        #expect(Array(batches(actions).keys) == (isInformed ? [] : [2]))
        #expect(confirms(actions) && node.pendingOverrides == [gift])
    }

    @Test mutating func `a batch is not confirmed before this node has the sender's blocks`() {
        #expect(!confirms(hear([gift], head: 1)))
        #expect(node.pendingOverrides == [gift])
    }

    @Test mutating func `a lagging peer cannot bring back an applied override`() {
        node.overrides.sealed([gift], at: 1)
        _ = hear([gift])
        #expect(node.pendingOverrides.isEmpty)
        // Nor after so many others that it is forgotten.
        let others = (100..<100 + UInt64(PendingOverrides.appliedMax)).map { Override(id: $0, .baseFee(0)) }
        node.overrides.sealed(others, at: 2)
        node.overrides.sealed([Override(id: 6, .baseFee(0))], at: 3)
        #expect(node.height(ofOverride: gift.id) == nil)
        #expect(!confirms(hear([gift])) && node.pendingOverrides.isEmpty)
    }

    @Test(
        arguments: [
            (.balance(.zero, 1), .balance(.zero, 2), true), (.addedBalance(.zero, 1), .balance(.zero, 2), true),
            (.balance(.zero, 1), .addedBalance(.zero, 2), true),
            (.timeIncrease(seconds: 1), .timestamp(seconds: 9), true),
            (.addedBalance(.zero, 1), .addedBalance(.zero, 2), false), (.balance(.zero, 1), .nonce(.zero, 2), false),
            (.storage(.zero, slot: 1, value: 1), .storage(.zero, slot: 2, value: 1), false),
            (.mine(step: nil, run: 0), .mine(step: nil, run: 0), false),
        ] as [(Override.Change, Override.Change, Bool)])
    func `a sealed override voids an earlier one for its target, whichever arrives first`(
        earlier: Override.Change, later: Override.Change, isVoid: Bool
    ) {
        let entry: Override = Override(id: 1 << 16, earlier)
        var origin: PendingOverrides = PendingOverrides(head: 0)
        var receiver: PendingOverrides = origin
        var bystander: PendingOverrides = origin
        _ = origin.add([entry], pendingAt: 0)
        origin.sealed([Override(id: 2 << 16, later)], at: 1)
        receiver.sealed([Override(id: 2 << 16, later)], at: 1)
        _ = receiver.add([entry], pendingAt: 0)
        #expect(origin.all == (isVoid ? [] : [entry]) && receiver.all == origin.all)
        // No barrier waits for a void one, also at a node that has never got it.
        bystander.mark(origin.batch(after: 0, head: 1, informed: []).marks)
        #expect(bystander.has(entry.id, pendingAt: 0) == isVoid)
        // A request after that block counts even if its id is lower.
        #expect(receiver.add([Override(id: 7, earlier)], pendingAt: 1).count == 1)
    }

    @Test mutating func `a dropped transaction returns only through a client`() throws {
        let entry: OfferedTransaction = gossip.entry(0)
        let drops: [TransactionDrop] = node.numbered(dropping: [entry.sent.transaction.hash])
        _ = node.handle(.dropped(drops), at: .zero)
        for source: TransactionSource in [.peer(1), .journal, .preview] {
            _ = node.handle(.admitted([entry], from: source), at: .zero)
        }
        #expect(node.pool.isEmpty)
        let sent = batches(node.handle(.admitted([entry], from: .client(ticket: 1)), at: .zero))
        #expect(sent[1]?.drops == drops.map(\.lifted))
        let late = OverrideBatch(head: 0, serial: 1, informed: [], overrides: [], drops: drops)
        _ = node.handle(.received(Message.overrides(late).encoded, from: 1), at: .zero)
        #expect(node.pool.count == 1)
    }

    @Test(arguments: [0, 1] as [Height])
    mutating func `a drop is final once another validator has it and has not voted on the next block`(height: Height) {
        let drops: [TransactionDrop] = node.numbered(dropping: [.zero])
        _ = node.handle(.dropped(drops), at: .zero)
        let ticket: DropTicket = node.ticket(for: drops)
        #expect(node.status(of: ticket) == .open)
        _ = node.handle(.heard(.overridesReceived(serial: ticket.serial, height: height), from: 1), at: .zero)
        #expect(node.status(of: ticket) == (height == 0 ? .final : .open))
    }

    @Test func `drops travel in several batches, and the oldest are forgotten`() {
        var pending = PendingOverrides(head: 0)
        let all = (1...UInt64(2 * TransactionDrop.rememberedMax + 1)).map {
            TransactionDrop(id: $0, transaction: Hash32(0, 0, 0, $0))
        }
        _ = pending.add(drops: all)
        #expect(pending.drops.all.count == TransactionDrop.rememberedMax + 1 && pending.add(drops: [all[0]]).isEmpty)
        let first: OverrideBatch = pending.batch(after: 0, head: 0, informed: [])
        let second: OverrideBatch = pending.batch(after: first.serial, head: 0, informed: [])
        #expect(first.drops + second.drops == Array(pending.drops.all.prefix(2 * OverrideBatch.dropsMax)))
    }

    @Test mutating func `an invalid override costs the connection`() {
        _ = hear([Override(id: 1, .gasLimit(1))])
        #expect(node.pendingOverrides.isEmpty && node.peers.map(\.number) == [2])
    }

    @Test mutating func `a request to mine waits for the transactions that came before it`() {
        _ = node.handle(.heard(.transactions([[1]]), from: 1), at: .zero)
        _ = hear([Override(id: 1, .mine(step: nil, run: 0))])
        #expect(!node.consensus.isDue)
        _ = node.handle(.admitted([gossip.entry(0)], from: .peer(1)), at: .zero)
        #expect(node.consensus.isDue && node.buildRequest.candidates.count == 1)
    }

    @Test mutating func `the pool sees pending overrides`() {
        let sender = gossip.key.address
        var poor = gossip.entry(3)
        poor.account = nil
        _ = hear([Override(id: 1, .balance(sender, UInt256(1) << 100))])
        _ = node.handle(.admitted([poor], from: .peer(1)), at: .zero)
        #expect(node.pool.queuedCount == 1)
        _ = hear([Override(id: 2, .nonce(sender, 3))])
        #expect(node.pool.pendingCount == 1)
        _ = hear([Override(id: 3, .balance(sender, 0))])
        #expect(node.pool.isEmpty)
    }

    @Test func `overrides are ordered by id, and a block ends at a request to mine or at its limit`() {
        var pending = PendingOverrides(head: 0)
        let all = [gift, Override(id: 7, .mine(step: nil, run: 0)), Override(id: 9, .baseFee(1))]
        #expect(pending.add(all.reversed() + all, pendingAt: 0).count == 3)
        #expect(pending.next(within: (9, 1 << 20), mayMine: true) == (Array(all[...1]), false))
        #expect(pending.next(within: (1, 1 << 20), mayMine: true) == ([gift], true))
        #expect(pending.numbered([.baseFee(2)], by: .zero, at: 0)[0].id > 9)
    }

    @Test func `the lead of a burst ends when a later id is higher, and does not grow with a wrong clock`() {
        let (now, burst) = (UInt64(1_800_000_000_000), [Override.Change](repeating: .baseFee(1), count: 1_000))
        let ids = PendingOverrides(head: 0).numbered(burst, by: .zero, at: now).map(\.id)
        let leads = [now - 3_600_000, now, now + 15, now + 16].map { node.lead(ofOverrides: ids, at: $0) }
        #expect(leads == [16, 16, 1, 0].map { Duration.milliseconds($0) })
        let later = [now + 15, now + 16].map { PendingOverrides(head: 0).numbered(burst, by: .zero, at: $0)[0].id }
        #expect(later.map { $0 > ids[999] } == [false, true])
    }

    @Test(arguments: [1, 1_000, 131_072])
    func `a later override of a node that has heard nothing is ordered after a burst`(count: Int) throws {
        let (now, burst) = (UInt64(1_800_000_000_000), [Override.Change](repeating: .baseFee(1), count: count))
        let earlier = try #require(PendingOverrides(head: 0).numbered(burst, by: .zero, at: now).last)
        let later = PendingOverrides(head: 0).numbered([.baseFee(2)], by: .zero, at: now + UInt64(count / 64 + 1))
        #expect(later[0].id > earlier.id)
    }
}
