internal import Chain
internal import Client
public import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

/// The story of a chain's economy on real processes. Each step happens, is checked against the chain, and is told in a
/// sentence or two.
public struct EconomyDemo: Sendable {
    let network: LocalNetwork
    let economy: EconomyRules
    private let tell: @Sendable (String) -> Void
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

    public init(_ network: LocalNetwork, tell: @escaping @Sendable (String) -> Void) throws(TestnetError) {
        guard let economy = try network.genesis().rules.economy else {
            throw .operation("there is nothing to show", reason: "this chain was made without an economy")
        }
        (self.network, self.economy, self.tell) = (network, economy, tell)
        client = network.client(network.record.nodes[0], timeout: .seconds(30))
    }

    public func run() async throws(TestnetError) {
        defer { client.close() }
        let cast = try cast()
        tell(
            "Four members of the council have \(economy.minimumStake.klay.inShort) at stake each. "
                + "Two rangers left \(economy.rangerBond.klay.inShort) as a bond, to be paid for watching.")
        let service = try await settle(cast)
        try await payday(cast, service)
        try await offence(cast)
        try await drill()
        try await reckon(cast, service)
    }

    // MARK: The cast

    private struct Cast {
        let investor, author, user, copier: AccountSession
    }

    private func cast() throws(TestnetError) -> Cast {
        let keys = try LoadAccounts(network: network, client: client).payerKeys()
        guard keys.count >= 4 else {
            throw .operation("there is nobody to play with", reason: "it takes four development accounts")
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
            throw .operation("the service was not deployed", reason: "its receipt names no contract")
        }
        let nonce =
            try await cast.author.results([
                RPCRequest("eth_getTransactionCount", .string(cast.author.address.hex), "latest")
            ])[0].number.asUInt64 ?? 1
        _ = try await cast.author.succeed(
            ServiceCall.register(service, deployedBy: nonce - 1), to: SystemAddress.contributions)
        _ = try await cast.copier.succeed(
            RangerCall.register, to: SystemAddress.rangers, value: economy.rangerBond.klay)
        tell(
            "Somebody deposits \(amount.inShort) as an investor, somebody registers a small service, and a third ranger "
                + "comes along that only copies what others find.")
        return service
    }

    // MARK: Payday

    private func payday(_ cast: Cast, _ service: Address) async throws(TestnetError) {
        // Rangers are asked about whole epochs only: the first answers come in the third.
        try await reach(2 * economy.epochLength + 1)
        for user in [cast.user, cast.investor, cast.author] { _ = try await user.succeed([], to: service) }
        try await reach(3 * economy.epochLength)
        let paid = try await contributions(of: 2)
        for group in [EpochPayments.Group.operators, .services, .rangers] {
            let payments = paid["\(group)"]?["payments"]?.items ?? []
            try check(payments.contains { !($0["amount"]?.number ?? 0).isZero }, "epoch 2 has paid \(group)")
        }
        let earned = try await cast.investor.word(
            StakingCall.question(.earned, of: .zero, cast.investor.address), of: SystemAddress.staking)
        try check(!earned.isZero, "the investor has earned something")
        func sum(_ group: EpochPayments.Group) -> String {
            (paid["\(group)"]?["payments"]?.items ?? []).reduce(UInt256.zero) { $0 &+ ($1["amount"]?.number ?? 0) }
                .inKLAY
        }
        tell(
            "Epoch 2 is over, and the chain pays four kinds of contributor: who runs the members \(sum(.operators)), who "
                + "built the service \(sum(.services)) (never more than its users have burnt in fees), the investor "
                + "\(earned.inShort), and the rangers who could show that they had executed its blocks \(sum(.rangers))."
        )
    }

    // MARK: An offence

