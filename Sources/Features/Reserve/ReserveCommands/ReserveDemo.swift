import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import Crypto
import FaultCatalog
import JSON
import Launcher
import NodeAPI
import Plans
import Primitives

/// A stablecoin's life, a token issuer that confiscates its backing, and a council that forges its storage.
struct ReserveDemo {
    private let network: LocalNetwork
    private let reserve: ReserveClient
    private let narrator: DemoNarrator
    /// Accounts without KLAY.
    private let alice, bob: AccountKey

    private static let timeout = Duration.seconds(60)

    init(_ stage: Demo.Stage) async throws {
        var wishes = Up.Wishes()
        (wishes.blockTime, wishes.basePort) = (.milliseconds(250), stage.basePort)
        network = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }.0
        (reserve, narrator) = (try ReserveClient(network), stage.narrator)
        (alice, bob) = (try network.signer(account: 100, keyFile: nil), try network.signer(account: 101, keyFile: nil))
    }

    private static func coins(_ count: UInt64) -> UInt256 { count.klay }

    func run() async throws {
        narrator.showDashboard(of: network)
        try await narrator.step("A dealer mints 1,000 RSV against the basket")
        try await reserve.deploy()
        try await reserve.mint(Self.coins(1_000))
        try await showBacking(supply: 1_000, isBacked: true)
        try await narrator.step("Alice sends Bob a remittance. Neither has KLAY")
        try await remit()
        try await narrator.step("Bob sells his coins to the dealer, who redeems them")
        try await reserve.pay(Self.coins(40), from: bob, to: reserve.dealer.address, feePayer: reserve.dealer)
        try await reserve.send(ContractCall(ReserveABI.burn, (Self.coins(40), []), to: reserve.address))
        try await showBacking(supply: 960, isBacked: true)
        try await narrator.step("The issuer of EUR confiscates a part of the reserve")
        try await confiscate()
        try await narrator.step("The council forges the reserve's storage")
        try await forge()
    }

    private func showBacking(supply: UInt64, isBacked: Bool) async throws {
        let backing = try await reserve.backing()
        try check(backing.supply == Self.coins(supply), "there are \(supply) RSV")
        try check(backing.shortfalls.isEmpty == isBacked, "the coin is \(isBacked ? "fully" : "not") backed")
        narrator.say(backing.text)
    }

    private func remit() async throws {
        try await reserve.pay(Self.coins(100), from: reserve.dealer, to: alice.address, feePayer: nil)
        try await reserve.pay(Self.coins(40), from: alice, to: bob.address, feePayer: reserve.dealer)
        for (account, expected): (AccountKey, UInt64) in [(alice, 60), (bob, 40)] {
            try check(try await reserve.balance(of: account.address) == Self.coins(expected), "it has \(expected) RSV")
            try check(try await reserve.chain.balance(of: account.address).isZero, "it has no KLAY")
        }
        narrator.say(
            "Alice bought 100 RSV and sent Bob 40. She signed the transfer, and the dealer signed as its fee payer.")
    }

    private func confiscate() async throws {
        try await reserve.send(
            ContractCall(ReserveABI.confiscate, (reserve.address, Self.coins(50)), to: reserve.token("EUR")))
        try await reserve.send(
            ContractCall(ReserveABI.check, (), to: reserve.address), from: network.signer(account: 1, keyFile: nil))
        try check(try await reserve.backing().isStopped, "the check stops minting")
        try await showBacking(supply: 960, isBacked: false)
        do {
            try await reserve.mint(Self.coins(1))
            try check(false, "the dealer cannot mint")
        } catch let error as ChainError where error.rejection == .reverted {
            narrator.say("A bystander called check(), which tripped the breaker. The dealer's next mint reverts.")
        }
        try await reserve.refill()
        narrator.say("The dealer sends the missing 50 EUR, and resumes minting.")
    }

    /// The fault changes the first slot that a transaction of the block writes, so the block gets exactly one.
    private func forge() async throws {
        let (chain, lab) = (reserve.chain, FaultLab(network))
        try await chain.requestOnce(CheatCodeAPI.setAutomine(false))
        let transfer = ContractCall(ReserveABI.transfer, (bob.address, Self.coins(10)), to: reserve.address)
        try await chain.submit(reserve.sponsored(transfer, from: alice, by: reserve.dealer))
        try await lab.inject(.wrongStorageWrite, level: .sealed, at: .ahead(1), seed: 1)
        // The node that is asked may halt instead of responding. The rangers' proof shows that there was a block.
        let mining = Task { try await chain.requestOnce(CheatCodeAPI.mine(nil)) }
        defer { mining.cancel() }
        var found: RecoveryPlan?
        try await network.wait(
            within: Self.timeout, every: .milliseconds(50), orSay: "no ranger has caught the forgery", "see the logs"
        ) {
            () async throws(TestnetError) in
            found = try await NetworkRollback(network).plan(RecoveryRequest())
            return try await !lab.faults().isEmpty && found?.removed.count ?? 0 >= 3
        }
        guard let plan = found, let fault = plan.fault else { return }
        let explanation: [String] = try await lab.explanation(nil).answer.lines
        try check(explanation.contains { $0.lowercased().contains(reserve.address.hex) }, "the proof names the reserve")
        narrator.say(
            "\(fault.signerNames.enumeration) sealed a wrong RSV balance. The rangers executed the block again:"
        )
        narrator.say(explanation.prefix { !$0.hasPrefix("rule") }.filter { !$0.isEmpty }.joined(separator: "\n"))
        try await recover(by: plan)
    }

    private func recover(by plan: RecoveryPlan) async throws {
        _ = try await NetworkRollback(network).carryOut(plan)
        try await reserve.chain.requestOnce(CheatCodeAPI.setIntervalMining(250))
        try await network.wait(
            within: Self.timeout, every: .milliseconds(50), orSay: "Alice's transfer was not included again",
            "see the logs"
        ) {
            () async throws(TestnetError) in
            try await onChain { () throws(ChainError) in try await reserve.balance(of: bob.address) } == Self.coins(10)
        }
        try check(try await reserve.balance(of: alice.address) == Self.coins(50), "Alice has 50 RSV")
        narrator.say(
            "The chain is rolled back, and continues without the three. Alice has 50 RSV and Bob 10, as they should.")
        try await showBacking(supply: 960, isBacked: true)
    }
}
