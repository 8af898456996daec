import Crypto
import Fixtures
import OffChain
import Primitives
import Testing

@testable import ChannelAgents
@testable import ChannelSimulator
@testable import Simulator

private let (alice, bob, hub1, hub2, hub3, tower) = (0, 1, 2, 3, 4, 5)

@Suite struct ChannelNodeTests {
    @Test func `a hub asks for exactly what it needs to forward an amount`() {
        var numbers = SeededNumbers(seed: 1)
        for _ in 0..<2_000 {
            let fee = ForwardingFee(flat: UInt256(numbers.next() % 5), rate: numbers.next() % 200_001)
            let amount = UInt256(numbers.next() >> UInt64(numbers.below(64))) + 1
            let needed = fee.needed(toForward: amount)
            #expect(fee.forwarded(of: needed) == amount && fee.forwarded(of: needed - 1) < amount)
        }
    }

    @Test func `a payment takes the cheapest route with enough balance, and a failure names each hop`() async throws {
        var bench = try await ChannelBench(channels: [
            (alice, hub1), (hub1, hub2), (hub2, bob), (alice, hub3), (hub3, bob),
        ])
        try await bench.pay(hub3, bob, 300, id: 1)
        let short = try await bench.pay(alice, bob, 500, id: 2)
        #expect(short.route == [hub3, bob].map(bench.account) && short.fee == 2)
        let long = try await bench.pay(alice, bob, 300, id: 3)
        #expect(long.status == .succeeded && long.route == [hub1, hub2, bob].map(bench.account) && long.fee == 2)
        bench.network.stop(hub2, for: 60_000)
        let failed = try await bench.pay(alice, bob, 300, id: 4)
        #expect(failed.status == .failed && failed.failures.map(\.hop) == [hub3, hub2].map(bench.account))
        #expect(failed.failures.map(\.reason) == [.insufficientBalance, .unreachable])
        #expect(try bench.net(of: alice, with: hub1) + bench.net(of: alice, with: hub3) == -804)
    }

    @Test func `a repeated request pays once, also after a restart, and its id cannot be used for another`()
        async throws
    {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        for _ in 0..<2 {
            #expect(try await bench.pay(alice, bob, 7, id: 9).status == .succeeded)
            bench.network.stop(alice, for: 0)
            await bench.run(seconds: 1)
        }
        #expect(try bench.net(of: bob, with: alice) == 7)
        await #expect(throws: ChannelRefusal.conflictingPayment) { try await bench.pay(alice, bob, 8, id: 9) }
    }

    @Test func `an invoice is paid once and in full, also if two payers race`() async throws {
        var bench = try await ChannelBench(channels: [(alice, bob), (hub1, bob), (hub2, bob)])
        try bench.ask(bob) { try $0.createInvoice(5, amount: 10, memo: "") }
        let target = bench.account(bob)
        var reasons: [[FailureReason]] = []
        for (payers, amount): ([Int], UInt256) in [([alice], 9), ([alice, hub1], 10), ([hub2], 10)] {
            for payer in payers {
                try bench.ask(payer) { try $0.pay(target, amount: amount, id: 5, isForInvoice: true) }
            }
            await bench.run(seconds: payers.count == 1 ? 2 : 16)
            for payer in payers { reasons.append(try bench.ask(payer) { $0.payment(5)?.failures.map(\.reason) } ?? []) }
        }
        #expect(reasons == [[.invoiceUnderpaid], [], [.lockExpired], [.invoicePaid]])
        #expect(try [alice, hub1, hub2].map { try bench.net(of: bob, with: $0) } == [10, 0, 0])
    }

    @Test func `a forced close is repeated after a rollback, although the partner is still offline`() async throws {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        bench.network.stop(bob, for: 600_000)
        await bench.run(seconds: 1)
        let partner = bench.account(bob)
        try bench.ask(alice) { try $0.close(with: partner, force: true) }
        await bench.run(seconds: 2)
        bench.world.decide(at: 0, back: 3, keepsTransactions: false)
        await bench.run(seconds: 45)
        #expect(bench.network.events.contains { $0.event.kind == .channelRolledBack })
        #expect(try bench.isPaidOut(alice, bob))
    }

    @Test func `a forced close waits for a deposit that a rollback removes, until it is forced again`() async throws {
        var bench = try await ChannelBench(channels: [(bob, alice)])
        let partner = bench.account(bob)
        try bench.ask(alice) { try $0.deposit(500, with: partner) }
        try await bench.pay(bob, alice, 100, id: 1, seconds: 3)
        bench.network.stop(bob, for: 600_000)
        try bench.ask(alice) { try $0.close(with: partner, force: true) }
        bench.world.decide(at: 0, back: 8, keepsTransactions: false)
        await bench.run(seconds: 15)
        let (book, index) = try bench.channel(of: alice, with: bob)
        #expect(book.onChain(index)?.state == .open)
        #expect(book.onChain(index)?[partner].deposit == 0)
        try bench.ask(alice) { try $0.close(with: partner, force: true) }
        await bench.run(seconds: 45)
        #expect(try bench.isPaidOut(alice, bob))
        #expect(try bench.net(of: alice, with: bob) == 0)
    }

