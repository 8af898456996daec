import Chain
import OffChain
import Primitives
import Testing

@testable import ChannelAgents
@testable import ChannelSimulator
@testable import Simulator

private let (alice, bob, hub) = (0, 1, 2)

/// Rare situations of channels. Each test requires that its situation has occurred.
@Suite struct ChannelRegressionTests {
    /// Alice begins a payment, which stops when Bob has asked for the secret.
    private func lockPayment(on bench: inout ChannelBench) throws -> HeldLock {
        try bench.ask(alice) { [target = bench.account(bob)] in try $0.pay(target, amount: 100, id: 1) }
        for _ in 0..<16 where try bench.lock(at: bob, from: hub)?.state != .requested {
            bench.network.exchange(roundsMax: 1)
        }
        let held = try #require(try bench.lock(at: bob, from: hub))
        try #require(held.state == .requested)
        return held
    }

    /// Bob gives up his lock first. The hub gives up the one that it has forwarded when Bob's channel is paid out.
    @Test func `settled channels that hold locks from a discarded future are paid out`() async throws {
        let channels = [(alice, hub), (hub, bob)]
        var bench = try await ChannelBench(channels: channels, hasCheatCodes: true)
        let before = bench.world.sight().height
        bench.world.cheat([.timeIncrease(seconds: 86_400)])
        await bench.run(seconds: 2)
        _ = try lockPayment(on: &bench)
        bench.network.stop(alice, for: 5_000)
        for (sender, receiver) in channels {
            try bench.ask(receiver) { [partner = bench.account(sender)] in try $0.close(with: partner, force: true) }
        }
        bench.world.decide(at: 0, back: bench.world.sight().height - before, keepsTransactions: false)
        var escrowed: [Int: HeldLock.State] = [:]
        for _ in 0..<60 where escrowed.count < channels.count {
            await bench.run(seconds: 1)
            for (sender, receiver) in channels
            where try bench.channel(of: receiver, with: sender).book.hasDiscardedEscrow {
                escrowed[receiver] = try bench.lock(at: receiver, from: sender)?.state
            }
        }
        try #require(escrowed == [hub: .forwarded, bob: .requested])
        await bench.run(seconds: 8)
        for (sender, receiver) in channels {
            #expect(try bench.isPaidOut(sender, receiver) && bench.net(of: sender, with: receiver) == 0)
        }
    }

    @Test func `a target ignores a secret that comes too late to claim its lock`() async throws {
        var bench = try await ChannelBench(channels: [(alice, hub), (hub, bob)])
        let expiration = try lockPayment(on: &bench).lock.expiration
        // Alice sends the secret, but Bob stops before it arrives. He returns in the last block of his lock.
        bench.network.exchange(roundsMax: 1)
        bench.network.stop(bob, for: 600_000)
        for _ in 0..<60
        where try !bench.channel(of: hub, with: bob).book.facts.now.advanced(by: 1).hasReached(expiration) {
            await bench.run(seconds: 1)
        }
        try #require(try bench.ask(alice) { $0.payment(1)?.commitment?.isRevealed } == true)
        bench.network.members[bob].offUntil = 0
        await bench.run(seconds: 1)
        #expect(try bench.lock(at: bob, from: hub)?.hasSecret == false)
        await bench.run(seconds: 20)
        #expect(try bench.ask(alice) { $0.payment(1)?.status } == .failed)
        #expect(try bench.net(of: alice, with: hub) == 0 && bench.net(of: bob, with: hub) == 0)
    }

    @Test func `a request to close ends the wait for a discarded deposit that the partner has forgotten`() async throws
    {
        var bench = try await ChannelBench(channels: [(hub, alice)])
        let (before, partner) = (bench.world.sight().height, bench.account(hub))
        try bench.ask(alice) { try $0.deposit(500, with: partner) }
        await bench.run(seconds: 4)
        bench.network.stop(alice, for: 2_000)
        bench.network.members[alice].records = SimulatedRecords()
        bench.network.members[alice].records.commit([ChannelNode.lostLogRecord])
        bench.world.decide(at: 0, back: bench.world.sight().height - before, keepsTransactions: false)
        await bench.run(seconds: 5)
        // The last sync that reaches the hub does not report the lost log.
        let (book, index) = try bench.channel(of: hub, with: alice)
        let channel = book.channels[index]
        let sync = ChannelSync(
            sent: channel.received.proof, received: channel.sent.proof, acknowledged: 0, hasLostLog: false,
            wantsReply: false)
        let frame = ChannelMessage.frame([ChannelMessage.sync(channel.id, sync)][...])
        bench.network.deliver(SimulatedChannelNetwork.Frame(sender: alice, receiver: hub, bytes: frame))
        try #require(try !bench.channel(of: hub, with: alice).book.hasAllDeposits(index))
        try bench.ask(alice) { try $0.close(with: partner, force: false) }
        await bench.run(seconds: 50)
        #expect(try bench.isPaidOut(hub, alice) && bench.net(of: hub, with: alice) == 0)
    }
}

extension ChannelBench {
    fileprivate func lock(at member: Int, from partner: Int) throws -> HeldLock? {
        let (book, index) = try channel(of: member, with: partner)
        return book.channels[index].received.locks.first
    }
}
