import Chain
public import Validation

extension BlockRule {
    /// What the rule demands, and what would come of it if nobody did.
    var meaning: String {
        switch self {
        case .parentHash: "every block must reference the previous sealed block, so that there is a single history"
        case .number: "block numbers must increase by one"
        case .timestamp:
            "every block must be later than its parent, and its header and extension must agree on its time"
        case .gasLimit: "the chain rules determine the gas limit, so that a proposer cannot overload other nodes"
        case .gasUsed: "the header must state the gas that the transactions used"
        case .baseFee: "the base fee, which is burned, is computed from the parent block, not chosen by the proposer"
        case .extraData: "the header must contain the hash of its extension, so that the extension cannot be replaced"
        case .fixedFields:
            "unused header fields, blob gas, mixHash and the version of the extension have prescribed values"
        case .proposer: "validators take turns: only the scheduled proposer may propose a block and earn its reward"
        case .nextCouncil:
            "a block must name its own council, and the council and settings that votes have chosen for the next one"
        case .overrides: "a block has only the overrides that its chain allows, and the settings that follow from them"
        case .rulesVersion: "a version of the chain rules that the council has adopted stays in force"
        case .blockSize: "a block may be at most 8 MiB (EIP-7934)"
        case .witnessSize: "a block and the state that it reads must fit into a fault proof"
        case .transactionsRoot: "the header must contain the transactions root, so that they cannot be replaced"
        case .transactionSignature: "only the holder of an account's private key may spend from it"
        case .chainID: "a transaction signed for another chain is invalid on this one (EIP-155)"
        case .transactionKind: "a block may only contain transaction types that this chain supports"
        case .transactionGasLimit: "the gas limit of a single transaction is capped (EIP-7825)"
        case .intrinsicGas: "the gas limit of a transaction must cover its intrinsic gas"
        case .feeCap: "a transaction pays at least the base fee and at most its fee cap"
        case .initCode: "the size of contract creation code is limited (EIP-3860)"
        case .blobs: "the number of blobs is limited, and each must pay the blob base fee (EIP-4844)"
        case .authorizations: "a set-code transaction must contain an authorization (EIP-7702)"
        case .transactionField: "a Klaytn transaction may only have the field values that its type allows"
        case .accountKey: "a new account key must be well formed, and a fail key can never be replaced"
        case .senderKey: "only the current keys of an account may sign for it, not keys that were replaced"
        case .feePayerKey: "a fee payer is only charged for transactions that it has signed"
        case .feePayerBalance: "the balance of a fee payer must cover its share of the fee"
        case .recipient: "a value transfer needs a recipient without code, and a contract execution one with code"
        case .senderShard: "only an account's own shard may include its transactions"
        case .nonce: "the nonces of an account must be consecutive, so that each transaction runs once and in order"
        case .balance: "an account cannot spend more than its balance"
        case .blockGas: "the transactions of a block must fit in its gas limit"
        case .senderNotEOA: "only accounts without contract code may send transactions (EIP-3607)"
        case .stateRoot: "the state root in the header must match the state after executing the block"
        case .receiptsRoot: "the receipts root in the header must match the results of the transactions"
        case .logsBloom: "the logs bloom in the header must match the logs of the transactions"
        case .accessListRoot: "the block access list must record exactly what each transaction changed"
        case .blockAccessListHash: "the header must have the hash of the block access list (EIP-7928)"
        case .supply: "the total supply may only change by minting and burning"
        }
    }

