internal import Chain
internal import ChainClient
public import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

/// The story of a chain's economy on real processes. Each step happens, is checked against the chain, and is told in a
/// sentence or two.
public struct EconomyDemo: Sendable {
    let network: LocalNetwork
    let economy: EconomyRules
    private let narrator: DemoNarrator
    private let client: RPCClient

    /// Blocks come fast, and epochs are short: the whole takes less than two minutes.
    public static var manifest: TestnetManifest {
        var manifest = TestnetManifest()
        (manifest.blockTime, manifest.idlePeriod) = (.milliseconds(250), .milliseconds(250))
        var economy = EconomyRules()
        (economy.epochLength, economy.withdrawalDelay) = (20, 5)
        manifest.economy = economy
        return manifest
    }

    public init(_ network: LocalNetwork, narrator: DemoNarrator) throws(TestnetError) {
        guard let economy = try network.genesis().rules.economy else {
            throw .operation("cannot run the demo", reason: "this chain was created without an economy")
        }
        (self.network, self.economy, self.narrator) = (network, economy, narrator)
        client = network.client(network.record.nodes[0], timeout: .seconds(30))
    }

    public func run() async throws(TestnetError) {
        defer { client.close() }
        let cast = try cast()
        narrator.showDashboard(of: network)
        narrator.say(
            "Four validators have staked \(economy.minimumStake.klay.formattedKLAY) each. Two rangers post a bond of "
                + "\(economy.rangerBond.klay.formattedKLAY) each, which qualifies them for rewards for checking blocks."
        )
        try await narrator.step("A staker, a service and a third ranger join")
        let service = try await settle(cast)
        try await narrator.step("The chain pays contribution rewards for an epoch")
        try await payday(cast, service)
        try await narrator.step("A validator double-signs and is slashed")
        try await offence(cast)
        try await narrator.step("A drill tests which rangers really check blocks")
        try await drill()
        try await narrator.step("Recompute all balances from the blocks")
        try await reckon(cast, service)
    }

    // MARK: The cast

    private struct Cast {
        let investor, author, user, copier: AccountSession
    }

    private func cast() throws(TestnetError) -> Cast {
        let keys = try LoadAccounts(network: network, client: client).payerKeys()
        guard keys.count >= 4 else {
            throw .operation(
                "cannot run the demo", reason: "expected at least 4 development accounts, found \(keys.count)")
        }
        let sessions = keys.prefix(4).map { AccountSession(network: network, client: client, key: $0) }
        return Cast(investor: sessions[0], author: sessions[1], user: sessions[2], copier: sessions[3])
    }

    private func node(_ name: String) throws(TestnetError) -> NodeRecord { try network.record.node(name) }

    /// Counts how often it was called.
    // PUSH8 (PUSH0 SLOAD PUSH1 1 ADD PUSH0 SSTORE STOP) PUSH0 MSTORE PUSH1 8 PUSH1 24 RETURN
    private static let counter: Bytes = [
        0x67, 0x5f, 0x54, 0x60, 1, 0x01, 0x5f, 0x55, 0x00, 0x5f, 0x52, 0x60, 8, 0x60, 24, 0xf3,
    ]

    /// - Returns: The address of the service.
    private func settle(_ cast: Cast) async throws(TestnetError) -> Address {
        let amount = UInt64(500).klay
        _ = try await cast.investor.succeed(
            StakingCall.delegate(for: .zero), to: SystemAddress.staking, value: amount)
        let receipt = try await cast.author.succeed(Self.counter, to: nil)
        guard let service = receipt["contractAddress"]?.address else {
            throw .operation("the service was not deployed", reason: "its receipt has no contract address")
        }
        let nonce =
            try await cast.author.results([
                RPCRequest("eth_getTransactionCount", .string(cast.author.address.hex), "latest")
            ])[0].number.asUInt64 ?? 1
        _ = try await cast.author.succeed(
            ServiceCall.register(service, deployedBy: nonce - 1), to: SystemAddress.contributions)
        _ = try await cast.copier.succeed(
            RangerCall.register, to: SystemAddress.rangers, value: economy.rangerBond.klay)
        narrator.say(
            "A staker deposited \(amount.formattedKLAY), and a developer deployed and registered a small service. A "
                + "third ranger registered too, but it only copies the fault reports of others.")
        return service
    }

    // MARK: Payday

