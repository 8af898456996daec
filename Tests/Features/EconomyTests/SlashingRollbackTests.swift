import ABI
import Chain
import EVM
import EconomyContracts
import Primitives
import Testing
import Validation

@testable import EconomyAgents

struct `Slashing across restarts and rollbacks` {
    typealias Claimant = StakingNetwork.Claimant

    /// Enough for an announcement to expire, and for a claim after that.
    private static let settling = 34

    private func started(_ claimant: Claimant, members: Int = 4) throws -> StakingNetwork {
        var network = try StakingNetwork(claimant, members: members)
        try network.grow(3)
        return network
    }

    private func isRevealed(_ network: StakingNetwork) throws -> Bool {
        try !network.ledger.storage(SystemAddress.rangers, Drill.slot(of: #require(network.drills.last).hash)).isZero
    }

    @Test(arguments: Claimant.allCases)
    func `a validator reveals its drill after a restart`(claimant: Claimant) throws {
        var network = try started(claimant)
        try network.growUntilDrillIsSent()
        network.startValidator()
        try network.grow(Self.settling)
        #expect(try isRevealed(network))
        #expect(try network.stakeLeft() == StakingNetwork.stake)
    }

    @Test(arguments: Claimant.allCases)
    func `a validator that stays down during its drill is slashed only on an old chain`(claimant: Claimant) throws {
        var network = try started(claimant)
        try network.growUntilDrillIsSent()
        network.stopValidator()
        try network.grow(Self.settling)
        network.startValidator()
        try network.grow(2)
        let isNew = claimant != .rangerOnOldChain
        #expect(try network.stakeLeft() == (isNew ? StakingNetwork.stake : 0))
        #expect(try isRevealed(network) == isNew)
    }

    @Test
    func `an unrevealed drill excuses no double commit`() throws {
        var network = try started(.greedyOnNewChain)
        try network.growUntilDrillIsSent()
        network.stopValidator()
        try network.doubleCommit()
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == 0)
    }

    @Test
    func `an unrevealed drill excuses no double proposal at its height`() throws {
        var network = try started(.rangerOnNewChain)
        try network.growUntilDrillIsSent()
        network.stopValidator()
        try network.doubleProposal(at: network.height)
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == 0)
    }

    @Test
    func `a revealed drill does not excuse proposing its block besides another`() throws {
        var network = try started(.rangerOnNewChain)
        try network.growUntilDrillIsSent()
        try network.doubleProposal(at: network.height, of: #require(network.drills.last).hash)
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == 0)
    }

