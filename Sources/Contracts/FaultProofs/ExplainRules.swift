import Chain
public import Validation

extension BlockRule {
    /// What the rule demands, and what would come of it if nobody did.
    var meaning: String {
        switch self {
        case .parentHash: "every block names the sealed block below it, so that there is one history"
        case .number: "heights count up by one"
        case .timestamp: "every block is later than the one below it"
        case .gasLimit: "the room for transactions changes a little at a time, so that no proposer can flood the others"
        case .gasUsed: "the header says how much work the transactions took"
        case .baseFee: "the fee that is burned follows from the block below, not from who proposes"
        case .extraData: "the header carries the hash of its extension, so that nobody can exchange it"
        case .fixedFields: "fields that this chain does not use hold what Ethereum prescribes for them"
        case .proposer: "validators take turns: only the one whose turn it is proposes a block and is paid for it"
        case .nextCouncil: "the block names those who sign the next one"
        case .rulesVersion: "rules that the council has taken up stay in force"
        case .blockSize: "a block has at most 8 MiB (EIP-7934)"
        case .transactionsRoot: "the header carries the hash of the transactions, so that nobody can exchange them"
        case .transactionSignature: "only who holds the key of an account spends from it"
        case .chainID: "a transaction that was signed for another chain does nothing on this one (EIP-155)"
        case .transactionKind: "a block holds only transactions of kinds that this chain runs"
        case .transactionGasLimit: "one transaction does a bounded amount of work (EIP-7825)"
        case .intrinsicGas: "a transaction pays at least for being in the block"
        case .feeCap: "nobody pays less than the base fee, or more than they agreed to"
        case .initCode: "code that creates a contract is bounded (EIP-3860)"
        case .blobs: "this chain carries no blobs"
        case .authorizations: "a transaction that sets code names who has allowed it (EIP-7702)"
        case .transactionField: "a transaction of Klaytn says only what its type allows"
        case .accountKey: "an account is given only a key that is well formed, and never one in the place of a fail key"
        case .senderKey: "only the keys that an account has now speak for it: one that was replaced has no say"
        case .feePayerKey: "nobody pays the fees of others without having signed for it"
        case .feePayerBalance: "a fee payer promises no more than it has"
        case .recipient: "a value transfer runs no code, and a contract execution does"
        case .nonce: "every account numbers its transactions, so that each runs once and in its order"
        case .balance: "nobody spends more than they have"
        case .blockGas: "the transactions of a block fit in its gas limit"
        case .senderNotEOA: "only accounts without code of their own send transactions (EIP-3607)"
        case .stateRoot: "the header sums up what all accounts hold after the block, as its transactions leave them"
        case .receiptsRoot: "the header sums up what came of each transaction"
        case .logsBloom: "the header says in brief which contracts left logs"
        case .accessListRoot: "the block lists what each transaction changed, as its code did it"
        case .supply: "nobody has money that was never made, and none is lost without being burnt"
        }
    }

    /// What is wrong with a block that breaks the rule, as a clause: "it is too large".
    public var breach: String {
        switch self {
        case .parentHash: "it does not follow the sealed block below it"
        case .number: "its height does not follow that of the block below"
        case .timestamp: "its time does not fit the block below"
        case .gasLimit: "its gas limit changes by too much"
        case .gasUsed: "it states another amount of gas than its transactions used"
        case .baseFee: "its base fee does not follow from the block below"
        case .extraData: "its header belongs to another extension"
        case .fixedFields: "it uses a field that this chain has no use for"
        case .proposer: "it was another validator's turn"
        case .nextCouncil: "it names a wrong council for the next block"
        case .rulesVersion: "it goes back to earlier rules"
        case .blockSize: "it is too large"
        case .transactionsRoot: "its header belongs to other transactions"
        case .transactionSignature: "one of its transactions is not signed properly"
        case .chainID: "one of its transactions was signed for another chain"
        case .transactionKind: "one of its transactions is of a kind that this chain does not run"
        case .transactionGasLimit: "one of its transactions asks for too much gas"
        case .intrinsicGas: "one of its transactions brings too little gas"
        case .feeCap: "one of its transactions pays less than the base fee"
        case .initCode: "one of its transactions creates a contract with too much code"
        case .blobs: "one of its transactions carries blobs"
        case .authorizations: "one of its transactions sets code that nobody has allowed"
        case .transactionField: "one of its transactions says what its type does not allow"
        case .accountKey: "one of its transactions gives an account a key that it cannot have"
        case .senderKey: "one of its transactions is signed by a key that its sender does not have"
        case .feePayerKey: "one of its transactions charges a fee payer that has not signed it"
        case .feePayerBalance: "the fee payer of one of its transactions cannot pay for it"
        case .recipient: "one of its transactions is of the wrong type for its recipient"
        case .nonce: "one of its transactions has run before or comes too early"
        case .balance: "the sender of one of its transactions cannot pay for it"
        case .blockGas: "its transactions need more gas than a block has"
        case .senderNotEOA: "one of its transactions was sent by a contract"
        case .stateRoot: "its balances do not follow from its transactions"
        case .receiptsRoot: "its receipts do not follow from its transactions"
        case .logsBloom: "its logs do not follow from its transactions"
        case .accessListRoot: "the changes that it lists do not follow from its transactions"
        case .supply: "it makes or loses money on the way"
        }
    }

    /// What the two values are about, in one sentence or two.
    func sentence(expected: String, found: String, by sender: String) -> String {
        switch self {
        case .nonce:
            "The next transaction of \(sender) must have the number (nonce) \(expected), and this one has \(found)."
        case .balance: "It takes \(expected), and \(sender) has \(found)."
        case .feePayerBalance: "It takes \(expected), and its fee payer has \(found)."
        case .senderKey, .feePayerKey: "It takes \(expected), and it has \(found)."
        case .transactionSignature: "Its signature should have \(expected), and it has \(found)."
        case .senderNotEOA: "The account \(sender) has \(found), and code has no key to sign with."
        // Both values are hashes, which say nothing to people.
        case .stateRoot: "Whoever runs its transactions gets other balances than its header sums up."
        case .accessListRoot: "Whoever runs its transactions gets other changes than the block lists."
        case .receiptsRoot, .logsBloom: "Whoever runs its transactions gets other results than its header sums up."
        case .transactionsRoot: "Its header carries the hash of other transactions than the block has."
        case .extraData: "Its header carries the hash of another extension than the block has."
        default: "Allowed is \(expected). The block has \(found)."
        }
    }
}

extension Contradiction {
    /// Why nobody honest signs both.
    var meaning: String {
        switch self {
        case .doubleCommit:
            "a validator commits to one block a round: two quorums with different blocks would be a fork"
        case .doublePrepare: "a validator prepares one block a round, so that one block at most gathers a quorum"
        case .crossVote: "a validator commits to nothing but the block that it has prepared in that round"
        case .amnesia:
            "a validator that has committed to a block says so in every later round: otherwise the others could agree "
                + "on another one without knowing"
        case .doubleRoundChange: "a validator tells everybody the same about what it has prepared"
        case .doubleProposal: "a proposer makes one proposal a round: two would set the others against each other"
        }
    }

    /// What was done, behind "Validator 0x… ".
    var deed: String {
        switch self {
        case .doubleCommit: "committed to two blocks"
        case .doublePrepare: "prepared two blocks"
        case .crossVote: "prepared one block and committed to another"
        case .amnesia: "committed to a block and later denied it"
        case .doubleRoundChange: "told two stories of what it had prepared"
        case .doubleProposal: "made two proposals"
        }
    }
}
