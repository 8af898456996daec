import Calls
import Chain
import ChainRPC
import EVM
import EconomyContracts
package import EthRPC
import Governance
import JSON
import Primitives
package import RPCServer
import Validation

/// economy_*: who has what at stake, and what contributions have brought. Only on chains with an economy.
package func economyMethods(_ context: RPCContext) -> [RPCMethod] {
    guard case .own(let chain) = context.profile.rules, let economy = chain.rules.economy else { return [] }
    return [
        RPCMethod(
            "economy_status",
            "Returns the current epoch, the total supply, and each validator's stake and balance, in peb.",
            result: "object",
            .reading { _, writer throws(RPCError) in
                let height = context.chain.headHeight
                let epoch = economy.epoch(of: max(height, 1))
                let supply = try context.supply(at: height)
                let stakes = try context.stakes(at: height)
                let accounts = try stakes.map { (stake) throws(RPCError) in
                    try context.account(stake.seat.rewardAddress, at: height)?.balance ?? 0
                }
                writer.object { writer in
                    writer.quantities([
                        ("epoch", UInt256(epoch)), ("lastBlock", UInt256(economy.lastHeight(of: epoch))),
                    ])
                    writer.quantities([
                        ("supply", supply.total), ("minted", supply.minted), ("burnt", supply.burnt),
                        ("totalStaking", supply.staked),
                    ])
                    writer.name("members")
                    writer.array(Array(zip(stakes, accounts))) { writer, entry in
                        writer.object { writer in
                            writer.name("node")
                            writer.hex(entry.0.seat.node)
                            writer.name("account")
                            writer.hex(entry.0.seat.rewardAddress)
                            writer.quantities([
                                ("staking", entry.0.staked), ("unstaking", entry.0.unstaking), ("balance", entry.1),
                            ])
                        }
                    }
                }
            }),
        RPCMethod(
            "economy_contributions",
            "Returns the rewards paid for an epoch: recipients, reasons and amounts in peb. Defaults to the last "
                + "completed epoch.",
            [.optional("epoch", .quantity)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                let next = context.chain.headHeight / economy.epochLength
                let wanted = try arguments.readOptional(0, quantityArgument) ?? (next == 0 ? 0 : next - 1)
                guard wanted < next else { return writer.null() }
                try context.contributions(of: wanted, endingWith: economy.lastHeight(of: wanted), &writer)
            }),
    ]
}

extension RPCContext {
    fileprivate func contributions(
        of epoch: UInt64, endingWith last: Height, _ writer: inout JSONWriter
    ) throws(RPCError) {
        let books = SystemAddress.contributions
        let pots = EpochPayments.pots(in: try ask(books, EpochPayments.potsQuestion, at: last)) ?? []
        writer.beginObject()
        writer.quantities([("epoch", UInt256(epoch)), ("lastBlock", UInt256(last))])
        for group in EpochPayments.Group.allCases {
            let answer = EpochPayments(answer: try ask(books, EpochPayments.question(group), at: last))
            writer.name(text: "\(group)")
            writer.object { writer in
                let pot = Int(group.rawValue) < pots.count ? pots[Int(group.rawValue)] : 0
                writer.quantities([("pot", pot)])
                writer.name("payments")
                writer.array(answer?.payments ?? []) { writer, payment in
                    writer.object { writer in
                        writer.name("account")
                        writer.hex(payment.account)
                        let names = group.figures
                        writer.quantities([
                            (names.main, payment.main), (names.other, payment.other), ("amount", payment.amount),
                        ])
                    }
                }
            }
        }
        writer.endObject()
    }
}

extension EpochPayments.Group {
    /// What its figures are called.
    fileprivate var figures: (main: String, other: String) {
        switch self {
        case .operators: ("sealed", "proposed")
        case .services: ("users", "fees")
        case .investors: ("stake", "blocks")
        case .rangers: ("answers", "finds")
        }
    }
}