    @Test(arguments: 0...8)
    func `a claim that reverts behind the announcement of a drill is sent again`(blocksBetween: Int) throws {
        var network = try started(.rangerOnNewChain)
        try network.doubleCommit()
        try network.grow(blocksBetween)
        network.planDrill()
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == 0)
    }

    @Test(arguments: [true, false])
    func `an unrevealed drill excuses no other invalid block`(atItsHeight: Bool) throws {
        var network = try started(.rangerOnNewChain)
        _ = try network.growUntilDrillIsDue()
        if !atItsHeight { try network.grow() }
        try network.proposeInvalidBlock()
        if atItsHeight { try network.grow() }
        network.stopValidator()
        // It now learns of the drill first.
        network.startRanger(reversed: atItsHeight)
        try network.grow(Self.settling)
        #expect(try network.drills.count == 1 && network.stakeLeft() == 0)
    }

    @Test
    func `a revealed drill does not excuse the quorum that sealed its block`() throws {
        var network = try started(.rangerOnNewChain)
        let secret = try network.growUntilDrillIsDue()
        network.stopRanger()
        try network.sealInvalidBlock(by: [0, 1, 2], stateRoot: secret.stateRoot)
        network.rollBack(to: network.height, keepsTransactions: true)
        network.startValidator()
        try network.grow(6)
        try #require(try network.ledger.storage(SystemAddress.rangers, 1) == 1, "one drill is revealed")
        network.startRanger()
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == 0)
    }

    @Test
    func `a stranger who reveals a copied secret with another header gets nobody slashed`() throws {
        var network = try started(.greedyOnNewChain)
        let secret = try network.growUntilDrillIsDue()
        try network.grow()
        var header = try #require(network.drills.last)
        header.gasUsed += 1
        try #require(try network.call(RangerCall.openDrill(by: network.member.address, header, secret: secret.value)))
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == StakingNetwork.stake)
    }

    /// The rollback discards the announcement, the drill block, or only the reveal.
    @Test(arguments: Claimant.allCases, [nil, -1, 1] as [Int?])
    func `a rollback into a finished drill costs no stake`(claimant: Claimant, offset: Int?) throws {
        var network = try started(claimant)
        try network.growUntilDrillIsSent()
        let sent = Int(network.height)
        try network.grow(8)
        try #require(try isRevealed(network))
        network.rollBack(to: offset.map { Height(sent + $0) } ?? 3)
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == StakingNetwork.stake)
        #expect(try isRevealed(network) == (offset != nil))
    }

    @Test
    func `a drill at the same height after a rollback has another secret`() throws {
        var network = try started(.rangerOnOldChain)
        for _ in 0..<2 {
            network.rollBack(to: 3)
            try network.growUntilDrillIsSent()
        }
        #expect(network.drills[0].number == network.drills[1].number)
        #expect(network.drills[0].stateRoot != network.drills[1].stateRoot)
    }

    /// With 22 validators, the second turn to propose is after the deadline of the reveal.
    @Test(arguments: [0, 7, 14])
    func `a drill in a large council is revealed in time`(delay: Int) throws {
        var network = try started(.rangerOnOldChain, members: 22)
        try network.grow(delay)
        try network.growUntilDrillIsSent()
        try network.grow(5)
        #expect(try isRevealed(network))
    }

    /// The fault is in block 4.
    @Test(arguments: Claimant.allCases, [(2, false), (2, true), (3, false)] as [(Height, Bool)])
    func `a rollback undoes a fault together with its penalty`(claimant: Claimant, to: (Height, keeps: Bool)) throws {
        var network = try started(claimant)
        try network.doubleCommit()
        try network.grow(10)
        try #require(try network.stakeLeft() == 0)
        network.rollBack(to: to.0, keepsTransactions: to.keeps)
        try network.grow(10)
        network.startRanger()
        try network.grow(10)
        #expect(try network.stakeLeft() == StakingNetwork.stake)
    }

    @Test(arguments: [false, true])
    func `a ranger claims an unsealed fault of the first discarded height only after a recovery`(isRecovery: Bool)
        throws
    {
        var network = try started(.rangerOnOldChain)
        try network.doubleCommit()
        if isRecovery { try network.sealInvalidBlock(by: [0, 2, 3]) }
        network.rollBack(to: 3, keepsTransactions: true)
        try network.grow(14)
        #expect(try network.stakeLeft() == (isRecovery ? 0 : StakingNetwork.stake))
    }

    @Test
    func `a ranger claims again if a rollback keeps the fault and discards the claim`() throws {
        var network = try started(.rangerOnOldChain)
        try network.doubleCommit()
        try network.grow(Int(#require(network.validator).attemptsMax) + 12)
        network.rollBack(to: 4)
        try #require(try network.stakeLeft() == StakingNetwork.stake)
        try network.grow(10)
        #expect(try network.stakeLeft() == 0)
    }

    @Test(arguments: Claimant.allCases)
    func `a fault that is repeated after a rollback is slashed`(claimant: Claimant) throws {
        var network = try started(claimant)
        for _ in 0..<2 {
            network.rollBack(to: 2)
            try network.grow()
            try network.doubleCommit()
            try network.grow(12)
            #expect(try network.stakeLeft() == 0)
        }
    }

    @Test(arguments: Claimant.allCases, [(3, true), (3, false), (2, true)] as [(Height, Bool)])
    func `only a recovery keeps the sealed fault`(claimant: Claimant, to: (Height, keeps: Bool)) throws {
        var network = try started(claimant)
        network.stopRanger()
        try network.sealInvalidBlock(by: [0, 1, 2])
        network.rollBack(to: to.0, keepsTransactions: to.keeps)
        try network.grow(2)
        network.startRanger()
        try network.grow(12)
        #expect(try network.stakeLeft() == (to.0 == 3 && to.keeps ? 0 : StakingNetwork.stake))
    }

    @Test(arguments: [Claimant.rangerOnNewChain, .greedyOnNewChain], [false, true])
    func `a recovery keeps a sealed fault in the first block of an era`(claimant: Claimant, keeps: Bool) throws {
        var network = try started(claimant)
        network.rollBack(to: 3, keepsTransactions: keeps)
        try network.sealInvalidBlock(by: [0, 1, 2])
        network.rollBack(to: 3, keepsTransactions: true)
        try network.grow(12)
        #expect(try network.stakeLeft() == 0)
    }

    /// The validator signs only the invalid block of era `guiltyIn`.
    @Test(arguments: 0..<3, [nil, 0, 1, 2] as [Int?])
    func `recoveries at one height keep each fault, until a revert undoes it`(guiltyIn: Int, revertAfter: Int?) throws {
        var network = try started(.rangerOnNewChain)
        for era in 0..<3 {
            try network.sealInvalidBlock(by: era == guiltyIn ? [0, 1, 2] : [0, 2, 3])
            network.rollBack(to: 3, keepsTransactions: era != revertAfter)
        }
        try network.grow(20)
        #expect(try network.stakeLeft() == (revertAfter ?? -1 < guiltyIn ? 0 : StakingNetwork.stake))
    }

    @Test(arguments: [true, false])
    func `the contract takes the record of a discarded recovery, but not of a revert or a made-up one`(keeps: Bool)
        throws
    {
        var network = try started(.rangerOnNewChain)
        network.rollBack(to: 3, keepsTransactions: keeps)
        let record = try #require(network.spec.eras.latest)
        network.rollBack(to: 3, keepsTransactions: true)
        let madeUp = RecoveryRecord(
            era: 1, height: 3, block: record.block, council: record.council, decidedAt: 1, keepsTransactions: true,
            previous: record.previous)
        #expect(try !network.call(RangersABI.recordRecovery.data(madeUp.rlp)))
        #expect(try network.call(RangersABI.recordRecovery.data(record.rlp)) == keeps)
    }

    @Test
    func `many proofs against one validator do not displace the proof against a quorum`() throws {
        var network = try started(.rangerOnNewChain)
        try network.sealInvalidBlock(by: [0, 1, 2])
        for height in 1...StakingAgent.findsMax { try network.doubleProposal(at: 100 + Height(height), by: 0) }
        network.rollBack(to: 3, keepsTransactions: true)
        try network.grow(12)
        #expect(try network.stakeLeft() == 0)
    }

    @Test(arguments: 0..<24 as Range<UInt64>)
    func `no mix of drills, restarts and rollbacks costs an honest validator its stake`(seed: UInt64) throws {
        var (network, random) = (try started(.greedyOnNewChain), SeededGenerator(seed: seed))
        for _ in 0..<3 {
            network.startValidator()
            try network.growUntilDrillIsSent()
            for _ in 0..<5 {
                switch random.pick(0...4) {
                case 0: network.stopValidator()
                case 1: network.startValidator()
                case 2: network.stopRanger()
                case 3: network.startRanger()
                default:
                    let back = random.pick(0...min(network.height - 1, 16))
                    network.rollBack(to: network.height - back, keepsTransactions: random.chance(50))
                }
                try network.grow(Int(random.pick(0...5)))
            }
        }
        network.startRanger()
        try network.grow(Self.settling)
        #expect(try network.stakeLeft() == StakingNetwork.stake)
    }
}
