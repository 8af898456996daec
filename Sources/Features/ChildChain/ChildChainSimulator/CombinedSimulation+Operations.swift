import ABI
import Chain
import ChainAccess
import ChildChainAgents
import Crypto
import EVM
import EconomyAgents
import EconomyContracts
import FaultCatalog
import FaultProofs
import Governance
import Misconduct
import Primitives
import ShardSimulator
import Simulator

/// The operations of a combined run: those that are planned, those under way, and those that have taken effect.
struct OperationState: Sendable {
    /// An operation that was started. It counts only when its effect is seen.
    struct Started: Sendable {
        let kind: SimulatedOperation
        let level: Int
        /// It is abandoned if the chain rolls back or passes `deadline` first.
        let era: Hash32
        let deadline: Height
        let hasTakenEffect: @Sendable (World) -> Bool
    }

    var planned: [(kind: SimulatedOperation, time: Duration)]
    var started: [Started] = []
    /// In the order of their effects.
    var done: [SimulatedOperation] = []
    /// The last time at which an operation or a repair was under way.
    var lastDisturbance = Duration.zero
    var snapshot: (worlds: [World], offences: OffenceRecord, shards: ShardSimulation?)?
    /// When the operator responds to the root's invalid block.
    var recoveryTime: Duration?
    /// The levels for which `up` is running.
    var registering: [Int]
    /// Whether the last chain is frozen, and until when its owner tries to close it.
    var isFrozen: Bool = false
    var closingUntil: Duration = .zero
    var exitSender: TransactionSender = TransactionSender(key: TreeAccounts.exitPayer)
    var nextExit: Duration = .zero
    /// The agents that were drained at any time, and when the operator responds to their reports.
    var drained: Set<Address> = []
    var fundingTime: Duration?
    var hasVotedOnFreeChain: Bool = false

    init(_ plan: CombinedPlan) { (planned, registering) = (plan.operations, Array(plan.chains.indices.dropFirst())) }
}

extension CombinedSimulation {
    private static let rollbackBlocksMax: Height = 12
    private static let outageMilliseconds: ClosedRange<UInt64> = 200...2_000
    /// Blocks within which a vote or a large transaction is included, unless it was lost.
    static let inclusionBlocks: Height = 8
    /// Blocks within which a drill is announced and sent, and after which it is no longer protected.
    private static let drillBlocks: Height = 36
    /// Two of these make a block whose proof must be staged.
    private static let largeDataBytes = 70_000

    /// The chains of the tree, then the shards.
    private subscript(chain index: Int) -> World {
        get {
            guard let shards, index >= worlds.count else { return worlds[index] }
            return shards.worlds[index - worlds.count + 1]
        }
        set {
            if index < worlds.count {
                worlds[index] = newValue
            } else {
                shards?.worlds[index - worlds.count + 1] = newValue
            }
        }
    }

    /// Few runs have shards, so those mostly choose one.
    private mutating func drawChain() -> Int {
        guard let count = shards?.shardNames.count, generator.chance(75) else {
            return generator.oneOf(Array(worlds.indices))
        }
        return worlds.count + generator.oneOf(Array(0..<count))
    }

    mutating func stepOperations() async {
        followStartedOperations()
        repair()
        guard isBusy else { return }
        if operations.snapshot == nil, let time = plan.snapshotTime, now >= time { saveSnapshot() }
        // At most one in a step, so that each sees what the one before has done.
        for (index, (kind, time)) in operations.planned.enumerated() where time <= now {
            guard await start(kind) else { continue }
            operations.planned.remove(at: index)
            worlds[0].log("operator: \(kind.name)")
            operations.lastDisturbance = now
            return
        }
    }

    private mutating func followStartedOperations() {
        let started = operations.started
        operations.started = []
        for operation in started {
            let world = self[chain: operation.level]
            if operation.hasTakenEffect(world) {
                operations.done.append(operation.kind)
                if operation.kind == .feeVote || operation.kind == .gasLimitVote { noteVote(operation) }
            } else if (liveCount..<worlds.count).contains(operation.level) {
                // A frozen chain may have stopped for good.
                continue
            } else if operation.kind.isRollback {
                // A node rolls back at once, so this one was stopped first.
                continue
            } else if world.oracle.eras.identity.genesis == operation.era, world.sight().height <= operation.deadline {
                operations.started.append(operation)
            }
        }
        if !started.isEmpty || worlds.prefix(liveCount).contains(where: \.oracle.needsRecovery) {
            operations.lastDisturbance = now
        }
    }

