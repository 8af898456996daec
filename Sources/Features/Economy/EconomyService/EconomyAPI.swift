package import EconomyContracts
package import JSON
import NodeAPI
package import Primitives

/// The methods of the `economy_` namespace. All amounts are in peb.
package enum EconomyAPI {
    package static let status: MethodDeclaration<Void, EconomyStatus> = .init(
        NetworkMethod.economy_status,
        "Returns the current epoch, the total supply, and each validator's stake and balance, in peb.",
        result: "object", EconomyStatus.format)

    package static let contributions: MethodDeclaration<UInt64?, EpochRewards?> = .init(
        NetworkMethod.economy_contributions,
        "Returns the rewards paid for an epoch: recipients, reasons and amounts in peb. Defaults to the last "
            + "completed epoch.",
        .optional("epoch", .quantityArgument), result: "object or null", .nullable(EpochRewards.format))
}

package struct EconomyStatus: JSONDocument {
    package struct Member: Sendable {
        package var node, account: Address
        package var staking, unstaking, balance: UInt256
    }

    package var epoch: UInt64
    package var lastBlock: Height
    var supply, minted, burnt, staked: UInt256
    package var members: [Member]

    package static let format: JSONFormat<Self> = .object(
        "EconomyStatus", blank: Self(epoch: 0, lastBlock: 0, supply: 0, minted: 0, burnt: 0, staked: 0, members: [])
    ) { fields in
        fields.required("epoch", \.epoch, .quantity)
        fields.required("lastBlock", \.lastBlock, .quantity, "The block with which the epoch ends.")
        fields.required("supply", \.supply, .quantity)
        fields.required("minted", \.minted, .quantity)
        fields.required("burnt", \.burnt, .quantity)
        fields.required("totalStaking", \.staked, .quantity)
        fields.required("members", \.members, .array(member))
    }

    private static let member: JSONFormat<Member> = .object(
        "ValidatorStake", blank: Member(node: .zero, account: .zero, staking: 0, unstaking: 0, balance: 0)
    ) { fields in
        fields.required("node", \.node, .address)
        fields.required("account", \.account, .address, "The validator's reward address.")
        fields.required("staking", \.staking, .quantity)
        fields.required("unstaking", \.unstaking, .quantity)
        fields.required("balance", \.balance, .quantity)
    }
}

extension EpochPayments.Group {
    /// Each group has its own keys for the two measures of a contribution.
    package var jsonNames: (title: String, main: String, other: String) {
        switch self {
        case .operators: ("Operator", "sealed", "proposed")
        case .services: ("Service", "users", "fees")
        case .investors: ("Staker", "stake", "blocks")
        case .rangers: ("Ranger", "answers", "finds")
        }
    }
}

/// The contribution rewards of one epoch.
package struct EpochRewards: JSONDocument {
    package struct Share: Sendable {
        var pot: UInt256 = 0
        package var payments: [EpochPayments.Payment] = []
    }

    private var epoch: UInt64
    private var lastBlock: Height
    private var shares: [EpochPayments.Group: Share] = [:]

    init(epoch: UInt64, lastBlock: Height) { (self.epoch, self.lastBlock) = (epoch, lastBlock) }

    package subscript(group: EpochPayments.Group) -> Share {
        get { shares[group] ?? Share() }
        set { shares[group] = newValue }
    }

    package static let format: JSONFormat<Self> = .object("EpochRewards", blank: Self(epoch: 0, lastBlock: 0)) {
        fields in
        fields.required("epoch", \.epoch, .quantity)
        fields.required("lastBlock", \.lastBlock, .quantity)
        for group in EpochPayments.Group.allCases { fields.required("\(group)", \.[group], share(of: group)) }
    }

    private static func share(of group: EpochPayments.Group) -> JSONFormat<Share> {
        let (title, main, other) = group.jsonNames
        let payment: JSONFormat<EpochPayments.Payment> = .object("\(title)Reward", blank: .blank) { fields in
            fields.required("account", \.account, .address)
            fields.required(main, \.main, .quantity)
            fields.required(other, \.other, .quantity)
            fields.required("amount", \.amount, .quantity)
            guard group == .services else { return }
            fields.optional("service", \.service, .address, "The contract, on a chain that can have partners.")
            fields.optional(
                "basis", \.basis, .choice,
                "The rule that determined the amount.")
            fields.optional("reason", \.reason, .string, "The same in words.")
        }
        return .object("\(title)Share", blank: Share()) { fields in
            fields.required("pot", \.pot, .quantity, "The budget of the group.")
            fields.required("payments", \.payments, .array(payment))
        }
    }
}