    private func payday(_ cast: Cast, _ service: Address) async throws(TestnetError) {
        // Rangers are asked about whole epochs only: the first answers come in the third.
        // The calls must fall into one epoch, so wait for the start of the next one however late this step runs.
        let epoch = max(2, economy.epoch(of: try await head()) + 1)
        try await reach(epoch * economy.epochLength + 1)
        for user in [cast.user, cast.investor, cast.author] { _ = try await user.succeed([], to: service) }
        try await reach(economy.lastHeight(of: epoch))
        let paid = try await contributions(of: epoch)
        for group in [EpochPayments.Group.operators, .services, .rangers] {
            let payments = paid["\(group)"]?["payments"]?.items ?? []
            try check(payments.contains { !($0["amount"]?.number ?? 0).isZero }, "epoch \(epoch) pays the \(group)")
        }
        let earned = try await cast.investor.word(
            StakingCall.question(.earned, of: .zero, cast.investor.address), of: SystemAddress.staking)
        try check(!earned.isZero, "the staker earns a reward")
        func sum(_ group: EpochPayments.Group) -> String {
            (paid["\(group)"]?["payments"]?.items ?? []).reduce(UInt256.zero) { $0 &+ ($1["amount"]?.number ?? 0) }
                .formattedKLAY
        }
        narrator.say(
            "Epoch \(epoch) has ended. The validators' operators received \(sum(.operators)), and the service's "
                + "developer \(sum(.services)) (never more than the fees that its users burned). The rangers that "
                + "proved that they had executed the blocks received \(sum(.rangers)). The staker has earned "
                + "\(earned.formattedKLAY) so far."
        )
    }

    // MARK: An offence

    private func offence(_ cast: Cast) async throws(TestnetError) {
        let liar = try node("cn3")
        let order = try await FaultLab(network).inject(
            FaultOrder(fault: "double-commit", level: nil, node: liar.name, height: .ahead(3), seed: 0))
        narrator.say("\(liar.name) signs two different blocks at height \(order.height).")
        guard
            case .convicted(let finder, _, _, let guilty, let lost, let toFinder)? = try await event(
                { if case .convicted = $0 { true } else { false } }, from: order.height)?.event,
            let entry = try await event({ if case .convicted = $0 { true } else { false } }, from: order.height)
        else { return }
        try check(guilty == [liar.address], "only \(liar.name) is convicted")
        let next = JSONTree.string(UInt256(entry.height + 1).quantity)
        try await reach(entry.height + 1)
        let members = try await cast.copier.results([RPCRequest("council_members", next)])[0]["members"]?.items ?? []
        try check(
            !members.contains { $0["address"]?.address == liar.address }, "\(liar.name) is removed from the council")
        let name = network.record.nodes.first { $0.rewardAddress == finder }?.name ?? finder.short
        narrator.say(
            "\(name) first committed the hash of its fault proof, then revealed the proof in block \(entry.height). "
                + "\(liar.name) lost its whole stake of \(lost.formattedKLAY) and left the council at block "
                + "\(entry.height + 1). \(name) received \(toFinder.formattedKLAY); half of the rest goes to all "
                + "rangers, and half is burned.")
        try await copy(cast.copier, finder: finder, in: entry.height)
    }

    /// Somebody sends the same claim.
    private func copy(_ copier: AccountSession, finder: Address, in height: Height) async throws(TestnetError) {
        let block = try await copier.results([
            RPCRequest("eth_getBlockByNumber", .string(UInt256(height).quantity), true)
        ])[0]
        let claim = (block["transactions"]?.items ?? []).first {
            $0["from"]?.address == finder && $0["to"]?.address == SystemAddress.rangers
        }
        guard let data = claim?["input"]?.text.flatMap({ try? Bytes(hex: $0) }) else {
            throw .operation("cannot copy the fault report", reason: "block \(height) contains none from \(finder)")
        }
        let before = try await copier.balance()
        let receipt = try await copier.send(data, to: SystemAddress.rangers, gas: 1_000_000)
        try check(receipt["status"]?.text == "0x0", "the copied fault report is rejected")
        let cost = before &- (try await copier.balance())
        narrator.say(
            "The third ranger submitted a copy of the proof. It earned nothing, and paid \(cost.formattedKLAY) for gas."
        )
    }

    // MARK: A drill

    private func drill() async throws(TestnetError) {
        let (author, sleeper) = (try node("cn1"), try node("rn2"))
        _ = try await Links(network).partition([[author.name], [sleeper.name]])
        let start = try await head()
        _ = try await AccountSession(network: network, client: network.client(author), key: try anyKey())
            .results([RPCRequest("testnet_drill")])
        guard let opened = try await event({ if case .drillOpened = $0 { true } else { false } }, from: start),
            case .drillOpened(_, let height, let block) = opened.event,
            let flagged = try await event(
                { if case .drillFlagged(_, block) = $0 { true } else { false } }, from: opened.height),
            case .drillFlagged(let ranger, _) = flagged.event
        else { return }
        let name = network.record.nodes.first { $0.rewardAddress == ranger }?.name ?? ranger.short
        narrator.say(
            "\(author.name) sent an invalid block \(height) to the rangers, and revealed in block \(opened.height) "
                + "that it was an announced drill. \(name) had already flagged the block. \(sleeper.name) had not, "
                + "because the demo disconnected it from \(author.name).")
        // A drill counts once nobody can claim it any more.
        let epoch = economy.epoch(of: opened.height + 3 * economy.claimDelay + 1)
        try await reach(economy.lastHeight(of: epoch))
        let payments = try await contributions(of: epoch)["rangers"]?["payments"]?.items ?? []
        func pay(_ account: Address?) -> UInt256 {
            payments.first { $0["account"]?.address == account }?["amount"]?.number ?? 0
        }
        try check(
            !pay(ranger).isZero && pay(sleeper.rewardAddress).isZero, "the ranger that missed the drill loses its share"
        )
        narrator.say(
            "For epoch \(epoch), \(name) received \(pay(ranger).formattedKLAY) and \(sleeper.name) received nothing.")
        try await Links(network).heal()
    }