    mutating func track(
        _ kind: SimulatedOperation, on level: Int, within blocks: Height,
        until hasTakenEffect: @escaping @Sendable (World) -> Bool
    ) {
        operations.started.append(
            OperationState.Started(
                kind: kind, level: level, era: self[chain: level].oracle.eras.identity.genesis,
                deadline: self[chain: level].sight().height + blocks, hasTakenEffect: hasTakenEffect))
    }

    /// - Returns: False if the operation is not possible now.
    private mutating func start(_ kind: SimulatedOperation) async -> Bool {
        let level = generator.oneOf(Array(worlds.indices))
        switch kind {
        case .revert, .rollbackKeepingTransactions:
            return rollBack(kind, blocks: generator.pick(0...Self.rollbackBlocksMax))
        case .recover: preconditionFailure("only an invalid block leads to a recovery")
        case .restoreSnapshot: return await restoreSnapshot()
        case .restartNode, .restartAll, .partition: return startOutage(kind, on: level)
        case .validatorFault, .sealedFault: return injectFault(kind, on: 0)
        case .childForgery: return injectFault(kind, on: generator.oneOf(Array(worlds.indices.dropFirst())))
        case .drill: return startDrill()
        case .largeBlock: return sendLargeTransactions(on: level)
        case .councilChange: return changeCouncil(on: level)
        case .feeVote:
            let chain: Int = generator.chance(50) ? 0 : drawChain()
            return chain == 0 ? voteOnFees() : voteOnTemporaryFee(on: chain)
        case .gasLimitVote: return voteOnGasLimit(on: drawChain())
        case .freeze: return startFreeze()
        case .drain: return drain()
        case .timeJump: return jumpInTime()
        }
    }

    // MARK: Rollbacks and outages

    mutating func rollBack(_ kind: SimulatedOperation, blocks: Height) -> Bool {
        let era = worlds[0].oracle.eras.identity
        // Two records for the same era would compete.
        guard !operations.started.contains(where: { $0.kind.isRollback }),
            let machine = worlds[0].operatorMachine,
            worlds[0].decide(at: machine, back: blocks, keepsTransactions: kind != .revert)
        else { return false }
        track(kind, on: 0, within: 1) { $0.oracle.eras.identity != era }
        return true
    }

    mutating func saveSnapshot() {
        worlds[0].record("operator: snapshot save")
        operations.snapshot = (worlds, offences, shards)
    }

    mutating func restoreSnapshot() async -> Bool {
        guard let snapshot = operations.snapshot else { return false }
        for level in worlds.indices { worlds[level].restore(snapshot.worlds[level], at: now) }
        offences = snapshot.offences
        if let saved = snapshot.shards { shards?.restore(saved) }
        await startLinks()
        restartOutsideAgents()
        (operations.started, operations.recoveryTime) = ([], nil)
        // It ends with `up`.
        operations.registering = links.map(\.level)
        operations.done.append(.restoreSnapshot)
        return true
    }

    private mutating func startOutage(_ kind: SimulatedOperation, on level: Int) -> Bool {
        let lasting = Duration.milliseconds(generator.pick(Self.outageMilliseconds))
        let machines = Array(worlds[level].machines.indices)
        switch kind {
        case .restartNode:
            // A ranger runs most of the agents.
            let machine = generator.chance(40) ? worlds[level].ranger : generator.oneOf(machines)
            guard worlds[level].machines[machine].isOn else { return false }
            worlds[level].befall(.powerCut(machine: machine, lasting: lasting))
        case .partition:
            let count = Int(generator.pick(1...UInt64(machines.count - 1)))
            worlds[level].befall(.partition(side: Array(generator.shuffled(machines).prefix(count)), lasting: lasting))
        default:
            for level in worlds.indices { worlds[level].befall(.blackout(lasting: lasting)) }
            shards?.restartShards(after: lasting)
        }
        operations.done.append(kind)
        return true
    }

    // MARK: Faults and drills

    /// The council of the next block. Nil while it may be about to change, or no honest node knows it.
    func steadyCouncil(on level: Int) -> Council? {
        let changing: [SimulatedOperation] = [.councilChange, .sealedFault, .childForgery]
        guard !operations.started.contains(where: { $0.level == level && changing.contains($0.kind) }),
            case let world = self[chain: level], !world.oracle.needsRecovery, let machine = world.operatorMachine
        else { return nil }
        return world.council(at: world.sight().height + 1, of: machine)
    }

