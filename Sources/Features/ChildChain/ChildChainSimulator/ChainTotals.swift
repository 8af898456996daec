import ABI
import Chain
import ChildChainContracts
import CourtContracts
import EVM
import EconomyContracts
import Primitives
import ShardSimulator
import Simulator
import Validation

/// What a chain's blocks add up to, computed from their transactions and logs alone.
struct ChainTotals: Sendable {
    /// The messages between this chain and one neighbor.
    struct Lane: Sendable {
        var sent: [Letter] = []
        /// How many of the neighbor's messages were delivered, including refunds.
        var opened = 0
        /// The numbers of the neighbor's messages that failed here, and of this chain's that were refunded.
        var failed: [UInt64] = []
        var refunded: [UInt64] = []
        /// What forced exits from the neighbor have paid, by payee.
        var exits: [Address: UInt256] = [:]
    }

    /// The base fees, which a chain without an economy burns.
    private(set) var baseFees: UInt256 = 0
    /// The burned part of children's slashed stakes, and of deposits lost in the court.
    private(set) var burnedStakes: UInt256 = 0
    /// What cheat codes have added to the balances, and removed from them.
    private(set) var overridden: (added: UInt256, removed: UInt256) = (0, 0)
    /// By user.
    private(set) var fees = [UInt256](repeating: 0, count: SimulatedNetwork.walletCount)
    /// With the height of the offence, or 0 if the block names none.
    private(set) var slashings: [(validator: Address, height: Height)] = []
    /// The number of blocks by their beneficiary.
    private(set) var proposed: [Address: UInt64] = [:]
    private(set) var revealedDrills: [Height] = []
    private(set) var violation: Oracle.Violation?
    private var lanes: [UInt64: Lane] = [:]
    /// What is left of the stakes that were slashed, by chain.
    private var childStakes: [UInt64: UInt256] = [:]
    private let chainID: UInt64
    private let shards: ShardRules?

    private static let frozen: ContractEvent<UInt64, UInt64> = .init("Frozen", .indexed("child"), .plain("height"))
    private static let left: ContractEvent<UInt64, Address, UInt256> = .init(
        "Left", .indexed("chain"), .indexed("account"), .plain("value"))

    init(_ rules: ChainRules) { (chainID, shards) = (rules.chainID, rules.shards) }

    subscript(neighbor: UInt64) -> Lane { lanes[neighbor] ?? Lane() }

    /// - Parameters:
    ///   - users: Who pays the fee of a transaction, by its hash. Other transactions are not listed.
    ///   - slashed: The validators whose stake is lower after the block.
    mutating func add(_ block: Block, _ receipts: [Receipt], users: [Hash32: Int], slashed: [Address]) {
        let baseFee = block.header.baseFeePerGas
        baseFees = baseFees + baseFee * UInt256(block.header.gasUsed)
        proposed[block.header.beneficiary, default: 0] += 1
        var gasBefore: Gas = 0
        for (transaction, receipt) in zip(block.transactions, receipts) {
            if let user = users[transaction.hash] {
                let price = transaction.effectiveGasPrice(baseFee: baseFee) ?? 0
                fees[user] = fees[user] + price * UInt256(receipt.cumulativeGasUsed - gasBefore)
            }
            gasBefore = receipt.cumulativeGasUsed
            // These refunds are not messages of the frozen chain. The audit of the balances covers them.
            guard MailboxABI.takeBack.arguments(ofCall: transaction.data) == nil else { continue }
            for log in receipt.logs { add(log) }
        }
        // A conviction also names validators that have nothing left to lose for it.
        for validator in slashed {
            let heights = receipts.lazy.flatMap(\.logs).compactMap { log -> Height? in
                let event = EconomyEvent(from: log.address, topics: log.topics, data: log.data)
                guard case .convicted(_, _, let height, let guilty, _, _) = event else { return nil }
                return guilty.contains(validator) ? height : nil
            }
            slashings.append((validator, heights.first ?? 0))
        }
    }

    fileprivate mutating func addOverrides(of block: Block, in world: World) {
        var balances: [Address: UInt256] = [:]
        for case .balance(let account, let new) in block.extension.cheats.overrides.map(\.change) {
            let stored: UInt256 = readingWholeLedger { () throws(StateGap) in
                try world.oracle.ledger(after: block.header.parentHash)?.account(account)?.balance ?? 0
            }
            let old: UInt256 = balances.updateValue(new, forKey: account) ?? stored
            if new > old { overridden.added += new - old } else { overridden.removed += old - new }
        }
    }

