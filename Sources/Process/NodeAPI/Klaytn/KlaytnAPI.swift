package import JSON
package import Primitives

/// The methods of Kaia's API that our own commands call.
package enum KlaytnAPI {
    /// - Parameter family: The namespace, which is klay, kaia or governance.
    package static func rewardsAccumulated(in family: String) -> MethodDeclaration<
        (BlockReference, BlockReference), AccumulatedRewards
    > {
        .init(
            KaiaMethod.klay_getRewardsAccumulated.inNamespace(family),
            "Returns the rewards summed over a range of up to \(RewardReport.blocksMax.grouped) blocks.",
            .required("first", .block), .required("last", .block), result: "object", AccumulatedRewards.format)
    }
}

/// What a block made and took, in peb.
package struct RewardReport: Sendable {
    package var minted, fees, burnt, proposer, stakers, poc, kir: UInt256
    package var payments: [Address: UInt256]

    /// A day of blocks, one a second.
    package static let blocksMax: Height = 86_400

    package static let nothing: RewardReport = .init(
        minted: 0, fees: 0, burnt: 0, proposer: 0, stakers: 0, poc: 0, kir: 0, payments: [:])

    package mutating func add(_ amount: UInt256, to account: Address) {
        guard !amount.isZero else { return }
        payments[account] = payments[account, default: 0] &+ amount
    }

    package mutating func add(_ other: RewardReport) {
        minted = minted &+ other.minted
        fees = fees &+ other.fees
        burnt = burnt &+ other.burnt
        proposer = proposer &+ other.proposer
        stakers = stakers &+ other.stakers
        poc = poc &+ other.poc
        kir = kir &+ other.kir
        for payment in other.payments { add(payment.value, to: payment.key) }
    }
}

extension JSONFormat<UInt256> {
    /// A JSON number with all its digits, which is how Kaia writes rewards.
    package static let wideInteger: JSONFormat<UInt256> = .scalar(
        "a non-negative integer", schema: ["type": "integer"],
        parse: { if case .number(let digits) = $0 { try? UInt256(decimal: digits) } else { nil } },
        write: { .number($0.description) })
}

package struct AccumulatedRewards: JSONDocument {
    package var firstBlock, lastBlock: Height
    /// As Go prints a time: "2024-09-30 15:57:35 +0000 UTC".
    package var firstBlockTime: String = ""
    package var lastBlockTime: String = ""
    package var sum: RewardReport = .nothing

    package init(of blocks: ClosedRange<Height>) {
        (firstBlock, lastBlock) = (blocks.lowerBound, blocks.upperBound)
    }

    package static let format: JSONFormat<Self> = .object("AccumulatedRewards", blank: .init(of: 0...0)) { fields in
        fields.required("firstBlock", \.firstBlock, .integer)
        fields.required("lastBlock", \.lastBlock, .integer)
        fields.required("firstBlockTime", \.firstBlockTime, .string)
        fields.required("lastBlockTime", \.lastBlockTime, .string)
        fields.required("totalMinted", \.sum.minted, .wideInteger)
        fields.required("totalTxFee", \.sum.fees, .wideInteger)
        fields.required("totalBurntTxFee", \.sum.burnt, .wideInteger)
        fields.required("totalProposerRewards", \.sum.proposer, .wideInteger)
        fields.required("totalStakingRewards", \.sum.stakers, .wideInteger)
        fields.required("totalKIFRewards", \.sum.poc, .wideInteger)
        fields.required("totalKEFRewards", \.sum.kir, .wideInteger)
        fields.required("rewards", \.sum.payments, .dictionary(.address, .wideInteger))
    }
}
