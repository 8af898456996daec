package import JSON

/// The methods for signatures, and those that send transactions.
package enum AccountMethod: String, CatalogMethod {
    case eth_resend, eth_sendRawTransaction, eth_sendRawTransactionConditional, eth_sendRawTransactionSync
    case eth_sendTransaction, eth_sendTransactionSync, eth_sendUnsignedTransaction, eth_sign, eth_signTransaction
    case eth_signTypedData_v4
    case governance_vote
    case istanbul_discard, istanbul_propose
    case klay_sendRawTransactions, klay_sendTransactionAsFeePayer, klay_signTransactionAsFeePayer
    case personal_ecRecover, personal_sendAccountUpdate, personal_sendValueTransfer, personal_sign
    case personal_unlockAccount

    package var declaredTraits: MethodTraits {
        switch self {
        case .personal_ecRecover: .init(.read)
        case .eth_sendRawTransaction, .eth_sendRawTransactionConditional: .init(.submit, takes: .signed)
        case .eth_sendRawTransactionSync: .init(.submit, returns: .receipt, takes: .signed)
        case .klay_sendRawTransactions: .init(.submit, takes: .signedList)
        case .eth_sign, .personal_sign, .personal_unlockAccount: .init(.sign, flags: [.awaitsNewChain])
        case .eth_signTypedData_v4: .init(.sign, flags: [.awaitsNewChain], aliases: ["eth_signTypedData"])
        case .eth_signTransaction: .init(.sign, flags: [.awaitsNewChain], aliases: ["personal_signTransaction"])
        case .klay_signTransactionAsFeePayer:
            .init(.sign, flags: [.awaitsNewChain], aliases: ["personal_signTransactionAsFeePayer"])
        case .eth_sendTransaction:
            .init(.send, takes: .fields, aliases: ["personal_sendTransaction", "personal_signAndSendTransaction"])
        case .eth_sendTransactionSync: .init(.send, returns: .receipt, takes: .fields)
        case .eth_sendUnsignedTransaction: .init(.send, takes: .unsignedFields)
        case .eth_resend: .init(.send, takes: .replacement)
        case .klay_sendTransactionAsFeePayer:
            .init(.send, takes: .feePayerFields, aliases: ["personal_sendTransactionAsFeePayer"])
        case .personal_sendValueTransfer: .init(.send, takes: .klaytnFields(typeInt: 0x08))
        case .personal_sendAccountUpdate: .init(.send, takes: .klaytnFields(typeInt: 0x20))
        case .governance_vote, .istanbul_discard, .istanbul_propose: .init(.send)
        }
    }
}
