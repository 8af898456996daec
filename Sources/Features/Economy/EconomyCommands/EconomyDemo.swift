import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import EconomyContracts
import EconomyService
import FaultCatalog
import Governance
import JSON
import Launcher
import Primitives

/// The story of a chain's economy on real processes. Each step happens, is checked against the chain, and is told in a
/// sentence or two.
///
/// The last step reads the rewards of all blocks in one request, so it fails if `--step` has kept the demo open for
/// more than about six hours.
struct EconomyDemo: Sendable {
    let network: LocalNetwork
    let economy: EconomyRules
    private let narrator: DemoNarrator
    private let chain: ChainClient

    /// Blocks come fast, and epochs are short: the whole takes less than two minutes.
    static var manifest: TestnetManifest {
        var manifest = TestnetManifest()
        manifest.blockTime = .milliseconds(250)
        var economy = EconomyRules()
        (economy.epochLength, economy.withdrawalDelay) = (20, 5)
        manifest.economy = economy
        return manifest
    }

    init(_ network: LocalNetwork, narrator: DemoNarrator) throws(TestnetError) {
        guard let economy = try network.genesis().rules.economy else {
            throw .operation("cannot run the demo", reason: "this chain was created without an economy")
        }
        (self.network, self.economy, self.narrator) = (network, economy, narrator)
        chain = network.chainClient()
    }

    func run() async throws {
        let cast = try cast()
        narrator.showDashboard(of: network)
        narrator.say(
            "Four validators have staked \(economy.minimumStake.klay.formattedKLAY) each. Two rangers post a bond of "
                + "\(economy.rangerBond.klay.formattedKLAY) each, which qualifies them for rewards for checking blocks."
        )
        try await narrator.step("A staker, three services and a third ranger join")
        let service = try await settle(cast)
        let partners: [Address] = try await approvePartners(cast)
        try await narrator.step("The chain pays contribution rewards for an epoch")
        try await payday(cast, service, partners)
        try await narrator.step("A validator double-signs and is slashed")
        try await offence(cast)
        try await narrator.step("A drill tests which rangers really check blocks")
        try await drill()
        try await narrator.step("Recompute all balances from the blocks")
        try await reckon(cast, service)
    }

    // MARK: The cast

    private struct Cast {
        let investor, author, user, copier: AccountKey
        /// The developers of the two partners.
        let partners: [AccountKey]
    }

    private func cast() throws(TestnetError) -> Cast {
        let keys = try network.developmentKeys()
        guard keys.count >= 6 else {
            throw .operation(
                "cannot run the demo", reason: "expected at least 6 development accounts, found \(keys.count)")
        }
        return Cast(investor: keys[0], author: keys[1], user: keys[2], copier: keys[3], partners: [keys[4], keys[5]])
    }

    private func node(_ name: String) throws(TestnetError) -> NodeRecord { try network.record.node(name) }

    /// Counts how often it was called.
    // PUSH8 (PUSH0 SLOAD PUSH1 1 ADD PUSH0 SSTORE STOP) PUSH0 MSTORE PUSH1 8 PUSH1 24 RETURN
    private static let counter: Bytes = [
        0x67, 0x5f, 0x54, 0x60, 1, 0x01, 0x5f, 0x55, 0x00, 0x5f, 0x52, 0x60, 8, 0x60, 24, 0xf3,
    ]

    /// - Returns: The address of the service.
    private func settle(_ cast: Cast) async throws -> Address {
        let amount = UInt64(500).klay
        let deposit = ContractCall(StakingABI.delegate, .zero, to: SystemAddress.staking, value: amount)
        try await chain.send(deposit, from: cast.investor)
        let service: Address = try await deployService(by: cast.author)
        try await chain.send(
            ContractCall(RangersABI.register, (), to: SystemAddress.rangers, value: economy.rangerBond.klay),
            from: cast.copier)
        narrator.say(
            "A staker deposited \(amount.formattedKLAY), and a developer deployed and registered a small service. A "
                + "third ranger registered too, but it only copies the fault reports of others.")
        return service
    }

    private func deployService(by author: AccountKey) async throws -> Address {
        let receipt = try await chain.send(ContractCall(to: nil, data: Self.counter), from: author)
        guard let service = receipt.createdContract else {
            throw TestnetError.operation("the service was not deployed", reason: "its receipt has no contract address")
        }
        let nonce = try await chain.nonce(of: author.address, at: .height(receipt.height)) - 1
        try await chain.send(
            ContractCall(ContributionsABI.registerService, (service, nonce), to: SystemAddress.contributions),
            from: author)
        return service
    }

