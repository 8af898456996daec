import Chain
package import ChainAccess
package import Primitives

/// A wallet's way to the operator.
package protocol OperatorLink: Sendable {
    /// One response for each transfer.
    func submit(_ transfers: [CoinTransfer]) async throws(ChainError) -> [TransferResponse]
    /// One result for each request, which is nil if the operator does not serve that block.
    func entries(_ wanted: [(coin: CoinID, block: UInt64)]) async throws(ChainError) -> [Bytes?]
}

/// A payer hands a coin's history to the new owner, and repeats that until it is accepted.
package struct CoinOffer: Sendable {
    package var coin: CoinID
    package var recipient: CoinHolding
    package var entries: [(block: UInt64, bytes: Bytes)]

    package init(coin: CoinID, recipient: CoinHolding, entries: [(block: UInt64, bytes: Bytes)]) {
        (self.coin, self.recipient, self.entries) = (coin, recipient, entries)
    }
}

/// Why a wallet does not accept a coin, or not yet.
package enum OfferObjection: Hashable, Sendable, CustomStringConvertible {
    // The wallet may accept the same offer later.
    case rootMissing, exitOpen, walletFull, storeLost
    case gap(block: UInt64)
    // It never will.
    case unknownCoin, otherOwner
    case invalidProof(block: UInt64, ProofDefect)

    package var code: String {
        switch self {
        case .rootMissing: "rootMissing"
        case .exitOpen: "exitOpen"
        case .walletFull: "walletFull"
        case .storeLost: "storeLost"
        case .gap: "gap"
        case .unknownCoin: "unknownCoin"
        case .otherOwner: "otherOwner"
        case .invalidProof(_, let defect): defect.rawValue
        }
    }

    package var description: String {
        switch self {
        case .rootMissing: "the block's root is not on chain"
        case .exitOpen: "an exit of the coin is open"
        case .walletFull: "the wallet has \(PlasmaLimits.coinsMax.grouped) coins"
        case .storeLost: WalletRefusal.storeLost.description
        case .gap(let block): "the history lacks block \(block)"
        case .unknownCoin: "the contract does not hold the coin"
        case .otherOwner: "the history does not give the coin to this wallet"
        case .invalidProof(let block, let defect): "block \(block): \(defect)"
        }
    }
}

/// Why a wallet does not do what its owner asks.
package enum WalletRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    case chainUnavailable, invalidAmount, invalidRecipient, walletFull, storeLost, conflictingRequest
    case insufficientFunds(UInt256)
    case noChange(UInt256, spendable: UInt256)
    case unknownCoin(CoinID)
    case wrongStatus(CoinID, CoinStatus)
    case gap(CoinID, block: UInt64)
    case historyTooLong(CoinID)
    case transferSigned(CoinID)

    package var code: String {
        switch self {
        case .chainUnavailable: "chainUnavailable"
        case .invalidAmount: "invalidAmount"
        case .invalidRecipient: "invalidRecipient"
        case .walletFull: "walletFull"
        case .storeLost: "storeLost"
        case .conflictingRequest: "conflictingRequest"
        case .insufficientFunds: "insufficientFunds"
        case .noChange: "noChange"
        case .unknownCoin: "unknownCoin"
        case .wrongStatus: "wrongStatus"
        case .gap: "gap"
        case .historyTooLong: "historyTooLong"
        case .transferSigned: "transferSigned"
        }
    }

    package var description: String {
        switch self {
        case .chainUnavailable: "the node cannot read the chain, or that has a proven fault"
        case .invalidAmount: "expected an amount that splits into equal coins of at least 1 peb"
        case .invalidRecipient: "expected an account other than the wallet's own and the zero address"
        case .walletFull: "a wallet has at most \(PlasmaLimits.coinsMax.grouped) coins"
        case .storeLost: "the wallet has lost its store, and takes no coins until that is put back"
        case .conflictingRequest: "this id belongs to another request"
        case .insufficientFunds(let balance): "only \(balance.formattedKLAY) of the account is available"
        case .noChange(let amount, let spendable):
            "no coins add up to \(amount.formattedKLAY). The wallet can spend \(spendable.formattedKLAY), and a coin cannot be split"
        case .unknownCoin(let coin): "the wallet does not have coin \(coin.coinText)"
        case .wrongStatus(let coin, let status): "coin \(coin.coinText) is \(status.rawValue)"
        case .gap(let coin, let block):
            "the history of coin \(coin.coinText) lacks block \(block). Until the operator serves it, the coin can only exit"
        case .historyTooLong(let coin):
            "the history of coin \(coin.coinText) has more than \(PlasmaLimits.entriesMax.grouped) blocks. Truncate it first"
        case .transferSigned(let coin):
            "a transfer of coin \(coin.coinText) is signed, and the operator may have included it. The exit would then "
                + "lose its bond, so it must be forced"
        }
    }
}

package enum CoinStatus: String, CaseIterable, Sendable {
    /// The chain does not show yet, or after a rollback not yet again, how the wallet got the coin.
    case pending
    /// It was offered, but its history has a gap or an exit is open.
    case unverified
    case owned
    /// A transfer is signed; it is in a block; the recipient has accepted it.
    case sending, sent, delivered
    case exiting, exited
    /// It was paid out to another account.
    case gone
}

package struct WalletEvent: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case received, delivered, offerRefused, blockWithheld, invalidEntry
        case falseExit, exitRefuted, challengeAnswered, bondLost, exitPaid, coinLost
    }

    package let kind: Kind
    package let coin: CoinID
    package var peer: Address?
    package var block: UInt64?
    package var objection: OfferObjection?
    package var challenge: ExitChallenge?
}