    private mutating func add(_ log: Log) {
        if log.address == SystemAddress.mailbox { return addMessage(log) }
        if log.address == SystemAddress.chainRegistry, log.topics.first == RegistryCall.wentBackTopic,
            let verdict = RegistryCall.verdict(in: log.data)
        {
            let (guilty, others) = (UInt64(verdict.guilty.count), UInt64(verdict.recovery.council.members.count))
            let child: UInt64 = UInt256(log.topics[1]).truncatedToUInt64
            let stake: UInt256 = childStakes[child] ?? TreeAccounts.childStake
            // A shard continues with its reserve, not with the rest of its committee.
            let seats: UInt64 =
                shards?.number(ofChain: child) == nil ? guilty + others : UInt64(ShardCast.validators.count)
            let lost = stake * UInt256(guilty) / UInt256(seats)
            (childStakes[child], burnedStakes) = (stake - lost, burnedStakes + lost - verdict.toFinder)
        }
        if log.address == SystemAddress.chainRegistry, log.topics.first == Self.frozen.topic {
            // A rollback can restore a refutation beside the new one. The second finds no stake left.
            let child: UInt64 = UInt256(log.topics[1]).truncatedToUInt64
            let stake: UInt256 = childStakes.updateValue(0, forKey: child) ?? TreeAccounts.childStake
            burnedStakes += stake - stake / 2
        }
        if log.address == SystemAddress.court,
            let verdict = try? CourtABI.verdictEvent.decode(topics: log.topics, data: log.data)
        {
            burnedStakes = burnedStakes + verdict.5
        }
        if case .drillOpened(_, let height, _) = EconomyEvent(from: log.address, topics: log.topics, data: log.data) {
            revealedDrills.append(height)
        }
    }

    private mutating func addMessage(_ log: Log) {
        var number: UInt64 = 0
        if let message = Letter(topics: log.topics, data: log.data, number: &number) {
            lanes[UInt256(log.topics[1]).truncatedToUInt64, default: Lane()].sent.append(message)
        } else if let (chain, _, number, succeeded, _) = try? MailboxABI.delivered.decode(
            topics: log.topics, data: log.data)
        {
            lanes[chain, default: Lane()].opened += 1
            if !succeeded { lanes[chain]?.failed.append(number) }
            require(number == self[chain].opened, "delivered message \(number) in place \(self[chain].opened)")
        } else if let (chain, sender, number, value, _) = try? MailboxABI.returned.decode(
            topics: log.topics, data: log.data)
        {
            let original = self[chain].sent.dropFirst(Int(number) - 1).first
            require(original?.from == sender && original?.value == value, "refunded message \(number) wrongly")
            require(!self[chain].refunded.contains(number), "refunded message \(number) twice")
            lanes[chain, default: Lane()].opened += 1
            lanes[chain]?.refunded.append(number)
        } else if let (chain, payee, value) = try? Self.left.decode(topics: log.topics, data: log.data) {
            lanes[chain, default: Lane()].exits[payee, default: 0] += value
        }
    }

    private mutating func require(_ condition: Bool, _ failure: String) {
        if !condition, violation == nil { violation = .messageMishandled(chain: chainID, why: failure) }
    }
}

/// The totals after each valid block of a run, in whatever era.
struct TotalsCache: Sendable {
    /// Who pays the fee of a transaction, by its hash.
    var users: [Hash32: Int] = [:]
    private var totals: [Hash32: ChainTotals] = [:]

    mutating func totals(of world: World, through height: Height) -> ChainTotals {
        let blocks = world.oracle.sealedBlocks.prefix(Int(height))
        let known = blocks.lastIndex { totals[$0.block.hash] != nil }
        var sum = known.flatMap { totals[blocks[$0].block.hash] } ?? ChainTotals(world.genesis.rules)
        for sealed in blocks.dropFirst(known.map { $0 + 1 } ?? 0) {
            let (block, receipts) = (sealed.block, world.receipts[sealed.block.hash] ?? [])
            sum.add(block, receipts, users: users, slashed: world.validatorsSlashed(by: block))
            sum.addOverrides(of: block, in: world)
            totals[sealed.block.hash] = sum
        }
        return sum
    }
}

extension World {
    /// No simulated validator withdraws its stake, so any loss is a slashing.
    fileprivate func validatorsSlashed(by block: Block) -> [Address] {
        guard genesis.rules.economy != nil else { return [] }
        func stake(of member: CouncilMember, after block: Hash32) -> UInt256 {
            let slot = StakingSlots.slot(.staked, of: member.address, member.rewardAddress)
            return readingWholeLedger { () throws(StateGap) in
                try oracle.ledger(after: block)?.storage(SystemAddress.staking, slot) ?? 0
            }
        }
        return genesis.council.members.filter {
            stake(of: $0, after: block.hash) < stake(of: $0, after: block.header.parentHash)
        }
        .map(\.address)
    }
}