    @Test(arguments: [true, false])
    func `a payee that dies right after a payment keeps it, or reports the loss if its watchtower was down`(
        hasTower: Bool
    ) async throws {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        let partner = bench.account(bob)
        try await bench.pay(alice, bob, 1, id: 1)
        if !hasTower { bench.network.stop(tower, for: 1_000) }
        try bench.ask(alice) { try $0.pay(partner, amount: 10, id: 2) }
        bench.network.exchange()
        #expect(try bench.ask(alice) { $0.payment(2)?.status } == .succeeded)
        bench.network.stop(bob, for: 45_000)
        try bench.ask(alice) { try $0.close(with: partner, force: true) }
        await bench.run(seconds: 47)
        let (book, index) = try bench.channel(of: bob, with: alice)
        #expect(try bench.isPaidOut(bob, alice))
        #expect(try bench.net(of: bob, with: alice) == (hasTower ? 11 : 1))
        #expect(book.shortfall(of: index) == (hasTower ? 0 : 10))
    }

    @Test(arguments: [true, false])
    func `a payee reports a withheld payment as a loss only if it could not register the secret`(isOnline: Bool)
        async throws
    {
        var bench = try await ChannelBench(channels: [(alice, hub1), (hub1, bob)])
        let (target, hub) = (bench.account(bob), bench.account(hub1))
        try bench.ask(hub1) { $0.misbehave(.withholdSecret) }
        if !isOnline { bench.network.stop(tower, for: 60_000) }
        try bench.ask(alice) { try $0.pay(target, amount: 10, id: 1) }
        bench.network.exchange()
        #expect(try bench.net(of: bob, with: hub1) == 10)
        if !isOnline { bench.network.stop(bob, for: 60_000) }
        await bench.run(seconds: 62)
        try bench.ask(bob) { try $0.close(with: hub, force: true) }
        await bench.run(seconds: 47)
        let (book, index) = try bench.channel(of: bob, with: hub1)
        #expect(try bench.isPaidOut(bob, hub1))
        #expect(try bench.net(of: bob, with: hub1) == (isOnline ? 10 : 0))
        #expect(book.shortfall(of: index) == (isOnline ? 0 : 10))
    }

    @Test(arguments: [3, 25])
    func `a discarded withdrawal is repeated even if it had expired`(seconds: Int) async throws {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        let (own, partner) = (bench.account(alice), bench.account(bob))
        try bench.ask(alice) { try $0.withdraw(900, from: partner) }
        await bench.run(seconds: seconds)
        let before = try bench.channel(of: alice, with: bob)
        try #require(before.book.onChain(before.index)?[own].withdrawn == 900)
        bench.network.events = []
        bench.world.decide(at: 0, back: UInt64(seconds), keepsTransactions: false)
        await bench.run(seconds: 25)
        let (book, index) = try bench.channel(of: alice, with: bob)
        #expect(book.onChain(index)?[own].withdrawn == 900)
        #expect(book.spendable(in: index) == 100)
        #expect(bench.network.events.contains { $0.event.kind == .withdrawn })
    }

