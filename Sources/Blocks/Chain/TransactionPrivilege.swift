import Primitives

/// Why a transaction acts as a cheat code, so that a client or a peer needs the token for it (docs/guides/access.md).
package enum TransactionPrivilege: String, Sendable {
    case impersonation = "an impersonated transaction"
    /// The keys of the `Operators` are public.
    case operatorAccount = "using an account that sends cheat codes"
    /// The call reverts for other senders, but it still makes a block due and can hold back that block's timestamp.
    case developmentCall = "calling the contract that applies cheat codes"
}

extension Transaction {
    /// Whether it names its sender or its fee payer without a signature.
    package var impersonates: Bool { claimedSender != nil || klaytn?.fields.hasClaim == true }
}

extension SentTransaction {
    /// Nil for an ordinary transaction. It recovers the signer of each authorization.
    package var privilege: TransactionPrivilege? {
        if transaction.impersonates { return .impersonation }
        let accounts: [Address?] =
            [sender, transaction.klaytn?.fields.feePayer] + transaction.authorizations.map { $0.recoverAuthority() }
        if accounts.compactMap(\.self).contains(where: Operators.addresses.contains) { return .operatorAccount }
        return transaction.to == SystemAddress.development ? .developmentCall : nil
    }
}
