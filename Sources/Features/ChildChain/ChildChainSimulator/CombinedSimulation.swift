import Chain
import ChainAccess
import ChannelAgents
import ChannelSimulator
import ChildChainAgents
import ChildChainContracts
import CourtAgents
import CourtSimulator
import Crypto
import EVM
import Health
import PlasmaSimulator
import Primitives
import ShardSimulator
import Simulator

/// Runs a tree of chains with any of the features, the agents that ship, and a sequence of operations.
///
/// The invariants are checked after every step in which a chain has changed. When the operations are over, the network
/// must become healthy, deliver every message, close every task and slash every proven fault.
struct CombinedSimulation: Sendable {
    let plan: CombinedPlan
    /// The root, then its child, then that chain's child.
    var worlds: [World] = []
    var links: [SimulatedLink] = []
    var offences = OffenceRecord()
    var operations: OperationState
    var generator: SeededGenerator
    private(set) var court: (owner: TaskOwner, parties: CourtParties, jobs: SimulatedJobRunner)?
    private(set) var channels: ChannelParties?
    private(set) var plasma: PlasmaParties?
    private var partners: PartnerParties?
    var shards: ShardSimulation?
    private(set) var now = Duration.zero
    /// By chain, as of the last audit.
    private(set) var totals: [ChainTotals] = []
    private var heads: [(hash: Hash32, since: Duration)] = []
    private var cache = TotalsCache()
    private var lastAudit: TreeAudit?
    private var undelivered: Oracle.Violation?
    /// By wallet: the contracts that it has asked a factory to create on the last chain.
    var vaults: [[Address]] = Array(repeating: [], count: SimulatedNetwork.walletCount)
    private(set) var situations: Set<String> = []
    private var probe: HealthProbe?
    /// When the last probe was started, and whether it has arrived.
    private var probed: (at: Duration, hasArrived: Bool) = (.zero, false)

    static let interval = Duration.milliseconds(250)
    /// After the busy phase.
    private static let timeout = Duration.seconds(300)
    /// Health checks sample once a second, so they say nothing about an operation for this long.
    private static let sampleDelay = Duration.seconds(2)
    /// A chain without a new block for this long is reported as stalled.
    private static let stallTime = Duration.seconds(3)

    init(_ plan: CombinedPlan, _ contracts: SimulatedContracts?, keepsTrace: Bool) async {
        (self.plan, operations) = (plan, OperationState(plan))
        generator = SeededGenerator(seed: plan.seed.value ^ 0x0b5)
        var extra: [GenesisAccount] = []
        if let contracts, plan.has(.channels) || plan.has(.plasma) {
            let own = SeededGenerator(seed: plan.seed.value)
            if plan.has(.channels) { channels = ChannelParties(contracts.channels, isCalm: false, drawingFrom: own) }
            // A thief could use the moment after a rollback, in which the chain lacks the latest roots.
            if plan.has(.plasma) { plasma = PlasmaParties(contracts.plasma, hasThief: false, drawingFrom: own) }
            extra =
                contracts.channels.proxy.genesisAccounts + ChannelParties.genesisAccounts
                + PlasmaParties.genesisAccounts
        }
        let bridge: SimulatedBridge? = plan.has(.tokens) ? contracts?.bridge : nil
        extra += bridge?.genesisAccounts(onRoot: true) ?? []
        if plan.has(.partners) {
            partners = PartnerParties(seed: plan.seed)
            extra += PartnerParties.genesisAccounts
        }
        let cast: ShardCast? =
            plan.has(.shards)
            ? ShardCast(shards: 2, rootCouncil: plan.chains[0].council, features: plan.features, extra: extra) : nil
        for scenario in plan.chains {
            var genesis: Genesis =
                worlds.isEmpty
                ? cast?.root
                    ?? SimulatedNetwork.rootGenesis(
                        council: scenario.council, features: plan.features, extra: extra)
                : SimulatedNetwork.childGenesis(
                    council: scenario.council, below: worlds.map(\.genesis), features: plan.features,
                    extra: worlds.count == 1 ? bridge?.genesisAccounts(onRoot: false) ?? [] : [])
            if let contracts, plan.has(.rewardTokens), !worlds.isEmpty {
                genesis = Self.rewarding(genesis, code: contracts.rewardCode)
            }
            var world = World(scenario, on: SimulatedNetwork.Origin(genesis, hasElectedCouncil: true))
            (world.keepsTrace, world.keepsNotes) = (keepsTrace, false)
            worlds.append(world)
        }
        await startLinks()
        if let cast {
            let own = SeededGenerator(seed: generator.next())
            shards = await ShardSimulation(cast, below: worlds[0], drawingFrom: own, keepsTrace: keepsTrace)
        }
        guard plan.has(.court), let marketCode = contracts?.marketCode else { return }
        var tasks = CourtParties.drawTasks(countMax: 2, &generator)
        // Above the court's minimum at any base fee that the council votes for.
        for index in tasks.indices { tasks[index].deposit = SimulatedNetwork.klay(8) }
        let jobs = SimulatedJobRunner(seed: plan.seed)
        let owner = TaskOwner(marketCode: marketCode, tasks: tasks, loops: UInt8(generator.pick(1...4)))
        let own = SeededGenerator(seed: generator.next())
        court = (owner, CourtParties(market: owner.market, taskCount: tasks.count, jobs: jobs, drawingFrom: own), jobs)
    }