    private func approvePartners(_ cast: Cast) async throws -> [Address] {
        var services: [Address] = []
        for developer in cast.partners {
            let service: Address = try await deployService(by: developer)
            try await network.vote(for: .add(service, payee: .zero))
            services.append(service)
        }
        narrator.say(
            "Two more developers registered a game and a shop, and the validators voted to make both partners. The "
                + "first service stays unapproved, so its developer will try to earn by calling it.")
        return services
    }

    // MARK: Payday

    /// On a busy machine, calls that are sent together can still fall into two epochs.
    private static let epochAttemptsMax: Int = 3

    /// Makes all calls in one epoch, and returns that epoch. Each needs a different user.
    private func use(_ calls: [(user: AccountKey, service: Address)]) async throws -> UInt64 {
        for _ in 0..<Self.epochAttemptsMax {
            // Rangers are asked about whole epochs only: the first answers come in the third.
            let epoch: UInt64 = max(2, economy.epoch(of: try await chain.height()) + 1)
            try await reach(epoch * economy.epochLength + 1)
            let last: Height = try await withThrowingTaskGroup(of: Height.self) { group in
                for (user, service) in calls {
                    group.addTask { try await chain.send(ContractCall(to: service), from: user).height }
                }
                return try await group.reduce(0) { max($0, $1) }
            }
            if economy.epoch(of: last) == epoch { return epoch }
        }
        throw TestnetError.operation("the demo failed", reason: "the calls of the services did not fit into one epoch")
    }

    private func compareServices(_ cast: Cast, _ paid: EpochRewards, in epoch: UInt64) async throws {
        let amounts: [UInt256] = cast.partners.map { paid.amount(to: $0.address, in: .services) }
        try check(
            amounts[1] >= UInt64(1).klay && amounts[0] / 3 == amounts[1],
            "the partner with three times the users earns three times as much")
        let author: Address = cast.author.address
        let before: UInt256 = try await chain.balances(of: [author], at: .height(epoch * economy.epochLength))[0]
        let after: UInt256 = try await chain.balances(of: [author], at: .height(economy.lastHeight(of: epoch)))[0]
        try check(after < before, "calling one's own unapproved service makes no profit")
        let refund: UInt256 = paid.amount(to: author, in: .services)
        narrator.say(
            "The game had 3 users and received \(amounts[0].formattedKLAY). The shop had 1 user and received "
                + "\(amounts[1].formattedKLAY). The developer of the unapproved service paid "
                + "\((before - after + refund).formattedKLAY) to call it and got \(refund.formattedKLAY) back, so it "
                + "made no profit.")
    }

    private func payday(_ cast: Cast, _ service: Address, _ partners: [Address]) async throws {
        let epoch: UInt64 = try await use([
            (cast.user, partners[0]), (cast.investor, partners[0]), (cast.copier, partners[0]),
            (cast.partners[0], partners[1]), (cast.author, service),
        ])
        try await reach(economy.lastHeight(of: epoch))
        let paid = try await EpochRewards(of: epoch, on: chain)
        for group in EpochRewards.paidGroups {
            try check(!paid.total(of: group).isZero, "epoch \(epoch) pays the \(group)")
        }
        let earned = try await chain.read(StakingABI.earned, (.zero, cast.investor.address), of: SystemAddress.staking)
        try check(!earned.isZero, "the staker earns a reward")
        func sum(_ group: EpochPayments.Group) -> String { paid.total(of: group).formattedKLAY }
        narrator.say(
            "Epoch \(epoch) has ended. The validators' operators received \(sum(.operators)), and the services "
                + "\(sum(.services)). The rangers that "
                + "proved that they had executed the blocks received \(sum(.rangers)). The staker has earned "
                + "\(earned.formattedKLAY) so far."
        )
        try await compareServices(cast, paid, in: epoch)
    }

    // MARK: An offence

    private func offence(_ cast: Cast) async throws {
        let liar = try node("cn3")
        let height: Height = try await FaultLab(network).inject(.doubleCommit, by: liar.name, at: .ahead(3), seed: 0)
        narrator.say("\(liar.name) signs two different blocks at height \(height).")
        guard
            case .convicted(let finder, _, _, let guilty, let lost, let toFinder)? = try await event(
                { if case .convicted = $0 { true } else { false } }, from: height)?.event,
            let entry = try await event({ if case .convicted = $0 { true } else { false } }, from: height)
        else { return }
        try check(guilty == [liar.address], "only \(liar.name) is convicted")
        try await reach(entry.height + 1)
        let council = try await chain.council(sealing: .height(entry.height + 1))
        try check(council.member(liar.address) == nil, "\(liar.name) is removed from the council")
        let name = network.record.nodes.first { $0.rewardAddress == finder }?.name ?? finder.short
        narrator.say(
            "\(name) first committed the hash of its fault proof, then revealed the proof in block \(entry.height). "
                + "\(liar.name) lost its whole stake of \(lost.formattedKLAY) and left the council at block "
                + "\(entry.height + 1). \(name) received \(toFinder.formattedKLAY); half of the rest goes to all "
                + "rangers, and half is burned.")
        try await copy(cast.copier, finder: finder, in: entry.height)
    }

