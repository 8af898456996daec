/// A feature that a simulated network may have.
package enum SimulatedFeature: Int, CaseIterable, Sendable {
    case economy, court, child, grandchild, klaytnTransactions, channels, plasma, shards

    package var name: String { self == .klaytnTransactions ? "Klaytn transactions" : "\(self)" }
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

    package var name: String {
        "\(self)".reduce(into: "") { $0 += $1.isUppercase ? " " + $1.lowercased() : String($1) }
    }

    /// Whether a node of the root decides it.
    package var isRollback: Bool { self == .revert || self == .rollbackKeepingTransactions || self == .recover }

    package var requiredFeature: SimulatedFeature? { self == .drill ? .economy : self == .childForgery ? .child : nil }
}