    mutating func startLinks() async {
        links = []
        for level in worlds.indices.dropFirst() {
            links.append(await SimulatedLink(level: level, in: worlds, plan, seed: generator.next()))
        }
    }

    /// - Parameter contracts: For a plan with the court, tokens, channels or Plasma.
    static func run(
        _ plan: CombinedPlan, contracts: SimulatedContracts? = nil, keepsTrace: Bool = false
    ) async -> CombinedSimulation {
        var run = await CombinedSimulation(plan, contracts, keepsTrace: keepsTrace)
        await run.finish()
        return run
    }

    /// Runs until nothing is left to wait for, or an invariant is violated.
    mutating func finish() async {
        while violation == nil {
            await step()
            guard !isBusy else { continue }
            guard let unfinished else { break }
            if now >= plan.busyPhase + Self.timeout { report(unfinished) }
        }
    }

    var violation: Oracle.Violation? { worlds.lazy.compactMap(\.oracle.violation).first ?? shards?.violation }
    var isBusy: Bool { now < plan.busyPhase }
    /// The number of the tree's chains that are not frozen.
    var liveCount: Int { worlds.count - (operations.isFrozen ? 1 : 0) }
    var figures: [(name: String, count: UInt64)] {
        situations.union(partners?.situations ?? []).sorted().map { ("runs with \($0)", 1) }
    }

    /// Counts a situation for the summary.
    mutating func note(_ situation: String) {
        situations.insert(situation)
        worlds[0].record("seen: \(situation)")
    }

    private mutating func report(_ violation: Oracle.Violation?) {
        if let violation { worlds[0].oracle.report(violation) }
    }

    mutating func step() async {
        now += Self.interval
        for level in worlds.indices {
            _ = worlds[level].run(until: now)
            worlds[level].now = now
        }
        offences.followRollback(of: worlds[0])
        await audit()
        guard violation == nil else { return }
        stepProbe()
        await stepOperations()
        if isBusy {
            for wallet in 0..<SimulatedNetwork.walletCount where generator.chance(15) { sendMessage(from: wallet) }
            if plan.has(.rewardTokens) { moveRewards() }
            let voters: Council? = partners != nil && operations.started.isEmpty ? steadyCouncil(on: 0) : nil
            partners?.step(in: &worlds[0], council: voters)
        }
        for index in links.indices { await links[index].step(in: &worlds, at: now) }
        if let lastAudit { await stepExits(after: lastAudit) }
        await stepCourt()
        await stepChannels()
        await shards?.step(below: &worlds[0])
        guard var parties = plasma.take() else { return }
        await parties.step(in: &worlds[0], isBusy: isBusy) { $0.clientView() }
        plasma = parties
    }

