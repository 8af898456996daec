internal import ChainAccess

/// What a node's rejection of a transaction means for the load.
enum LoadRefusal: Sendable {
    /// The node has the transaction, or a block has.
    case none
    /// There is no room now. Sent again later, the same transaction is taken.
    case forNow
    /// This node takes nothing at all, but another one may.
    case byNode
    /// The transaction is at fault, so no later one of its sender can ever run.
    case forGood

    init(_ kind: NodeRejection.Kind) {
        switch kind {
        case .alreadyKnown, .nonceTooLow: self = .none
        case .stopped, .syncing: self = .byNode
        case .poolFull: self = .forNow
        case .nonceTaken, .insufficientFunds, .reverted, .unknownMethod, .other, .otherShard, .aboveBlockGasLimit,
            .pruned:
            self = .forGood
        }
    }
}
