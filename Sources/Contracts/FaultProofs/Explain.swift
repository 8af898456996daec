public import Chain
public import Crypto
import Primitives
public import Validation

/// Checks a proof and puts it into words.
public func explain(
    _ proof: FaultProof, on chain: ChainSpec, councils: ProvenCouncils? = nil, scheme: some SignatureScheme
) throws(ProofRejection) -> FaultExplanation {
    explain(proof, showing: try verify(proof, on: chain, councils: councils, scheme: scheme), on: chain)
}

/// Puts a proof into words that holds.
///
/// A proof by execution is executed once more for it, now under observation. The same proof has the same words
/// everywhere, but for what the access list adds.
///
/// - Parameters:
///   - fault: What `verify` has found of this very proof.
///   - accessList: What the block commits to, where somebody has it: it says more than its root, which is all that a
///     proof by the whole block has. Any other list is as good as none.
public func explain(
    _ proof: FaultProof, showing fault: ProvenFault, on chain: ChainSpec, accessList: BlockAccessList? = nil
) -> FaultExplanation {
    let chain = chain.inEra(of: proof.recovery)
    var draft = ExplanationDraft(fault, provenBy: proof.id, isChildChain: chain.rules.parent != nil)
    switch proof.evidence {
    case .pair(let first, let second): draft.tell(first, second)
    case .header(let evidence): draft.tell(evidence)
    case .body: draft.tellOfBlock("The block itself is the proof: no state is needed to verify it.")
    case .transaction(let evidence): draft.tell(evidence, on: chain)
    case .execution(let evidence): draft.tell(evidence, on: chain, accessList)
    case .justification(let evidence): draft.tell(evidence)
    case .fork(let evidence): draft.tell(evidence)
    case .blob(let evidence): draft.tell(evidence)
    }
    return draft.explanation
}

/// An explanation on its way.
struct ExplanationDraft {
    let fault: ProvenFault
    private let id: Hash32
    private let isChildChain: Bool
    var headline = ""
    var story: [String] = []
    var meaning = ""
    var transaction: ExplainedTransaction?
    var divergence: Divergence?
    var statements: [String] = []
    var changes: [ExplainedChange] = []
    var changeCount = 0
    var advice: [String] = []

    init(_ fault: ProvenFault, provenBy id: Hash32, isChildChain: Bool) {
        (self.fault, self.id, self.isChildChain) = (fault, id, isChildChain)
    }

    var explanation: FaultExplanation {
        FaultExplanation(
            headline: headline, story: story, kind: fault.kind, rule: fault.rule, meaning: meaning,
            height: fault.height, round: fault.round, block: fault.block, transaction: transaction,
            divergence: divergence, expected: fault.expected, found: fault.found, signers: fault.guilty,
            isSealed: fault.isSealed, statements: statements, changes: changes, changeCount: changeCount,
            advice: advice + [
                "Keep the proof: `firetower faults save \(id.short) bad.proof` writes it to a file and prints the "
                    + "command that verifies it."
            ])
    }

    var rule: BlockRule? { BlockRule(rawValue: fault.rule) }

    /// Who signed the block, and what came of it.
    var deedSentence: String {
        let round = fault.round.map { " in round \($0)" } ?? ""
        let names = fault.guilty.map(\.hex).enumeration
        guard fault.isSealed else {
            return "\(names) proposed block \(fault.block.short) at height \(fault.height)\(round) and signed it. "
                + "Honest validators reject such a block and agree on another one."
        }
        return "Block \(fault.block.short) at height \(fault.height) was sealed\(round): \(names) signed it as "
            + "valid, which is a quorum."
    }

    /// The words for every fault of a block.
    ///
    /// - Parameters:
    ///   - shown: How the proof shows it.
    ///   - deed: What is wrong with the block, behind "signed block 7, "; nil: what its rule says.
    mutating func tellOfBlock(_ shown: String, deed: String? = nil) {
        headline = fault.headline(deed: deed)
        meaning = rule?.meaning ?? "a rule of this chain"
        story = [deedSentence]
        if let transaction {
            let to = transaction.recipient.map { "to \($0)" } ?? "creating a contract"
            let from = transaction.sender.map { "from \($0) " } ?? ""
            story.append("The fault is in transaction \(transaction.position), \(transaction.hash), \(from)\(to).")
        } else if let index = fault.transactionIndex {
            story.append("The fault is in transaction \(index).")
        }
        let sender = transaction?.sender?.hex ?? "its sender"
        story.append(
            rule?.sentence(expected: fault.expected, found: fault.found, by: sender)
                ?? "Expected \(fault.expected), but the block has \(fault.found).")
        story.append(shown)
        story.append("The cause may be a software bug rather than malice: the proof shows what was signed, not why.")
        advice = blockAdvice
    }

    private var lastGoodHeight: Height { fault.height > 0 ? fault.height - 1 : 0 }

    private var blockAdvice: [String] {
        guard fault.isSealed else {
            return [
                "No recovery is needed, unless a quorum sealed the same block, which is reported as a separate fault.",
                "Ask the operator of \(fault.guilty.map(\.short).enumeration) which software it runs, and remove it "
                    + "from the council if this happens again.",
            ]
        }
        return [
            "Do not rely on block \(fault.height) or any later block, even if its signers keep confirming "
                + "transactions. Block \(lastGoodHeight) is the last good one, and honest nodes keep serving its state."
        ] + recoveryAdvice
    }

    /// How the chain resumes after an invalid sealed block or a fork.
    var recoveryAdvice: [String] {
        guard !isChildChain else {
            return [
                "The parent chain decides the recovery of a child chain. If a ranger submits a proof that convicts "
                    + "validators within the challenge period, the parent slashes them and rolls this chain back, or "
                    + "freezes it if no validator remains."
            ]
        }
        return [
            "Run `firetower recover` to roll the chain back to block \(lastGoodHeight) and remove the convicted "
                + "validators from the council (see `recover --help` for its options). If the nodes run "
                + "on separate machines, their operators use the `apply-recovery` command: see docs/guides/rollback.md."
        ]
    }

    // MARK: HEADER

    mutating func tell(_ evidence: HeaderEvidence) {
        switch evidence.relation {
        case .alone: tellOfBlock("The proof consists of the header and its signatures.")
        case .child: tellOfBlock("The proof consists of the header, its signatures and the parent header.")
        }
    }
}
