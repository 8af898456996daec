import Chain
import ChainAccess
import ChainClient
import ChannelService
import Commands
import Configuration
import JSON
import Launcher
import Primitives
import ServiceHost
import Waiting

/// Wi-Fi that is paid by the second, a hub that dies in the middle, and a cheat that the watchtower answers.
struct ChannelDemo {
    private let fleet: ChannelFleet
    private let narrator: DemoNarrator

    private static let price: UInt256 = 100_000_000_000_000_000
    private static let secondsPerStep = 4

    init(_ stage: Demo.Stage) async throws {
        var wishes = Up.Wishes()
        (wishes.rangers, wishes.blockTime, wishes.basePort) = (1, .milliseconds(250), stage.basePort)
        let (network, _) = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }
        (fleet, narrator) = (ChannelFleet(network: network, executable: stage.executable), stage.narrator)
    }

    func run() async throws {
        narrator.showDashboard(of: fleet.network)
        try await narrator.step("Alice and Bob each open channels with two hubs")
        try await fleet.startDefaultTopology(timeout: ChannelFleet.shortTimeout)
        narrator.say(
            "Each channel holds \(ChannelFleet.defaultDeposit.formattedKLAY) on each side. Alice has no channel with Bob, "
                + "who sells Wi-Fi for \(Self.price.formattedKLAY) per second.")
        try await narrator.step("Alice pays for Wi-Fi by the second")
        let transactions = try await transactionCount()
        try await browse()
        try check(try await transactionCount() == transactions, "the payments take no transaction")
        narrator.say("None of these payments touched the chain. hub1 could claim each only by paying Bob.")
        try await narrator.step("hub1 dies in the middle of a payment")
        try await inject(.disappear)
        try await narrator.step("Alice closes her channel while hub1 is offline, to undo her payments")
        try await inject(.oldBalance)
        try await narrator.step("Alice keeps browsing over hub2, and Bob cashes out")
        try await browse()
        try await cashOut()
    }

    private func transactionCount() async throws -> UInt64 {
        var count: UInt64 = 0
        for node in try fleet.nodes {
            count += try await fleet.view.chainClient().nonce(of: node.channelConfiguration().account, at: .pending)
        }
        return count
    }

    private func browse() async throws {
        var lines: [String] = []
        for second in 1...Self.secondsPerStep {
            let start = ContinuousClock.now
            let invoice = try await fleet.client("bob").request(
                ChannelAPI.createInvoice((amount: Self.price, memo: "")))
            let payment = try await fleet.client("alice").request(ChannelAPI.pay(.invoice(invoice.code)))
            let elapsed = ContinuousClock.now - start
            let isPaid: Bool = try await fleet.client("bob").request(ChannelAPI.invoice(invoice.id)).isPaid
            try check(isPaid, "Bob's invoice is paid")
            lines.append(
                "second \(second): Alice \(payment.text), in \(elapsed.milliseconds) ms")
            // The demo shows one payment per second.
            await pause(.seconds(1) - min(elapsed, .seconds(1)))
        }
        narrator.say(lines.joined(separator: "\n"))
    }

    private func inject(_ fault: ChannelFault) async throws {
        var run = ChannelFaultRun(fault, in: fleet)
        narrator.say(try await run.inject() + ".")
        let outcome = try await run.awaitOutcome()
        try check(outcome.honestLoss == nil, "no honest node loses anything")
        narrator.say(outcome.lines.joined(separator: "\n"))
    }

    private func cashOut() async throws {
        try await fleet.waitForChannel(of: "bob", with: "hub2", "to come to rest") { $0.locks == 0 }
        try await fleet.client("bob").request(ChannelAPI.close("hub2", (false, nil)))
        let channel = try await fleet.waitUntilSettled("bob", "hub2")
        let earned: UInt256 = UInt64(1).klay + Self.price * UInt256(UInt64(Self.secondsPerStep))
        try check(channel.net.gained == earned, "Bob is paid \(earned.formattedKLAY) on chain")
        narrator.say(
            "Bob and hub2 settled their channel. Bob got his deposit back, and \(earned.formattedKLAY) from Alice.")
    }
}
