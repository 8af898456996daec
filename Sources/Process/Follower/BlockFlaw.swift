import Chain
import EthereumChain
import FaultProofs
import NodeAPI
import Primitives
import Seals
import Validation

/// What is wrong with a block.
struct BlockFlaw: Error {
    let kind: Discrepancy.Kind
    /// The name of the rule that it breaks.
    let rule: String
    /// A part of a sentence, behind "Block 7 is wrong: ".
    let reason: String
    let expected: String
    let found: String
    /// Whether only the seals are wrong, not what was sealed.
    var isOfTheSeals = false
    /// False if the network's client does not check the rule, so that honest validators seal such a block.
    var isEnforced = true
    /// What the block leads to, where it could run at all.
    var consequences: BlockConsequences?
    /// The first transaction that is affected, if that is known without asking a node.
    var transaction: Hash32?
    /// The likely cause, if the check itself knows that the flaw may be the auditor's mistake.
    var doubt: String?

    func doubted(_ cause: String?) -> BlockFlaw {
        var flaw: BlockFlaw = self
        flaw.doubt = cause ?? doubt
        return flaw
    }

    /// It does not follow the block before it.
    static var detached: BlockFlaw {
        BlockFlaw(
            kind: .history, rule: "parentHash", reason: "its parent hash is not the hash of the previous block",
            expected: "the previous block", found: "another block")
    }
}

// MARK: Ethereum's rules

extension BlockFlaw {
    init(_ fault: SealFault, under settings: SealSettings?) {
        self.init(
            kind: .seals, rule: fault.rule.rawValue, reason: fault.reason, expected: fault.expected, found: fault.found,
            isOfTheSeals: [.format, .seal, .quorum].contains(fault.rule),
            isEnforced: fault.rule != .validators || settings?.enforcesValidatorList != false)
    }

    /// - Parameter kind: `.rules` where no state is needed to see it, else `.result`.
    init(_ kind: Discrepancy.Kind, _ fault: EthereumFault) {
        self.init(
            kind: kind, rule: fault.rule.rawValue, reason: fault.reason, expected: fault.expected, found: fault.found)
    }
}

extension BlockConsequences {
    init(_ result: EthereumBlockResult, of block: EthereumBlock, under rules: PermissionedRules?) {
        self.init(receipts: result.receipts, changes: result.changes, senders: result.senders)
        guard let rules, rules.hasPrivateTransactions else { return }
        privateReceipts = Set(block.transactions.indices.filter { rules.hides(block.transactions[$0]) })
    }
}

extension SealFault {
    fileprivate var reason: String {
        switch rule {
        case .format: "its extra data is not in the network's seal format"
        case .validators: "the validator list in its header is not the one that the votes produced"
        case .proposer: "its proposer is not a validator"
        case .turn: "it was another validator's turn to propose"
        case .seal: "it has \(found), but each seal must come from a different validator"
        case .quorum: "it needs \(expected), but has \(found)"
        case .difficulty: "its difficulty is \(found), not \(expected)"
        case .period: "its timestamp is earlier than the block period allows"
        case .digest: "its mixHash is not the constant of the seal format"
        case .vote: "it has \(found), but must have \(expected)"
        }
    }
}

extension EthereumFault {
    var reason: String {
        switch rule {
        case .transactionsRoot, .ommersHash, .withdrawalsRoot: "its body does not match its header"
        case .stateRoot: "re-executing it gives a different state root than its header claims"
        case .receiptsRoot, .logsBloom, .requestsHash: "re-executing it gives different receipts than its header claims"
        case .gasUsed, .blobGasUsed: "its gas used should be \(expected), not \(found)"
        case .transaction:
            "its transaction \((transactionIndex ?? 0) + 1) is invalid: expected \(expected), found \(found)"
        case .systemCall, .depositLog: "a required system call fails: expected \(expected), found \(found)"
        default: "its \(rule.rawValue) must be \(expected), not \(found)"
        }
    }
}

// MARK: The rules of this project's own chain

extension BlockFlaw {
    init(_ error: CertificateError) {
        let (expected, found) =
            switch error {
            case .notEnoughSeals(let expected, let found): ("\(expected)", "\(found)")
            default: ("seals of the committee for this block", "\(error)")
            }
        self.init(
            kind: .seals, rule: "certificate", reason: "its seals are invalid: \(error)", expected: expected,
            found: found, isOfTheSeals: true)
    }

    /// - Parameter consequences: What the block leads to, where it was run.
    init(_ fault: BlockFault, _ consequences: BlockConsequences?) {
        self.init(
            kind: fault.rule.needsState ? .result : .rules, rule: fault.rule.rawValue, reason: fault.rule.breach,
            expected: fault.expected, found: fault.found, consequences: consequences)
    }
}

extension BlockRule {
    /// Whether only executing a block shows that it breaks the rule: its header is then right by itself.
    var needsState: Bool {
        switch self {
        case .gasUsed, .nonce, .balance, .blockGas, .senderNotEOA, .stateRoot, .receiptsRoot, .logsBloom,
            .accessListRoot, .blockAccessListHash:
            true
        default: false
        }
    }
}
