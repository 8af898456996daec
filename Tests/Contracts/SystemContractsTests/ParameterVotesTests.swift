import ABI
import Chain
import ContractCases
import EVM
import Governance
import Primitives
import Testing
import Validation

struct `Votes on parameters of the chain` {
    /// More than half of four members vote for it.
    private func decide(
        _ parameter: ChainParameter, _ values: [UInt256], from height: Height = 0, in chamber: Chamber
    ) throws {
        let vote = CouncilDecision.set(parameter, values, from: height).vote(agrees: true)
        for voter in chamber.voters.prefix(3) { #expect(try chamber.send(vote, from: voter).status == .success) }
    }

    private func values(_ parameter: ChainParameter, at height: Height, in chamber: Chamber) throws -> [UInt256]? {
        ParameterCall.values(in: try chamber.send(ParameterCall.question(parameter, at: height), from: .zero).output)
    }

    @Test(arguments: ChainParameter.allCases)
    func `hold from the height that they name, and are known of every earlier one`(parameter: ChainParameter) throws {
        let chamber = try Chamber(members: 4, votesOnParameters: true, hasEconomy: true)
        func values(_ number: UInt256) -> [UInt256] {
            guard let count = parameter.shareCount else {
                return [parameter == .gasLimit ? number * 1_000_000 : number]
            }
            return [100 - number] + Array(repeating: 0, count: count - 2) + [number]
        }
        let (first, second) = (values(7), values(9))
        try decide(parameter, first, from: 10, in: chamber)
        try decide(parameter, second, from: 20, in: chamber)
        for (height, expected) in [(1, []), (9, []), (10, first), (19, first), (20, second), (.max, second)]
            as [(Height, [UInt256])]
        {
            #expect(try self.values(parameter, at: height, in: chamber) == expected, "at \(height)")
        }
        // A decision takes the place of those for later heights.
        try decide(parameter, first, from: 15, in: chamber)
        #expect(try self.values(parameter, at: 20, in: chamber) == first)
    }

    @Test func `reach headers at the block before, and only then`() throws {
        let chamber = try Chamber(members: 4, votesOnParameters: true)
        try decide(.gasLimit, [10_000_000], from: 10, in: chamber)
        try decide(.baseFeeMin, [25], from: 12, in: chamber)
        try decide(.committeeSize, [3], from: 12, in: chamber)
        try decide(.blockReward, [1], from: 5, in: chamber)
        for height in 1...14 as ClosedRange<Height> {
            chamber.height = height
            let outcome = try chamber.end()
            let expected: GasTerms? =
                switch height {
                case 9: GasTerms(gasLimit: 10_000_000)
                case 11: GasTerms(gasLimit: 10_000_000, baseFeeMin: 25)
                default: nil
                }
            #expect(outcome.gas == expected, "after block \(height)")
            #expect(outcome.council?.committeeSize == (height == 11 ? 3 : nil))
        }
    }

    @Test func `are listed while they are open, so that others can join in`() throws {
        let chamber = try Chamber(members: 4, votesOnParameters: true)
        let (voters, newcomer) = (chamber.voters, Chamber.keys[6])
        let decisions: [CouncilDecision] = [
            .add(newcomer, rewardAddress: voters[0]), .set(.rewardSplit, [50, 20, 30], from: 9),
            .set(.gasLimit, [9_000_000], from: 0),
        ]
        for decision in decisions { _ = try chamber.send(decision.vote(agrees: true), from: voters[0]) }
        #expect(try chamber.motions().map(\.decision) == decisions)
        // What one takes back, and what is decided, is listed no more.
        _ = try chamber.send(decisions[1].vote(agrees: false), from: voters[0])
        #expect(Set(try chamber.motions().map(\.decision)) == [decisions[0], decisions[2]])
        for voter in voters[1...2] { _ = try chamber.send(decisions[0].vote(agrees: true), from: voter) }
        #expect(try chamber.motions().map(\.decision) == [decisions[2]])
        #expect(try chamber.motions().map(\.agreeing.count) == [1])
    }

    @Test func `are refused where a value makes no sense, or its height has passed`() throws {
        let chamber = try Chamber(members: 4, votesOnParameters: true)
        chamber.height = 7
        try decide(.baseFeeMax, [100], in: chamber)
        let senseless: [CouncilDecision] = [
            .set(.gasLimit, [21_000], from: 0), .set(.gasLimit, [1 << 29], from: 0), .set(.gasLimit, [], from: 0),
            .set(.rewardSplit, [50, 20, 29], from: 0), .set(.rewardSplit, [100], from: 0),
            .set(.committeeSize, [0], from: 0), .set(.committeeSize, [101], from: 0),
            .set(.blockReward, [1 << 128], from: 0), .set(.blockReward, [1], from: 7),
            // It is that already; and no fee would be left.
            .set(.baseFeeMax, [100], from: 0), .set(.baseFeeMin, [101], from: 0),
        ]
        for decision in senseless {
            let vote = decision.vote(agrees: true)
            #expect(try chamber.send(vote, from: chamber.voters[0]).status == .reverted, "\(decision)")
        }
    }

    @Test func `do not exist on chains that were made without them`() throws {
        let chamber = try Chamber(members: 1)
        let vote = CouncilDecision.set(.blockReward, [1], from: 0).vote(agrees: true)
        #expect(try chamber.send(vote, from: chamber.voters[0]).status == .reverted)
    }

    @Test func `on the reward count in what all blocks have made`() throws {
        let chamber = try Chamber(members: 4, votesOnParameters: true)
        try decide(.blockReward, [5], from: 10, in: chamber)
        try decide(.blockReward, [0], from: 20, in: chamber)
        let usual = ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero).blockReward
        for (height, sum) in [(0, 0), (9, usual * 9), (10, usual * 9 + 5), (19, usual * 9 + 50), (99, usual * 9 + 50)]
            as [(Height, UInt256)]
        {
            let minted = try chamber.ask("minted(uint64)", [height.abiValue], of: SystemAddress.rewards)
            #expect(UInt256(try Hash32(checking: minted)) == sum, "by \(height)")
            chamber.height = height
            let reward = UInt256(
                try Hash32(checking: try chamber.ask("blockReward()", [], of: SystemAddress.rewards)))
            #expect(reward == (height < 10 ? usual : height < 20 ? 5 : 0))
        }
    }
}