    // MARK: Users

    /// Sends a part of the wallet's KLAY to itself on a neighboring chain, at times with a call that fails. Or it
    /// sends tokens, or puts KLAY into a factory's contract.
    private mutating func sendMessage(from wallet: Int) {
        let (level, key) = (generator.oneOf(Array(worlds.indices)), SimulatedNetwork.wallet(wallet))
        let (sight, neighbors) = (worlds[level].sight(), [level - 1, level + 1].filter(worlds.indices.contains))
        let account = sight.account(key.address)
        guard !account.balance.isZero else { return }
        var call = ContractCall(to: SimulatedNetwork.counter)
        let isSponsored = sight.rules.hasKlaytnTransactions && TreeAudit.user(of: wallet) != wallet
        if plan.has(.tokens), generator.chance(40),
            let transfer = SimulatedBridge.transfer(of: key.address, from: sight)
        {
            call = transfer
            note(level == 0 ? "a token deposit" : "a token withdrawal")
        } else if level > 0, level == worlds.count - 1, !isSponsored, generator.chance(20) {
            call = ContractCall(to: nil, data: Self.factoryCode, value: account.balance / 10)
            let vault: Address = createAddress(
                sender: createAddress(sender: key.address, nonce: account.nonce), nonce: 1)
            if !vaults[wallet].contains(vault) { vaults[wallet].append(vault) }
        } else if !neighbors.isEmpty {
            let (target, fails) = (worlds[generator.oneOf(neighbors)].genesis.rules.chainID, generator.chance(20))
            let value = account.balance / UInt256(generator.pick(2...20))
            call =
                fails
                ? .mailbox(MailboxCall.send(to: target, SimulatedNetwork.counter, gas: 100_000, [1]), value: value)
                : .transfer(value, to: key.address, on: target)
            worlds[level].record("wallet \(wallet) sends \(value.formattedKLAY) to chain \(target)")
        }
        send(call, from: wallet, on: level, isSponsored: isSponsored)
    }

    /// Sends a user's transaction, whose fee the audit then expects.
    mutating func send(_ call: ContractCall, from wallet: Int, on level: Int, isSponsored: Bool = false) {
        let (sight, key): (Sight, AccountKey) = (worlds[level].sight(), SimulatedNetwork.wallet(wallet))
        let nonce: UInt64 = sight.account(key.address).nonce
        let content = SimulatedNetwork.content(of: call, nonce: nonce, gas: 600_000, under: sight.rules)
        let transaction = isSponsored ? SimulatedNetwork.sponsored(content, by: key) : .signed(content, by: key)
        cache.users[transaction.hash] = TreeAudit.user(of: wallet)
        worlds[level].offerToSome(transaction)
    }

    private mutating func stepCourt() async {
        guard var court else { return }
        court.jobs.advance(by: Self.interval)
        if let view = worlds[0].clientView() {
            do throws(ChainError) { try await court.owner.step(on: view) } catch {
                worlds[0].record("task owner: \(error)")
            }
            worlds[0].accept(view)
        }
        await court.parties.step(in: &worlds[0], isInFaultPhase: isBusy) { $0.clientView() }
        self.court = court
    }

    private mutating func stepChannels() async {
        guard var parties = channels.take() else { return }
        await parties.step(in: &worlds[0], isBusy: isBusy) { $0.clientView() }
        if !isBusy, let view = worlds[0].clientView() { report(parties.violation(on: view)) }
        channels = parties
    }