    @Test func `a bad message is rejected with its reason and changes nothing`() async throws {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        try await bench.pay(alice, bob, 7, id: 1)
        let (book, index) = try bench.channel(of: alice, with: bob)
        let id = book.channels[index].id
        /// Alice signs without her own checks.
        func signed(_ changes: BalanceChange...) throws -> [BalanceUpdate] {
            var copy = book
            for change in changes {
                copy.commit(change, in: index)
                copy.signChanges(in: index)
            }
            return copy.channels[index].outbox
        }
        let next = try signed(.direct(payment: 2, amount: 5), .direct(payment: 3, amount: 5))
        let lock = HashLock(amount: 1, expiration: book.facts.now.advanced(by: 25), secrethash: .zero)
        let locking = try signed(
            .lock(LockedTransfer(payment: 2, lock: lock, initiator: bench.account(alice), route: [bench.account(bob)])),
            .expire(secrethash: .zero))
        func expectRejection(_ reason: MessageRejection, of frame: Bytes, from sender: Int) {
            let before = bench.network.members[bob].records.all
            bench.network.events = []
            bench.network.deliver(SimulatedChannelNetwork.Frame(sender: sender, receiver: bob, bytes: frame))
            bench.network.flush(bob, includingDeferred: true)
            #expect(bench.network.events.map(\.event.rejection) == [reason])
            #expect(bench.network.members[bob].records.all == before, "\(reason)")
        }
        func frame(_ nonce: UInt64, _ change: BalanceChange, _ signature: Bytes) -> Bytes {
            ChannelMessage.frame([.update(id, BalanceUpdate(nonce: nonce, changes: [change], signature: signature))])
        }
        let valid = ChannelMessage.frame([.update(id, next[0])])
        let cases: [(MessageRejection, Bytes)] = [
            (.malformed, Bytes(valid.dropLast())), (.malformed, [0x80]),
            (.replayed, frame(1, .direct(payment: 1, amount: 7), book.channels[index].sent.proof.signature)),
            (.outOfOrder, ChannelMessage.frame([.update(id, next[1])])),
            (.wrongSignature, frame(2, .direct(payment: 2, amount: 6), next[0].signature)),
            (.wrongSignature, frame(2, next[0].changes[0], [])),
            (.invalidAmount, frame(2, .direct(payment: 2, amount: .max), next[0].signature)),
            (.unknownLock, frame(2, .unlock(payment: 2, secret: .zero), next[0].signature)),
            (
                .insufficientBalance,
                ChannelMessage.frame([.update(id, try signed(.direct(payment: 2, amount: 994))[0])])
            ),
        ]
        for (reason, frame) in cases { expectRejection(reason, of: frame, from: alice) }
        expectRejection(.unknownChannel, of: valid, from: hub1)
        bench.network.deliver(
            SimulatedChannelNetwork.Frame(
                sender: alice, receiver: bob, bytes: ChannelMessage.frame([.update(id, locking[0])])))
        bench.network.flush(bob)
        expectRejection(.lockNotExpired, of: ChannelMessage.frame([.update(id, locking[1])]), from: alice)
    }

    @Test(arguments: [(true, 0), (false, 0), (false, 1)])
    func `a node with a lost or outdated log stops paying, and gets its funds back`(isEmpty: Bool, member: Int)
        async throws
    {
        var bench = try await ChannelBench(channels: [(alice, bob)])
        try await bench.pay(alice, bob, 100, id: 1)
        let backup = SimulatedRecords()
        backup.commit(
            isEmpty ? [ChannelNode.lostLogRecord] : bench.network.members[member].records.all.map { ($0.key, $0.value) }
        )
        try await bench.pay(alice, bob, 50, id: 2)
        bench.network.stop(member, for: 0)
        bench.network.members[member].records = backup
        await bench.run(seconds: 1)
        #expect(try await bench.pay(member, 1 - member, 1, id: 3).failures.map(\.reason) == [.logLost])
        try bench.ask(member) { [partner = bench.account(1 - member)] in try $0.close(with: partner, force: false) }
        await bench.run(seconds: 45)
        #expect(try bench.isPaidOut(bob, alice) && bench.net(of: bob, with: alice) == 150)
    }

    @Test func `a jam uses only half of a hub's locks, and costs nothing once they expire`() async throws {
        var bench = try await ChannelBench(channels: [(alice, hub1), (hub2, hub1), (hub1, bob)])
        let (hub, target) = (bench.account(hub1), bench.account(bob))
        let count = try bench.ask(alice) { $0.jam(hub, toward: target) }
        #expect(count == 160)
        await bench.run(seconds: 1)
        #expect(try await bench.pay(alice, bob, 5, id: 1).failures.map(\.reason) == [.quotaReached])
        #expect(try await bench.pay(hub2, bob, 5, id: 2).status == .succeeded)
        await bench.run(seconds: 16)
        #expect(try bench.network.isAtRest && bench.net(of: alice, with: hub1) == 0)
    }

    /// Samples of random runs. `ChannelRegressionTests` has the situations of known bugs.
    @Test(arguments: [150, 298] as [UInt64])
    func `a simulation ends with every channel paid out`(seed: UInt64) async throws {
        let report = await Simulation.runChannels(seed: Seed(seed), contracts: try ChannelBench.contracts())
        #expect(report.violation == nil, "replay with: firetower simulate --channels --seed \(seed) --trace")
    }

    @Test func `a simulation is deterministic`() async throws {
        let first = await Simulation.runChannels(
            seed: Seed(2), contracts: try ChannelBench.contracts(), keepsTrace: true)
        let second = await Simulation.runChannels(
            seed: Seed(2), contracts: try ChannelBench.contracts(), keepsTrace: true)
        #expect(first.violation == nil && first.trace.contains { $0.contains(": paid ") })
        #expect(first.digest == second.digest && first.trace == second.trace)
    }
}