    /// - Parameter chosen: Nil to draw the fault.
    mutating func injectFault(
        _ kind: SimulatedOperation, _ chosen: FaultKind? = nil, on level: Int, mayFreeze: Bool = false
    ) -> Bool {
        // A child whose whole council is guilty is frozen.
        guard let council = steadyCouncil(on: level), kind == .sealedFault || mayFreeze || council.members.count >= 4
        else {
            return false
        }
        let rules = worlds[level].genesis.rules
        let sealable = FaultKind.withoutBlobs.filter {
            $0.levels.contains(.sealed) && ($0 != .wrongReward || level == 0 || rules.rewardToken != nil)
                && ($0.row.requires != .feePayer || rules.hasKlaytnTransactions)
        }
        let unsealed: [FaultKind] = [
            .doubleCommit, .equivocatingProposer, .wrongStateRoot, .wrongTransactionsRoot,
        ]
        let isOfToken: Bool = rules.rewardToken != nil && generator.chance(30)
        let fault =
            chosen ?? (isOfToken ? .wrongReward : nil) ?? generator.oneOf(kind == .validatorFault ? unsealed : sealable)
        let height = worlds[level].sight().height + 2
        let injection = Injection(
            fault: fault, level: kind == .validatorFault ? fault.levels[fault.levels.count - 1] : .sealed,
            height: height, seed: generator.next())
        guard let offenders = InjectionCast(injection, in: council.whole)?.liars,
            worlds[level].machines.allSatisfy({ $0.byzantine?.refusalOfClash(injection) == nil })
        else { return false }
        worlds[level].order(injection, to: offenders)
        worlds[level].record("\(fault.rawValue) is ordered for block \(height)")
        if level > 0, fault == .wrongReward { note("a wrong token reward injected") }
        if level == 0 { offences.add(at: height, by: offenders) }
        let known = worlds[level].oracle.faults.count
        track(kind, on: level, within: 3) { world in
            world.oracle.faults[known...].contains {
                $0.fault.height == height && $0.fault.isSealed == (kind != .validatorFault)
            }
        }
        // Sent one block ahead, they are in the invalid block.
        if kind != .validatorFault, generator.chance(15) { operations.planned.insert((.largeBlock, now), at: 0) }
        return true
    }

    private mutating func startDrill() -> Bool {
        guard let council = steadyCouncil(on: 0) else { return false }
        let address = generator.oneOf(council.members).address
        guard let index = worlds[0].machines.firstIndex(where: { $0.address == address }),
            worlds[0].machines[index].isOn, worlds[0].machines[index].stakingAgent?.drill == nil
        else { return false }
        worlds[0].machines[index].stakingAgent?.planDrill()
        let known = worlds[0].machines[index].byzantine?.circulated
        track(.drill, on: 0, within: Self.drillBlocks / 2) { world in
            world.machines[index].byzantine?.circulated.map { $0 != known } ?? false
        }
        return true
    }

    /// A drill could still cost its validator the stake until it is revealed, or its protection has ended.
    var unfinishedDrill: Oracle.Violation? {
        let head = worlds[0].sight().height
        let open = worlds[0].oracle.drills.first { drill in
            !totals[0].revealedDrills.contains(drill.height) && head < drill.height + Self.drillBlocks
        }
        return open.map { .unrecovered("the drill at height \($0.height) has not ended") }
    }

    // MARK: Transactions and votes

    private mutating func sendLargeTransactions(on level: Int) -> Bool {
        let sender = TreeAccounts.bulkSender
        let call = ContractCall(to: sender.address, data: Bytes(repeating: 0, count: Self.largeDataBytes))
        for index in UInt64(0)...1 { worlds[level].send(call, gas: 1 << 24, from: sender, skipping: index) }
        let known = worlds[level].oracle.sealedBlocks.count
        track(.largeBlock, on: level, within: Self.inclusionBlocks) { world in
            world.oracle.sealedBlocks.dropFirst(known).contains { $0.block.transactions.contains { $0.to == call.to } }
        }
        return true
    }

    /// Readmits a validator that was removed or slashed, and otherwise removes one.
    private mutating func changeCouncil(on level: Int) -> Bool {
        guard let council = steadyCouncil(on: level) else { return false }
        let (world, known) = (worlds[level], worlds[level].oracle.sealedBlocks.count)
        if let absent = world.genesis.council.members.first(where: { council.member($0.address) == nil }) {
            guard hasStake(absent, on: level) else { return false }
            vote(.add(absent.publicKey, rewardAddress: absent.rewardAddress), in: council, on: level)
        } else {
            guard council.members.count > 1 else { return false }
            vote(.remove(generator.oneOf(council.members).address), in: council, on: level)
        }
        track(.councilChange, on: level, within: Self.inclusionBlocks) { world in
            world.oracle.sealedBlocks.dropFirst(known).contains { $0.block.extension.nextCouncil != nil }
        }
        return true
    }

