/// A feature that a simulated network may have.
package enum SimulatedFeature: Int, CaseIterable, Sendable {
    case economy, court, child, grandchild, klaytnTransactions, channels, plasma, shards
    /// An ERC-20 token, and a bridge between the root and its child.
    case tokens
    /// The root is a development chain.
    case cheatCodes
    /// Every descendant of the root rewards its validators in a token of its own.
    case rewardTokens
    /// Services on the root, which the council approves as partners. Epochs are short, so that rollbacks cross payouts.
    case partners

    package var name: String {
        switch self {
        case .klaytnTransactions: "Klaytn transactions"
        case .cheatCodes: "cheat codes"
        case .rewardTokens: "reward tokens"
        default: "\(self)"
        }
    }
}

/// Something that is done to a running network.
package enum SimulatedOperation: Int, CaseIterable, Sendable {
    /// `evm_revert` and `rollback`, which drop transactions.
    case revert
    case rollbackKeepingTransactions
    /// Never planned: it is one of the operator's responses to `sealedFault`.
    case recover
    case restoreSnapshot
    case restartNode, restartAll, partition
    /// On the root: a fault of one validator, and an invalid block that a quorum seals.
    case validatorFault, sealedFault
    /// An invalid block that a quorum of a child or grandchild seals.
    case childForgery
    case drill, largeBlock, councilChange, feeVote
    /// On any chain.
    case gasLimitVote
    /// The last chain of the tree is closed by its owner, or its only validator seals an invalid block.
    case freeze
    /// Cheat codes on the root: an agent loses all its KLAY, and the clock advances.
    case drain, timeJump

    package var name: String {
        "\(self)".reduce(into: "") { $0 += $1.isUppercase ? " " + $1.lowercased() : String($1) }
    }

    /// Whether a node of the root decides it.
    package var isRollback: Bool { self == .revert || self == .rollbackKeepingTransactions || self == .recover }

    package var requiredFeature: SimulatedFeature? {
        switch self {
        case .drill: .economy
        case .childForgery, .freeze: .child
        case .drain, .timeJump: .cheatCodes
        default: nil
        }
    }
}
