import Calls
import Chain
import DebugRPC
import EconomyContracts
import EthRPC
import EthereumChain
import Governance
import JSON
import NodeAPI
import Platform
import Primitives
import RPCServer
import StateFiles
import Validation

/// What Klaytn tells of rewards and stakes.
func klaytnRewardMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let accumulated = KlaytnAPI.rewardsAccumulated(in: family)
    return [
        RPCMethod(
            KaiaMethod.klay_getRewards.inNamespace(family),
            "Returns the KLAY minted and the fees collected in a block, and their recipients. Defaults to the "
                + "latest block.",
            [.optional("block", .blockOrHash)], result: "object",
            .reading { arguments, writer throws(RPCError) in
                guard let block = try context.block(arguments.blockOrHash(0)) else { throw .server("unknown block") }
                writer.value(try context.rewards(of: block.header).fields)
            }),
        RPCMethod(
            accumulated.description,
            .reading { arguments, writer throws(RPCError) in
                let (first, last) = try arguments.parameters(of: accumulated)
                writer.value(try context.accumulated(from: first, to: last).json)
            }),
        RPCMethod(
            KaiaMethod.klay_getStakingInfo.inNamespace(family),
            "Returns each validator's stake at the start of a block, in whole KLAY. Defaults to the latest block.",
            [.optional("block", .block)], result: "object",
            .reading { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: arguments.block(0)) else { throw .server("unknown block") }
                try context.stakingInfo(at: height, &writer)
            }),
    ]
}

extension RPCContext {
    func ownRules() throws(RPCError) -> ChainRules {
        guard case .own(let chain) = profile.rules else {
            throw .server("this chain does not distribute block rewards")
        }
        return chain.rules
    }

    func sealedHeader(at height: Height) throws(RPCError) -> EthereumHeader {
        let header: EthereumHeader? = try reading { () throws(ChainReadError) in try chain.header(at: height) }
        guard let header else { throw .server("unknown block") }
        return header
    }

    /// Blob fees are burned in full on every chain, so they are no part of what an economy divides.
    func rewards(of header: EthereumHeader) throws(RPCError) -> RewardReport {
        var report: RewardReport = try rewardsWithoutBlobs(of: header)
        let blobFees: UInt256 = profile.blobBaseFee(of: header) &* UInt256(header.blobGasUsed ?? 0)
        (report.fees, report.burnt) = (report.fees &+ blobFees, report.burnt &+ blobFees)
        return report
    }

    /// Without an economy base fees are burnt, and tips are the proposer's.
    private func rewardsWithoutBlobs(of header: EthereumHeader) throws(RPCError) -> RewardReport {
        let rules = try ownRules()
        let height = header.number
        let (burnt, tips) = try fees(paidIn: header)
        var report = RewardReport.nothing
        report.fees = burnt &+ tips
        guard rules.economy == nil || height == 0 else {
            return try divided(report, for: header.beneficiary, height)
        }
        let shares = Rewards.shares(by: try rewardTerms(at: height, under: rules))
        (report.minted, report.burnt) = (shares.proposer &+ shares.poc &+ shares.kir, burnt)
        (report.proposer, report.poc, report.kir) = (shares.proposer &+ tips, shares.poc, shares.kir)
        report.add(report.proposer, to: header.beneficiary)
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
            let header: EthereumHeader = try sealedHeader(at: height)
            total.sum.add(try rewards(of: header))
            if height == low { total.firstBlockTime = goTime(header.timestamp) }
            if height == high { total.lastBlockTime = goTime(header.timestamp) }
        }
        return total
    }

    fileprivate func stakingInfo(at block: Height, _ writer: inout JSONWriter) throws(RPCError) {
        let rules = try ownRules()
        guard rules.economy != nil else {
            throw .server("this chain has no staking: it was created without an economy")
        }
        // Kaia reports the stakes that apply to a block, which are those after its parent.
        let height: Height = block > firstHeight ? block - 1 : block
        let stakes = try stakes(at: height)
        let amounts: [UInt64] = stakes.map { ($0.staked / UInt64(1).klay).asUInt64 ?? 0 }
        guard let minimum = try JSONObject(parameters(at: block))[ChainParameter.minimumStake.name]?.unsigned else {
            throw .server("the minimum stake at block \(block) cannot be read")
        }
        let owners: [Address: Double] = .init(
            zip(stakes, amounts).map { ($0.seat.rewardAddress, Double($1)) }, uniquingKeysWith: +)
        let inequality: Double? = giniCoefficient(of: owners.values.filter { $0 >= Double(minimum) })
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
            writer.array(amounts) { $0.number($1) }
            writer.name("clStakingInfos")
            writer.null()
            // Kaia also returns the earlier names of both funds. Its third fund does not exist here.
            let funds: KeyValuePairs<String, Address> = [
                "kifAddr": rules.pocFund, "kffAddr": rules.pocFund, "PoCAddr": rules.pocFund,
                "kefAddr": rules.kirFund, "kcfAddr": rules.kirFund, "KIRAddr": rules.kirFund, "kpfAddr": .zero,
            ]
            for (name, fund) in funds {
                writer.name(text: name)
                writer.hex(fund)
            }
            writer.name("useGini")
            writer.bool(false)
            writer.name("gini")
            writer.value(inequality.map(JSONValue.fraction) ?? .integer(-1))
        }
    }
}

/// Rounded to two decimal places. Nil if nothing is staked.
private func giniCoefficient(of stakes: [Double]) -> Double? {
    let (count, sum): (Double, Double) = (Double(stakes.count), stakes.sorted().reduce(0, +))
    guard sum > 0 else { return nil }
    var weighted: Double = 0
    for (rank, stake) in stakes.sorted().enumerated() { weighted += (Double(2 * rank + 1) - count) * stake }
    return (weighted / (count * sum) * 100).rounded() / 100
}

/// A time as Go prints it: "2024-09-30 15:57:35 +0000 UTC".
private func goTime(_ seconds: UInt64) -> String {
    let iso: String = Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601)
    return iso.dropLast().split(separator: "T").joined(separator: " ") + " +0000 UTC"
}

extension RewardReport {
    /// With the names that Klaytn has had for the funds in turn.
    fileprivate var fields: JSONValue {
        let amounts: KeyValuePairs<String, UInt256> = [
            "minted": minted, "totalFee": fees, "burntFee": burnt, "proposer": proposer, "stakers": stakers,
            "kgf": poc, "kir": kir, "kff": poc, "kcf": kir, "kif": poc, "kef": kir,
        ]
        return JSONValue.object(JSONObject(amounts.map { JSONObject.Member($0, .number($1.description)) }))
            .setting(["rewards": JSONFormat.dictionary(.address, .wideInteger).write(payments)])
    }
}
