import ABI
import Chain
import ContractCases
import Crypto
import EVM
import FaultProofs
import Governance
import NativeCalls
import Primitives
import Testing

@testable import EconomyContracts

struct `The economy of a chain` {
    static let klay: UInt256 = 1_000_000_000_000_000_000
    static let ranger = Address(Bytes(repeating: 0xa1, count: 20))
    static let other = Address(Bytes(repeating: 0xa2, count: 20))

    private func market(changing change: (inout EconomyRules) -> Void = { _ in }) throws -> Market {
        try Market(accounts: [Self.ranger, Self.other], balance: 5_000 * Self.klay, changing: change)
    }

    private func register(_ rangers: Address..., on market: Market) throws {
        for ranger in rangers {
            let ending = try market.send("register()", to: SystemAddress.rangers, from: ranger, value: 10 * Self.klay)
            #expect(ending.status == .success)
        }
    }

    @Test
    func `the guilty lose their stake and their seat, and the finder gets its share`() throws {
        let market = try market()
        try register(Self.ranger, Self.other, on: market)
        let proof = try market.doubleCommit(by: 2, at: 1).rlp
        #expect(try market.commit(to: proof, by: Self.ranger).status == .success)
        #expect(try market.claim(proof, by: Self.ranger).reason?.contains("from block 7 on") == true)
        for _ in 0..<6 { #expect(try market.endBlock() == nil) }
        // Who has seen the proof in the pool has committed to nothing.
        #expect(try market.claim(proof, by: Self.other).reason?.contains("has not committed") == true)
        let (before, burnt) = (
            try market.balance(of: Self.ranger), try market.number("supply()", of: SystemAddress.rewards)
        )
        let ending = try market.claim(proof, by: Self.ranger)
        #expect(ending.status == .success, "\(ending.reason ?? "")")
        #expect(try market.balance(of: Self.ranger) == before + 500 * Self.klay)
        let guilty = market.council.members[2]
        let stake = [guilty.address.abiValue, guilty.rewardAddress.abiValue]
        #expect(try market.number("staking(address,address)", stake, of: SystemAddress.staking) == 0)
        let next = try #require(try market.endBlock())
        #expect(next.members.map(\.address) == market.council.members.map(\.address).filter { $0 != guilty.address })
        #expect(
            try market.number("supply()", of: SystemAddress.rewards) == burnt + 9_600_000_000_000_000_000
                - 250 * Self.klay)
    }