    /// Stakes for the validator if it has too little.
    private mutating func hasStake(_ member: CouncilMember, on level: Int) -> Bool {
        guard let minimum = worlds[level].genesis.rules.economy?.minimumStake.klay,
            let stake = worlds[level].sight().read(
                StakingABI.staking, (member.address, member.rewardAddress), of: SystemAddress.staking), stake < minimum
        else { return true }
        let data = StakingABI.delegate.data(member.address)
        for key in TreeAccounts.voters where key.address == member.rewardAddress {
            worlds[level].send(
                ContractCall(to: SystemAddress.staking, data: data, value: minimum), gas: 500_000, from: key)
        }
        return false
    }

    private mutating func voteOnFees() -> Bool {
        guard let council = steadyCouncil(on: 0) else { return false }
        let fee = UInt256(generator.pick(5...60)) * 1_000_000_000
        guard fee > worlds[0].sight().block.header.baseFeePerGas else { return false }
        vote(.set(.baseFeeMin, [fee], from: 0), in: council, on: 0)
        track(.feeVote, on: 0, within: Self.inclusionBlocks) { $0.sight().block.header.baseFeePerGas >= fee }
        return true
    }

    /// Relayers and voters have no KLAY on a chain without fees, so the same block must decide when the fee ends.
    private mutating func voteOnTemporaryFee(on chain: Int) -> Bool {
        guard !operations.hasVotedOnFreeChain, let council = steadyCouncil(on: chain),
            let view = self[chain: chain].view()
        else { return false }
        let sight: Sight = self[chain: chain].sight()
        let decisions: [CouncilDecision] = [
            .set(.baseFeeMin, [1_000_000_000], from: sight.height + 4),
            .set(.baseFeeMin, [0], from: sight.height + generator.pick(5...10)),
        ]
        for key in majority(of: council) {
            for (nonce, decision) in zip(sight.account(key.address).nonce..., decisions) {
                let call: ContractCall = ContractCall(to: SystemAddress.council, data: decision.vote(agrees: true))
                let content: Transaction.Content = SimulatedNetwork.content(
                    of: call, nonce: nonce, gas: 500_000, under: sight.rules)
                do throws(ChainError) { try view.submit(.signed(content, by: key)) } catch { return false }
            }
        }
        self[chain: chain].accept(view)
        operations.hasVotedOnFreeChain = true
        track(.feeVote, on: chain, within: Self.inclusionBlocks) { !$0.sight().block.header.baseFeePerGas.isZero }
        return true
    }

    private mutating func voteOnGasLimit(on chain: Int) -> Bool {
        let limit: Gas = generator.oneOf([1, 1, 2, 12]) * ChainParameter.gasLimits.lowerBound
        guard let council = steadyCouncil(on: chain), limit != self[chain: chain].sight().block.header.gasLimit else {
            return false
        }
        self[chain: chain].record("the council votes for a gas limit of \(limit.grouped)")
        vote(.set(.gasLimit, [UInt256(limit)], from: 0), in: council, on: chain)
        track(.gasLimitVote, on: chain, within: Self.inclusionBlocks) { $0.sight().block.header.gasLimit == limit }
        return true
    }

    private mutating func noteVote(_ vote: OperationState.Started) {
        note(
            "a \(vote.kind.name) on \(vote.level == 0 ? "the root" : vote.level < worlds.count ? "a child" : "a shard")"
        )
        let isPending: Bool = links.contains {
            ($0.level - 1...$0.level).contains(vote.level) && $0.relayer?.pendingCount ?? 0 > 0
        }
        if isPending { note("a \(vote.kind.name) while a relayer had a pending transaction") }
    }

    private mutating func vote(_ decision: CouncilDecision, in council: Council, on level: Int) {
        let call = ContractCall(to: SystemAddress.council, data: decision.vote(agrees: true))
        for key in majority(of: council) { self[chain: level].send(call, gas: 1_000_000, from: key) }
    }

    /// A vote after the majority would begin the same motion again.
    private func majority(of council: Council) -> ArraySlice<AccountKey> {
        let voters = TreeAccounts.voters.filter { key in council.members.contains { $0.rewardAddress == key.address } }
        return voters.prefix(council.members.count / 2 + 1)
    }
}