    /// Ends the agents that run outside the nodes. They start again by themselves.
    mutating func restartOutsideAgents() {
        operations.exitSender.abandonPending()
        court?.owner.restart()
        court?.parties.killAll()
        channels?.restartAll()
        plasma?.nodes.stopAll()
    }

    // MARK: Invariants

    private mutating func audit() async {
        var sights = worlds.map { $0.sight() }
        guard sights.map(\.block.hash) != heads.map(\.hash) else { return }
        let hasNewRoot = sights[0].block.hash != heads.first?.hash
        heads = sights.enumerated().map { level, sight in
            level < heads.count && heads[level].hash == sight.block.hash ? heads[level] : (sight.block.hash, now)
        }
        if let lastGood = followFreeze() { sights[sights.count - 1] = lastGood }
        if let lastAudit { noteDiscardedFuture(from: lastAudit.chains[0].sight, to: sights[0]) }
        totals = zip(worlds, sights).map { cache.totals(of: $0, through: $1.height) }
        let audit = TreeAudit(chains: Array(zip(sights, totals)), vaults: vaults, hasTokens: plan.has(.tokens))
        report(audit.violation ?? offences.violation(in: totals[0]))
        noteRewards(in: audit, after: lastAudit)
        (lastAudit, undelivered) = (audit, audit.undelivered)
        if hasNewRoot, let view = worlds[0].view() { report(await court?.parties.check(on: view)) }
        if hasNewRoot, let wrong = partners?.audit(worlds[0]) { report(.wrongServiceReward(wrong)) }
    }

    /// Whether `status` would report that all is well, except that a frozen chain is frozen.
    private var isHealthy: Bool {
        worlds.prefix(liveCount).allSatisfy {
            $0.machines[..<($0.ranger + 1)].allSatisfy(\.isOn) && $0.stoppedMachines.isEmpty
        }
            && heads.prefix(liveCount).allSatisfy { now - $0.since < Self.stallTime } && links.allSatisfy(isHealthy)
    }

    func isHealthy(_ link: SimulatedLink) -> Bool {
        guard let check = link.health(in: worlds, at: now) else { return false }
        return link.level < liveCount
            ? HealthReport([check]).status == .healthy : check.findings.contains { $0.code == .linkFrozen }
    }

    private mutating func stepProbe() {
        let quietSince = max(operations.lastDisturbance, plan.unreliablePhase)
        if probed.at <= quietSince {
            (probe, probed.hasArrived) = (nil, false)
            guard now >= quietSince + Self.sampleDelay, isHealthy else { return }
            (probe, probed.at) = (HealthProbe(root: worlds[0].sight(), at: now), now)
        }
        let live: [ChainTotals] = Array(totals.prefix(liveCount))
        switch probe?.step(in: &worlds, live, at: now) {
        case .arrived: (probe, probed.hasArrived) = (nil, true)
        case .failed(let violation): report(violation)
        case .pending, nil: break
        }
    }

    /// What the run is still waiting for, as the violation that it becomes at the timeout. Nil if nothing.
    private var unfinished: Oracle.Violation? {
        if let found = undelivered ?? court?.parties.unfinished.map(Oracle.Violation.courtStalled) { return found }
        if let waiting = channels?.unfinished { return .channelStalled(waiting) }
        if let waiting = plasma?.unfinished { return .plasmaStalled(waiting) }
        if shards?.hasSettled == false { return .unrecovered("the shards have not settled") }
        guard probed.hasArrived, probed.at > operations.lastDisturbance else {
            let checks = links.compactMap { $0.health(in: worlds, at: now) }
            let reason = checks.lazy.compactMap { $0.findings.first(where: \.isProblem)?.message ?? $0.inconclusive }
            return .unrecovered("the network is not healthy" + (reason.first.map { ": \($0)" } ?? ""))
        }
        if partners?.awaitsPayout == true { return .unrecovered("the partners have not been paid") }
        return offences.unpunished(in: worlds[0]) ?? unfinishedDrill ?? unfinishedAgent
    }
}