    @Test
    func `nobody is paid twice for one offence`() throws {
        let market = try market()
        try register(Self.ranger, Self.other, on: market)
        let proofs = try [market.doubleCommit(by: 0, at: 1).rlp, market.doubleCommit(by: 0, at: 1).rlp]
        #expect(proofs[0] != proofs[1])
        for proof in proofs {
            for ranger in [Self.ranger, Self.other] { _ = try market.commit(to: proof, by: ranger) }
        }
        for _ in 0..<6 { _ = try market.endBlock() }
        #expect(try market.claim(proofs[0], by: Self.ranger).status == .success)
        // A new stake is not lost for an old offence.
        let guilty = market.council.members[0]
        #expect(
            try market.send(
                "delegate(address)", [guilty.address.abiValue], to: SystemAddress.staking, from: guilty.rewardAddress,
                value: Self.klay
            ).status == .success)
        for (proof, ranger) in [(proofs[0], Self.ranger), (proofs[1], Self.ranger), (proofs[1], Self.other)] {
            #expect(try market.claim(proof, by: ranger).reason?.contains("nothing left to lose") == true)
        }
    }

    /// A market with the `safeSlashing` amendment, in which the ranger can claim these proofs.
    private func amendedMarket(committingTo make: (Market) throws -> [FaultProof]) throws -> (Market, [Bytes]) {
        let market = try Market(accounts: [Self.ranger], balance: 5_000 * Self.klay, features: [.safeSlashing])
        try register(Self.ranger, on: market)
        let proofs = try make(market).map(\.rlp)
        for proof in proofs { #expect(try market.commit(to: proof, by: Self.ranger).status == .success) }
        for _ in 0..<6 { try market.endBlock() }
        return (market, proofs)
    }

    @Test
    func `a fault cannot be claimed below its height, where a new stake could be slashed for it again`() throws {
        let (market, proofs) = try amendedMarket { [try $0.doubleCommit(by: 0, at: 8)] }
        #expect(try market.claim(proofs[0], by: Self.ranger).status == .reverted)
        try market.endBlock()
        #expect(try market.claim(proofs[0], by: Self.ranger).status == .success)
    }

    @Test
    func `a validator that was slashed and joined again stays when a second proof convicts others`() throws {
        let (market, proofs) = try amendedMarket { [try $0.doubleCommit(by: 0, at: 1), try $0.fork(at: 1)] }
        let members = market.council.members
        #expect(try market.claim(proofs[0], by: Self.ranger).status == .success)
        let (first, key) = (members[0], members[0].publicKey)
        // Block rewards pay for the new stake.
        while try market.balance(of: first.rewardAddress) < 1_000 * Self.klay {
            try market.endBlock(by: first.rewardAddress)
        }
        try market.send(
            "delegate(address)", [first.address.abiValue], to: SystemAddress.staking, from: first.rewardAddress,
            value: 1_000 * Self.klay)
        for voter in members[1...2] {
            try market.send(
                "voteToAdd(bytes32,bytes32,address,bool)",
                [key.x.abiValue, key.y.abiValue, first.rewardAddress.abiValue, true.abiValue],
                to: SystemAddress.council,
                from: voter.rewardAddress)
        }
        #expect(try market.claim(proofs[1], by: Self.ranger).status == .success)
        #expect(try market.endBlock()?.members.map(\.address) == [first.address, members[3].address])
        let stake = [first.address.abiValue, first.rewardAddress.abiValue]
        #expect(try market.number("staking(address,address)", stake, of: SystemAddress.staking) == 1_000 * Self.klay)
    }

    @Test
    func `a stake on its way out can still be lost, and comes back whole otherwise`() throws {
        let market = try market()
        try register(Self.ranger, on: market)
        let (liar, honest) = (market.council.members[1], market.council.members[3])
        for member in [liar, honest] {
            _ = try market.send(
                "delegate(address)", [member.address.abiValue], to: SystemAddress.staking, from: Self.other, value: 1)
            #expect(
                try market.send(
                    "approveStakingWithdrawal(address,address,uint256)",
                    [member.address.abiValue, Self.other.abiValue, .uint(1)], to: SystemAddress.staking,
                    from: member.rewardAddress
                ).reason?.contains("leaves the council first") == true)
            for voter in market.council.members.prefix(3) {
                _ = try market.send(
                    "voteToRemove(address,bool)", [member.address.abiValue, true.abiValue], to: SystemAddress.council,
                    from: voter.rewardAddress)
            }
            let wish = try market.send(
                "approveStakingWithdrawal(address,address,uint256)",
                [member.address.abiValue, Self.other.abiValue, .uint(1_000 * Self.klay)], to: SystemAddress.staking,
                from: member.rewardAddress)
            #expect(wish.status == .success, "\(wish.reason ?? "")")
        }
        let proof = try market.doubleCommit(by: 1, at: 1).rlp
        _ = try market.commit(to: proof, by: Self.ranger)
        for _ in 0..<6 { _ = try market.endBlock() }
        #expect(try market.claim(proof, by: Self.ranger).status == .success)
        #expect(
            try market.send(
                "withdrawApprovedStaking(uint256)", [.uint(1)], to: SystemAddress.staking, from: honest.rewardAddress
            ).reason?.contains("is due at") == true)
        _ = try market.endBlock(seconds: 60)
        let before = try market.balance(of: Self.other)
        #expect(
            try market.send(
                "withdrawApprovedStaking(uint256)", [.uint(0)], to: SystemAddress.staking, from: liar.rewardAddress
            ).reason?.contains("was lost") == true)
        #expect(
            try market.send(
                "withdrawApprovedStaking(uint256)", [.uint(1)], to: SystemAddress.staking, from: honest.rewardAddress
            ).status == .success)
        #expect(try market.balance(of: Self.other) == before + 1_000 * Self.klay)
    }

    @Test
    func `who is at a drill has time to open it, and nobody hides behind drills for ever`() throws {
        let market = try market()
        try register(Self.ranger, on: market)
        let (member, proof) = (market.council.members[1], try market.doubleCommit(by: 1, at: 1).rlp)
        func announce(_ secret: UInt8) throws -> Ending {
            let commitment = Drill.commitment(to: market.height + 3, keccak256([secret]), by: member.address)
            let signature = market.keys[1].sign(Drill.digest(commitment, on: market.genesis.identity))
            return try market.send(
                "announceDrill(address,bytes32,bytes)",
                [member.address.abiValue, commitment.abiValue, .bytes(signature.rlp)], to: SystemAddress.rangers,
                from: Self.other)
        }
        #expect(try announce(1).status == .success)
        #expect(try market.commit(to: proof, by: Self.ranger).status == .success)
        while market.height <= 25 {
            #expect(try market.claim(proof, by: Self.ranger).status == .reverted, "in block \(market.height)")
            _ = try market.endBlock()
        }
        // As long as it was safe it is not: then the real offence is claimed.
        #expect(try announce(2).reason?.contains("in block 50") == true)
        #expect(try market.claim(proof, by: Self.ranger).status == .success)
    }

    @Test
    func `investors share by what they had at stake and for how long, also after many epochs`() throws {
        let market = try market { $0.minimumStake = 0 }
        let stake = { (owner: Address, amount: UInt64) in
            try market.send(
                "delegate(address)", [Address.zero.abiValue], to: SystemAddress.staking, from: owner,
                value: UInt256(amount) * Self.klay)
        }
        _ = try stake(Self.ranger, 300)
        while market.height <= 10 { _ = try market.endBlock() }
        // Half of the epoch at twice the amount.
        _ = try stake(Self.other, 600)
        while market.height <= 20 { _ = try market.endBlock() }
        func earned(_ owner: Address) throws -> UInt256 {
            try market.number(
                "earned(address,address)", [Address.zero.abiValue, owner.abiValue], of: SystemAddress.staking)
        }
        let (first, second) = (try earned(Self.ranger), try earned(Self.other))
        #expect(first > 0 && first - second < 100)
        // 54 % of 9.6 KLAY go to the fund in each of 20 blocks, and a fifth of that to investors.
        let pot = UInt256(20) * 9_600_000_000_000_000_000 * 54 / 100 / 5
        #expect(first + second <= pot && pot - first - second < 100)
        while market.height <= 400 { _ = try market.endBlock() }
        let (later, latest) = (try earned(Self.ranger), try earned(Self.other))
        #expect((latest - second) / 1_000_000 == (later - first) * 2 / 1_000_000)
        _ = try market.send("collect(address)", [Address.zero.abiValue], to: SystemAddress.staking, from: Self.other)
        #expect(try earned(Self.other) == 0)
        #expect(try market.balance(of: Self.other) == 4_400 * Self.klay + latest)
    }

    @Test(arguments: [nil, 0, 20, 100] as [UInt64?])
    func `what a block makes and takes is paid or burnt, to the last peb`(part: UInt64?) {
        for split in [RewardSplit(), RewardSplit(proposer: 50, poc: 25, kir: 25)] {
            for fees in [0, 1, 4_000_000_000_000_000_000, 9_999_999_999_999_999_999] as [UInt256] {
                var terms = RewardTerms(ChainRules(chainID: 1, rewardSplit: split, pocFund: .zero, kirFund: .zero))
                terms.split = split
                var division = RewardDivision(of: terms, fees: fees, proposerPart: part)
                let stakes: [(account: Address, stake: UInt256)] = [(Self.ranger, 8), (Self.other, 3), (.zero, 1)]
                let given = division.divide(among: stakes, above: 1)
                #expect(given.reduce(0) { $0 + $1.amount } == division.stakers)
                #expect(
                    division.minted + fees
                        == division.burnt + division.proposer + division.stakers + division.poc + division.kir)
                #expect(division.burnt >= fees / 2)
            }
        }
    }

    /// Who asks for the gas of a call asks in an earlier block than the one that it will stand in.
    @Test(arguments: [0, 1, 19, 45, 205])
    func `a withdrawal takes no more gas than it reserves, however many blocks have passed`(blocks: Int) throws {
        let (market, node) = (try market(), Address.zero.abiValue)
        let ask = ["delegate(address)", "approveStakingWithdrawal(address,address,uint256)"]
        let stake = try market.send(
            ask[0], [node], to: SystemAddress.staking, from: Self.other, value: 9 * Self.klay)
        for _ in 0..<blocks { try market.endBlock() }
        let wish = try market.send(
            ask[1], [node, Self.ranger.abiValue, Self.klay.abiValue], to: SystemAddress.staking, from: Self.other)
        for ending in [stake, wish] {
            #expect(ending.status == .success && ending.gasUsed <= Staking.gasMax, "\(ending.gasUsed)")
        }
    }

    @Test
    func `divides as Klaytn's documentation does`() {
        var terms = RewardTerms(ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero))
        terms.split = RewardSplit(proposer: 50, poc: 25, kir: 25)
        let division = RewardDivision(of: terms, fees: 4 * Self.klay, proposerPart: 20)
        #expect(division.proposer == 2 * Self.klay)
        #expect(division.stakers == 3_840_000_000_000_000_000)
        #expect(division.poc == 2_400_000_000_000_000_000 && division.kir == division.poc)
        #expect(division.burnt == 2_960_000_000_000_000_000)
    }
}