    private func anyKey() throws(TestnetError) -> AccountKey {
        guard let key = try LoadAccounts(network: network, client: client).payerKeys().first else {
            throw .operation("cannot run the demo", reason: "the network has no development accounts")
        }
        return key
    }

    // MARK: The end

    /// Holds all balances against what follows from the blocks.
    private func reckon(_ cast: Cast, _ service: Address) async throws(TestnetError) {
        _ = try await cast.investor.succeed(StakingCall.collect(for: .zero), to: SystemAddress.staking)
        let accounts =
            network.record.nodes.compactMap(\.rewardAddress)
            + [cast.investor, cast.author, cast.user, cast.copier].map(\.address)
        let head = try await head()
        let ask = LoadAccounts(network: network, client: client)
        let statement = try await AccountStatement(of: accounts, through: head, in: economy, ask)
        let found = try await ask.results(
            accounts.map { RPCRequest("eth_getBalance", .string($0.hex), .string(UInt256(head).quantity)) })
        for (account, balance) in zip(accounts, found) {
            let expected = statement.balances[account] ?? 0
            let (computed, actual) = expected.formattedKLAY(versus: balance.number)
            try check(balance.number == expected, "\(account) has \(computed) (found \(actual))")
        }
        narrator.say(
            "All \(accounts.count.counted("balance")) at block \(head) match the values recomputed from the blocks, "
                + "to the last peb."
        )
    }

    // MARK: What happens

    private static let interval = Duration.milliseconds(50)
    private static let patience = Duration.seconds(60)

    private func head() async throws(TestnetError) -> Height {
        try await LoadAccounts(network: network, client: client).results([RPCRequest("eth_blockNumber")])[0].number
            .asUInt64 ?? 0
    }

    private func reach(_ height: Height) async throws(TestnetError) {
        try await wait(for: "block \(height)") { () async throws(TestnetError) in try await head() >= height }
    }

    private func wait(
        for what: String, until isThere: () async throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        try await network.wait(
            within: Self.patience, every: Self.interval, orSay: "the demo failed",
            "timed out after \(Self.patience.text) waiting for \(what)", until: isThere)
    }

    /// The first such event from a block on.
    private func event(
        _ isIt: @Sendable (EconomyEvent) -> Bool, from first: Height
    ) async throws(TestnetError) -> (height: Height, event: EconomyEvent)? {
        var found: (height: Height, event: EconomyEvent)?
        let logs = ChainLogs(LoadAccounts(network: network, client: client))
        try await wait(for: "an event of the economy contracts") { () async throws(TestnetError) in
            found = try await logs.events(from: first).first { isIt($0.event) }
            return found != nil
        }
        return found
    }

    private func contributions(of epoch: UInt64) async throws(TestnetError) -> JSONTree {
        try await LoadAccounts(network: network, client: client).results([
            RPCRequest("economy_contributions", .string(UInt256(epoch).quantity))
        ])[0]
    }

}

/// What a story has told must be so.
package func check(_ holds: Bool, _ claim: @autoclosure () -> String) throws(TestnetError) {
    guard holds else { throw .operation("the demo failed", reason: "expected that \(claim())") }
}

extension AccountSession {
    /// The same as `send`, where a failed transaction is an error.
    fileprivate func succeed(
        _ data: Bytes, to contract: Address?, value: UInt256 = 0
    ) async throws(TestnetError) -> JSONTree {
        let receipt = try await send(data, to: contract, value: value)
        guard receipt["status"]?.text == "0x1" else {
            throw .operation(
                "a transaction from \(address) failed", reason: "see \(receipt["transactionHash"]?.text ?? "")")
        }
        return receipt
    }

    fileprivate func word(_ question: Bytes, of contract: Address) async throws(TestnetError) -> UInt256 {
        (try? Hash32(checking: try await ask(contract, question))).map { UInt256($0) } ?? 0
    }
}
