import ABI
import Chain
import ContractCases
import Crypto
import EVM
import FaultProofs
import Misconduct
import Primitives
import Testing

/// People who do at random whatever the contracts of an economy offer, with sense and without.
private final class Crowd {
    let market: Market
    private var generator: SeededGenerator
    private let people: [Address]
    /// Members that sign whatever they like.
    private let liars: [Int]
    private let klay: UInt256 = 1_000_000_000_000_000_000
    private var proofs: [Bytes] = []
    private var withdrawals: UInt64 = 0
    /// What everybody has had at the highest, wherever it lies.
    private var wealth: [Address: UInt256] = [:]
    private(set) var counts: [String: Int] = [:]

    init(seed: UInt64) throws {
        generator = SeededGenerator(seed: seed)
        people = (0..<6).map { Address(Bytes(repeating: 0xa0 + UInt8($0), count: 20)) }
        market = try Market(members: 5, accounts: people, balance: 5_000 * klay)
        liars = generator.chance(50) ? [1, 3] : [0]
    }

    private var members: [CouncilMember] { market.council.members }
    private var honest: [Address] {
        people + members.indices.filter { !liars.contains($0) }.map { members[$0].rewardAddress }
    }

    /// - Returns: Whether it came about.
    private func act(
        _ name: String, _ values: [ABIValue] = [], at contract: Address, by actor: Address, value: UInt256 = 0
    ) throws -> Bool {
        let ending = try market.send(name, values, to: contract, from: actor, value: value)
        let isDone = ending.status == .success
        counts[name + (isDone ? "" : " refused"), default: 0] += 1
        return isDone
    }

    func step() throws {
        let actor = generator.oneOf(people + members.map(\.rewardAddress))
        let node = generator.oneOf([.zero] + members.map(\.address))
        let amount = min(UInt256(generator.pick(1...2_000)) * klay / 7, try market.balance(of: actor))
        let (staking, rangers) = (SystemAddress.staking, SystemAddress.rangers)
        switch generator.pick(0...99) {
        case 0..<14: _ = try act("delegate(address)", [node.abiValue], at: staking, by: actor, value: amount)
        case 14..<28:
            let wish = [node.abiValue, actor.abiValue, .uint(amount)]
            if try act("approveStakingWithdrawal(address,address,uint256)", wish, at: staking, by: actor) {
                withdrawals += 1
            }
        case 28..<38:
            let id = ABIValue.uint(UInt256(generator.pick(0...withdrawals)))
            let name = generator.chance(80) ? "withdrawApprovedStaking" : "cancelApprovedStakingWithdrawal"
            _ = try act("\(name)(uint256)", [id], at: staking, by: actor)
        case 38..<42: _ = try act("collect(address)", [node.abiValue], at: staking, by: actor)
        case 42..<48:
            let bond = min(10 * klay, try market.balance(of: actor))
            _ = try act("register()", at: rangers, by: actor, value: bond)
        case 48..<50: _ = try act("resign()", at: rangers, by: actor)
        case 50..<52: _ = try act("withdrawBond()", at: rangers, by: actor)
        case 52..<54: proofs.append(try offence())
        case 54..<68: try claim(by: actor)
        default: try market.endBlock(by: generator.oneOf(members).rewardAddress, seconds: generator.pick(0...9))
        }
    }

    /// A proof against a liar, or one that shows nothing.
    private func offence() throws -> Bytes {
        let proof = try market.doubleCommit(by: generator.oneOf(liars), at: generator.pick(1...market.height)).rlp
        guard generator.chance(30) else { return proof }
        var spoilt = proof
        spoilt[Int(generator.pick(0...UInt64(proof.count - 1)))] ^= UInt8(generator.pick(1...255))
        return spoilt
    }

    private func claim(by actor: Address) throws {
        guard !proofs.isEmpty else { return }
        let proof = generator.oneOf(proofs)
        if generator.chance(50) {
            counts["commit", default: 0] += try market.commit(to: proof, by: actor).status == .success ? 1 : 0
        } else {
            let ending = try market.claim(proof, by: actor)
            counts[ending.status == .success ? "claim" : "claim refused", default: 0] += 1
        }
    }

    /// What an account has, in its pocket and in the contracts.
    private func wealth(of account: Address) throws -> UInt256 {
        var sum = try market.balance(of: account)
        for node in [.zero] + members.map(\.address) {
            let position = [node.abiValue, account.abiValue]
            for part in ["staking", "unstaking", "earned"] {
                sum += try market.number("\(part)(address,address)", position, of: SystemAddress.staking)
            }
        }
        return sum + (try market.number("ranger(address)", [account.abiValue], of: SystemAddress.rangers))
    }

    func check() throws {
        #expect(try market.number("supply()", of: SystemAddress.rewards) == market.sum)
        for account in honest {
            let now = try wealth(of: account)
            #expect(now >= wealth[account] ?? 0, "\(account) has lost something")
            wealth[account] = now
        }
        // What is owed is there.
        var owed = try market.number("totalStaking()", of: SystemAddress.staking)
        for account in people + members.map(\.rewardAddress) {
            for node in [.zero] + members.map(\.address) {
                let position = [node.abiValue, account.abiValue]
                owed += try market.number("unstaking(address,address)", position, of: SystemAddress.staking)
                owed += try market.number("earned(address,address)", position, of: SystemAddress.staking)
            }
        }
        #expect(try market.balance(of: SystemAddress.staking) >= owed)
    }
}

struct `Whatever people do` {
    /// 100,000 operations in all.
    @Test(arguments: UInt64(0)..<20)
    func `all KLAY is accounted for, nobody honest loses any, and no offence is paid twice`(seed: UInt64) throws {
        let crowd = try Crowd(seed: seed)
        for number in 1...5_000 {
            try crowd.step()
            if number % 250 == 0 {
                // Between blocks, where what was destroyed is in the books.
                try crowd.market.endBlock()
                try crowd.check()
            }
        }
        for deed in ["claim", "withdrawApprovedStaking(uint256)", "collect(address)", "withdrawBond()"] {
            #expect(crowd.counts[deed, default: 0] > 0, "\(deed) never came about: \(crowd.counts)")
        }
    }
}