    private func offence(_ cast: Cast) async throws(TestnetError) {
        let liar = try node("cn3")
        let order = try await FaultLab(network).inject(
            FaultOrder(fault: "double-commit", level: nil, node: liar.name, height: .ahead(3), seed: 0))
        tell("\(liar.name) signs two different blocks at height \(order.height).")
        guard
            case .convicted(let finder, _, _, let guilty, let lost, let toFinder)? = try await event(
                { if case .convicted = $0 { true } else { false } }, from: order.height)?.event,
            let entry = try await event({ if case .convicted = $0 { true } else { false } }, from: order.height)
        else { return }
        try check(guilty == [liar.address], "\(liar.name) alone is convicted")
        let next = JSONTree.string(UInt256(entry.height + 1).quantity)
        try await reach(entry.height + 1)
        let members = try await cast.copier.results([RPCRequest("council_members", next)])[0]["members"]?.items ?? []
        try check(!members.contains { $0["address"]?.address == liar.address }, "\(liar.name) has no seat any more")
        let name = network.record.nodes.first { $0.rewardAddress == finder }?.name ?? finder.short
        tell(
            "\(name) had told the chain the hash of its proof first, and shows the proof in block \(entry.height). "
                + "\(liar.name) loses all \(lost.inShort) and, from block \(entry.height + 1) on, its seat. \(name) has "
                + "\(toFinder.inShort) of it, as much goes to all rangers and into the fire.")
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
            throw .operation("there is no claim to copy", reason: "block \(height) has none by \(finder)")
        }
        let before = try await copier.balance()
        let receipt = try await copier.send(data, to: SystemAddress.rangers, gas: 1_000_000)
        try check(receipt["status"]?.text == "0x0", "the copied claim is refused")
        let cost = before &- (try await copier.balance())
        tell("The copying ranger sends the same proof and earns nothing: it has paid \(cost.inKLAY) for gas.")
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
        tell(
            "A fire drill: \(author.name) has circulated a wrong block \(height) among the rangers, and opens in block "
                + "\(opened.height) what it had announced. \(name) had flagged it by then; \(sleeper.name) does not look "
                + "at what \(author.name) circulates.")
        // A drill counts once nobody can claim it any more.
        let epoch = economy.epoch(of: opened.height + 3 * economy.claimDelay + 1)
        try await reach(economy.lastHeight(of: epoch))
        let payments = try await contributions(of: epoch)["rangers"]?["payments"]?.items ?? []
        func pay(_ account: Address?) -> UInt256 {
            payments.first { $0["account"]?.address == account }?["amount"]?.number ?? 0
        }
        try check(!pay(ranger).isZero && pay(sleeper.rewardAddress).isZero, "the sleeper loses its share")
        tell("Epoch \(epoch) pays \(name) \(pay(ranger).inShort), and \(sleeper.name) nothing.")
        try await Links(network).heal()
    }

    private func anyKey() throws(TestnetError) -> AccountKey {
        guard let key = try LoadAccounts(network: network, client: client).payerKeys().first else {
            throw .operation("there is nobody to play with", reason: "the network has no development accounts")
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
            try check(
                balance.number == expected,
                "\(account) has \(balance.number.inKLAY), and its blocks make \(expected.inKLAY)")
        }
        tell("All \(accounts.count) balances after block \(head) equal what follows from its blocks, to the last peb.")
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
            within: Self.patience, every: Self.interval, orSay: "\(what) did not come",
            "nothing within \(Self.patience.text)", until: isThere)
    }

    /// The first such event from a block on.
    private func event(
        _ isIt: @Sendable (EconomyEvent) -> Bool, from first: Height
    ) async throws(TestnetError) -> (height: Height, event: EconomyEvent)? {
        var found: (height: Height, event: EconomyEvent)?
        let logs = ChainLogs(LoadAccounts(network: network, client: client))
        try await wait(for: "what the contracts tell of it") { () async throws(TestnetError) in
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
func check(_ holds: Bool, _ claim: @autoclosure () -> String) throws(TestnetError) {
    guard holds else { throw .operation("the story ends here", reason: "it does not hold that \(claim())") }
}

extension AccountSession {
    /// The same as `send`, where a failed transaction is an error.
    fileprivate func succeed(
        _ data: Bytes, to contract: Address?, value: UInt256 = 0
    ) async throws(TestnetError) -> JSONTree {
        let receipt = try await send(data, to: contract, value: value)
        guard receipt["status"]?.text == "0x1" else {
            throw .operation(
                "a transaction of \(address) has failed", reason: "see \(receipt["transactionHash"]?.text ?? "")")
        }
        return receipt
    }

    fileprivate func word(_ question: Bytes, of contract: Address) async throws(TestnetError) -> UInt256 {
        (try? Hash32(checking: try await ask(contract, question))).map { UInt256($0) } ?? 0
    }
}