    /// What is wrong with a block that breaks the rule, as a clause: "it is too large".
    public var breach: String {
        switch self {
        case .parentHash: "its parent hash is not that of the previous sealed block"
        case .number: "its block number is wrong"
        case .timestamp: "its timestamp is invalid"
        case .gasLimit: "its gas limit is invalid"
        case .gasUsed: "its gas used does not match its transactions"
        case .baseFee: "its base fee is wrong"
        case .extraData: "its header does not match its extension"
        case .fixedFields: "a field with a prescribed value, such as difficulty or mixHash, has another one"
        case .proposer: "it was not proposed by, or does not reward, the round's proposer"
        case .nextCouncil: "it names a wrong council or wrong voted settings"
        case .overrides: "its overrides are invalid"
        case .rulesVersion: "it names an invalid version of the chain rules"
        case .blockSize: "it is too large"
        case .witnessSize: "it reads too much state"
        case .transactionsRoot: "its transactions root does not match its transactions"
        case .transactionSignature: "one of its transactions has an invalid signature"
        case .chainID: "one of its transactions was signed for another chain"
        case .transactionKind: "one of its transactions has an unsupported type"
        case .transactionGasLimit: "one of its transactions exceeds the gas cap"
        case .intrinsicGas: "one of its transactions does not cover its intrinsic gas"
        case .feeCap: "one of its transactions has a fee cap below the base fee or below its own tip"
        case .initCode: "one of its transactions has too much contract creation code"
        case .blobs: "it has too many blobs, or an invalid blob transaction"
        case .authorizations: "one of its set-code transactions has no authorization"
        case .transactionField: "one of its transactions has a field value that its type does not allow"
        case .accountKey: "one of its transactions makes an account key update that is not allowed"
        case .senderKey: "one of its transactions is not signed by its sender's current key"
        case .feePayerKey: "one of its transactions charges a fee payer that has not signed it"
        case .feePayerBalance: "the fee payer of one of its transactions cannot pay for it"
        case .recipient: "one of its transactions is of the wrong type for its recipient"
        case .senderShard: "one of its transactions is from an account of another shard"
        case .nonce: "one of its transactions has a wrong nonce"
        case .balance: "the sender of one of its transactions cannot pay for it"
        case .blockGas: "its transactions exceed the block gas limit"
        case .senderNotEOA: "one of its transactions was sent by a contract"
        case .stateRoot: "its state root does not match its transactions"
        case .receiptsRoot: "its receipts root does not match its transactions"
        case .logsBloom: "its logs bloom does not match its transactions"
        case .accessListRoot: "its access list does not match its transactions"
        case .blockAccessListHash: "its access list hash does not match its access list"
        case .supply: "it changes the total supply without minting or burning"
        }
    }

    /// What the two values are about, in one sentence or two.
    func sentence(expected: String, found: String, by sender: String) -> String {
        switch self {
        case .nonce: "The next transaction of \(sender) must have nonce \(expected), but this one has \(found)."
        case .balance: "It requires \(expected), but \(sender) has \(found)."
        case .feePayerBalance: "It requires \(expected), but its fee payer has \(found)."
        case .senderKey, .feePayerKey, .senderShard: "It requires \(expected), but it has \(found)."
        case .transactionSignature: "Its signature must have \(expected), but it has \(found)."
        case .senderNotEOA: "Account \(sender) has \(found), and a contract cannot sign transactions."
        // Both values are hashes, which say nothing to people.
        case .stateRoot: "Re-executing its transactions gives a different state root than the one in its header."
        case .accessListRoot: "Re-executing its transactions gives different changes than the block lists."
        case .receiptsRoot, .logsBloom: "Re-executing its transactions gives receipts that do not match its header."
        case .blockAccessListHash: "The access list hash in its header does not match the access list of the block."
        case .transactionsRoot: "The transactions root in its header does not match the transactions in its body."
        case .extraData: "The extension hash in its header does not match the extension of the block."
        default: "Expected \(expected), but the block has \(found)."
        }
    }
}

extension Contradiction {
    /// Why nobody honest signs both.
    var meaning: String {
        switch self {
        case .doubleCommit:
            "a validator may commit to only one block per round, because two quorums for different blocks are a fork"
        case .doublePrepare: "a validator may prepare only one block per round, so that at most one reaches a quorum"
        case .crossVote: "a validator may only commit to the block that it prepared in that round"
        case .amnesia:
            "a validator that has committed to a block must report it in every later round change, or the others "
                + "could unknowingly agree on a different block"
        case .doubleRoundChange: "a validator must report the same prepared block to all validators"
        case .doubleProposal: "a proposer may make only one proposal per round, because two would split the votes"
        }
    }

    /// What was done, behind "Validator 0x… ".
    var deed: String {
        switch self {
        case .doubleCommit: "committed to two blocks"
        case .doublePrepare: "prepared two blocks"
        case .crossVote: "prepared one block and committed to another"
        case .amnesia: "committed to a block and omitted it from a later round change"
        case .doubleRoundChange: "sent two conflicting round changes"
        case .doubleProposal: "made two proposals"
        }
    }
}
