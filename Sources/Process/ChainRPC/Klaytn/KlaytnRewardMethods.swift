import Calls
import Chain
import DebugRPC
import EconomyContracts
import EthRPC
import EthereumChain
import Governance
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// What Klaytn tells of rewards, stakes and supply.
func klaytnRewardMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    [
        RPCMethod(
            "\(family)_getRewards",
            "Returns the KLAY minted and the fees collected in a block, and their recipients. Defaults to the "
                + "latest block.",
            [.optional("block", .blockOrHash)], result: "object",
            .reading { arguments, writer throws(RPCError) in
                guard let block = try context.block(arguments.blockOrHash(0)) else { throw .server("unknown block") }
                writer.rewards(try context.rewards(of: block))
            }),
        .reading(KlaytnAPI.rewardsAccumulated(in: family)) { first, last throws(RPCError) in
            try context.accumulated(from: first, to: last)
        },
        RPCMethod(
            "\(family)_getStakingInfo",
            "Returns each validator's stake after a block, in whole KLAY. Defaults to the latest block.",
            [.optional("block", .block)], result: "object",
            .reading { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: arguments.block(0)) else { throw .server("unknown block") }
                try context.stakingInfo(at: height, &writer)
            }),
    ]
        + (family == "governance"
            ? []
            : [
                RPCMethod(
                    "\(family)_getTotalSupply",
                    "Returns the total supply after a block, and the amounts minted and burned since genesis, in peb.",
                    [.optional("block", .blockOrHash)], result: "object",
                    .reading { arguments, writer throws(RPCError) in
                        guard let height = try context.height(of: arguments.blockOrHash(0)) else {
                            throw .server("unknown block")
                        }
                        try context.totalSupply(at: height, &writer)
                    })
            ])
}

extension RPCContext {
    private func ownRules() throws(RPCError) -> ChainRules {
        guard case .own(let chain) = profile.rules else {
            throw .server("this chain does not distribute block rewards")
        }
        return chain.rules
    }

    /// Without an economy base fees are burnt, and tips are the proposer's.
    fileprivate func rewards(of block: LoadedBlock) throws(RPCError) -> RewardReport {
        let rules = try ownRules()
        let height = block.header.number
        let (burnt, tips) = try block.fees()
        var report = RewardReport.nothing
        report.fees = burnt &+ tips
        guard rules.economy == nil || height == 0 else {
            return try divided(report, for: block.header.beneficiary, height)
        }
        let shares = Rewards.shares(by: try rewardTerms(at: height, under: rules))
        (report.minted, report.burnt) = (shares.proposer &+ shares.poc &+ shares.kir, burnt)
        (report.proposer, report.poc, report.kir) = (shares.proposer &+ tips, shares.poc, shares.kir)
        report.add(report.proposer, to: block.header.beneficiary)
        report.add(shares.poc, to: rules.pocFund)
        report.add(shares.kir, to: rules.kirFund)
        return report
    }

    private func divided(
        _ report: RewardReport, for proposer: Address, _ height: Height
    ) throws(RPCError) -> RewardReport {
        let question = BlockPayments.question(of: proposer, fees: report.fees)
        guard let answer = BlockPayments(answer: try ask(SystemAddress.rewards, question, at: height)) else {
            throw .server("the rewards of block \(height) are not available")
        }
        var report = report
        (report.minted, report.burnt, report.stakers) = (answer.minted, answer.burnt, answer.toStakers)
        (report.proposer, report.poc, report.kir) = (
            answer.payments[0].amount, answer.payments[1].amount, answer.payments[2].amount
        )
        for payment in answer.payments { report.add(payment.amount, to: payment.account) }
        return report
    }

    fileprivate func accumulated(
        from first: BlockReference, to last: BlockReference
    ) throws(RPCError) -> AccumulatedRewards {
        guard let low = try height(of: first), let high = try height(of: last) else { throw .server("unknown block") }
        guard low <= high else {
            throw .server("invalid block range: the first block (\(low)) is after the last (\(high))")
        }
        guard high - low < RewardReport.blocksMax else {
            throw .server(
                "block range too large: expected at most \(RewardReport.blocksMax.grouped) blocks, found "
                    + "\((high - low + 1).grouped)")
        }
        var total: AccumulatedRewards = .init(of: low...high)
        for height in low...high {
            guard let block = try block(.height(height)) else { throw .server("unknown block") }
            total.sum.add(try rewards(of: block))
            if height == low { total.firstBlockTime = block.header.timestamp }
            total.lastBlockTime = block.header.timestamp
        }
        return total
    }

    fileprivate func stakingInfo(at height: Height, _ writer: inout JSONWriter) throws(RPCError) {
        let rules = try ownRules()
        guard rules.economy != nil else {
            throw .server("this chain has no staking: it was created without an economy")
        }
        let stakes = try stakes(at: height)
        writer.object { writer in
            writer.name("blockNum")
            writer.number(Int(clamping: height))
            writer.name("councilNodeAddrs")
            writer.addresses(stakes.map(\.seat.node))
            writer.name("councilStakingAddrs")
            writer.addresses(stakes.map { _ in SystemAddress.staking })
            writer.name("councilRewardAddrs")
            writer.addresses(stakes.map(\.seat.rewardAddress))
            writer.name("councilStakingAmounts")
            writer.array(stakes) { writer, stake in
                writer.number(Int(clamping: (stake.staked / UInt64(1).klay).asUInt64 ?? 0))
            }
            writer.name("kifAddr")
            writer.hex(rules.pocFund)
            writer.name("kefAddr")
            writer.hex(rules.kirFund)
            writer.name("useGini")
            writer.bool(false)
            writer.name("gini")
            writer.number(-1)
        }
    }

    fileprivate func totalSupply(at height: Height, _ writer: inout JSONWriter) throws(RPCError) {
        guard try ownRules().economy != nil else {
            throw .server("this chain does not track its total supply: it was created without an economy")
        }
        let supply = try supply(at: height)
        writer.object { writer in
            writer.quantities([
                ("number", UInt256(height)), ("totalSupply", supply.total), ("totalMinted", supply.minted),
                ("totalBurnt", supply.burnt),
            ])
        }
    }
}

extension JSONWriter {
    /// With the names that Klaytn has had for the funds in turn.
    fileprivate mutating func rewards(_ report: RewardReport) {
        beginObject()
        quantities([
            ("minted", report.minted), ("totalFee", report.fees), ("burntFee", report.burnt),
            ("proposer", report.proposer), ("stakers", report.stakers), ("kgf", report.poc), ("kir", report.kir),
            ("kif", report.poc), ("kef", report.kir),
        ])
        name("rewards")
        value(JSONFormat.dictionary(.address, .quantity).write(report.payments))
        endObject()
    }
}