    /// Somebody sends the same claim.
    private func copy(_ copier: AccountKey, finder: Address, in height: Height) async throws {
        let block = try await chain.sealedBlock(at: height).block
        let claim = block.transactions.first { $0.to == SystemAddress.rangers && (try? $0.recoverSender()) == finder }
        guard let claim else {
            throw TestnetError.operation(
                "cannot copy the fault report", reason: "block \(height) contains none from \(finder)")
        }
        let before = try await chain.balance(of: copier.address)
        let receipt = try await chain.include(
            ContractCall(to: SystemAddress.rangers, data: claim.data), from: copier, gasLimit: 1_000_000)
        try check(!receipt.succeeded, "the copied fault report is rejected")
        let cost = before &- (try await chain.balance(of: copier.address))
        narrator.say(
            "The third ranger submitted a copy of the proof. It earned nothing, and paid \(cost.formattedKLAY) for gas."
        )
    }

    // MARK: A drill

    private func drill() async throws {
        let (author, sleeper) = (try node("cn1"), try node("rn2"))
        _ = try await Links(network).partition([[author.name], [sleeper.name]])
        let start = try await chain.height()
        try await network.requestDrill(from: author)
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
        let paid = try await EpochRewards(of: epoch, on: chain)
        func pay(_ account: Address?) -> UInt256 { paid.amount(to: account, in: .rangers) }
        try check(
            !pay(ranger).isZero && pay(sleeper.rewardAddress).isZero, "the ranger that missed the drill loses its share"
        )
        narrator.say(
            "For epoch \(epoch), \(name) received \(pay(ranger).formattedKLAY) and \(sleeper.name) received nothing.")
        try await Links(network).heal()
    }

    // MARK: The end

    /// Holds all balances against what follows from the blocks.
    private func reckon(_ cast: Cast, _ service: Address) async throws {
        try await chain.send(ContractCall(StakingABI.collect, .zero, to: SystemAddress.staking), from: cast.investor)
        let accounts =
            network.record.nodes.compactMap(\.rewardAddress)
            + [cast.investor, cast.author, cast.user, cast.copier].map(\.address) + cast.partners.map(\.address)
        let head = try await chain.height()
        let statement = try await AccountStatement(of: accounts, through: head, in: economy, on: chain)
        let found = try await chain.balances(of: accounts, at: .height(head))
        for (account, balance) in zip(accounts, found) {
            let expected = statement.balances[account] ?? 0
            let (computed, actual) = expected.formattedKLAY(versus: balance)
            try check(balance == expected, "\(account) has \(computed) (found \(actual))")
        }
        narrator.say(
            "All \(accounts.count.counted("balance")) at block \(head) match the values recomputed from the blocks, "
                + "to the last peb."
        )
    }

    // MARK: What happens

    private static let interval = Duration.milliseconds(50)
    private static let patience = Duration.seconds(60)

    private func reach(_ height: Height) async throws {
        try await wait(for: "block \(height)") { () async throws(ChainError) in try await chain.height() >= height }
    }

    private func wait(for what: String, until isThere: () async throws(ChainError) -> Bool) async throws {
        var notice = WaitNotice(chain)
        try await network.wait(
            within: Self.patience, every: Self.interval, orSay: "the demo failed",
            "timed out after \(Self.patience.text) waiting for \(what)"
        ) { () async throws(TestnetError) in
            await notice.reportIfDue()
            return try await onChain(isThere)
        }
    }

    /// The first such event from a block on.
    private func event(
        _ isIt: @Sendable (EconomyEvent) -> Bool, from first: Height
    ) async throws -> (height: Height, event: EconomyEvent)? {
        var found: (height: Height, event: EconomyEvent)?
        try await wait(for: "an event of the economy contracts") { () async throws(ChainError) in
            found = try await chain.economyEvents(from: first).first { isIt($0.event) }
            return found != nil
        }
        return found
    }
}
