import Chain
import EVM
import Primitives
import Validation

extension ExplanationDraft {
    // MARK: One transaction

    mutating func tell(_ evidence: TransactionEvidence, on chain: ChainSpec) {
        let known = try? evidence.transaction()
        transaction = known.map { ExplainedTransaction($0, at: evidence.position) }
        guard let execution = evidence.execution else {
            return tellOfBlock(
                "The proof consists of the transaction and a Merkle proof that it is in the block: no state is needed "
                    + "to verify it.")
        }
        tellOfBlock(
            "A verifier re-executes only this transaction, on the parent block's state plus the changes that this "
                + "block lists for earlier transactions.")
        guard let known, let sender = transaction?.sender else { return }
        let subject = TransactionCase(
            header: evidence.header, transaction: known, sender: sender, position: evidence.position)
        let (stateRoot, listRoot) = (execution.parent.stateRoot, evidence.extension.accessListRoot)
        let chain = chain.inForce(after: execution.parentExtension)
        guard
            let plain = try? replay(
                subject, stateRoot: stateRoot, accessListRoot: listRoot, witness: execution.witness, on: chain),
            let difference = plain.difference
        else { return }
        var calls: [ExplainedCall] = []
        if let written = difference.expected {
            var tracer = WriteTracer(to: written)
            _ = try? replay(
                subject, stateRoot: stateRoot, accessListRoot: listRoot, witness: execution.witness, on: chain,
                tracer: &tracer)
            calls = tracer.calls
        }
        tell(difference, calls)
        if let payer = known.feePayer, [payer, sender].contains(difference.address) {
            story[2] += " Its sender is \(sender), and its fee payer is \(payer)."
        }
    }

    private mutating func tell(_ difference: AccessDifference, _ calls: [ExplainedCall]) {
        divergence = Divergence(difference, calls)
        let way = calls.map { "\($0.kind.rawValue) \($0.to.hex)" }.joined(separator: ", then ")
        // Takes the place of the sentence with the two values as bytes.
        story[2] = difference.sentence(about: "It") + (calls.isEmpty ? "" : " Call path: \(way).")
    }

    // MARK: The whole block

    mutating func tell(_ evidence: ExecutionEvidence, on chain: ChainSpec, _ list: BlockAccessList?) {
        let block = evidence.block
        if let index = fault.transactionIndex, block.transactions.indices.contains(index) {
            transaction = ExplainedTransaction(block.transactions[index], at: index)
        }
        let count = block.transactions.count
        let shown =
            "A verifier re-executes the whole block (\(count.counted("transaction"))). "
            + "The proof contains the accounts needed for that."
        let ledger = WitnessLedger(root: evidence.parent.stateRoot, witness: evidence.witness)
        let chain = chain.inForce(after: evidence.parentExtension)
        guard transaction == nil, let effects = try? effects(of: block, reading: ledger, on: chain) else {
            return tellOfBlock(shown)
        }
        let changed = effects.changes.accounts
        changeCount = changed.count
        changes = changed.prefix(FaultExplanation.changesMax).map {
            ExplainedChange(address: $0.address, before: $0.before, after: $0.after)
        }
        let finding = BlockFinding(rule, in: block, effects, list)
        divergence = finding.difference.flatMap { Divergence($0, []) }
        tellOfBlock(shown, deed: finding.deed)
        // Before the last sentence, which is about malice.
        let listed = changed.count > changes.count ? "first \(changes.count) of \(changed.count.grouped) " : ""
        story.insert(
            "\(finding.sentence) The \(listed)accounts that the block should change are listed last.",
            at: story.count - 1)
    }
}

/// What can be said of a block whose effects as a whole are not what its header says.
private struct BlockFinding {
    /// Behind "signed block 7, "; nil where the rule's own words fit.
    var deed: String?
    var sentence: String
    var difference: AccessDifference?

    init(_ rule: BlockRule?, in block: Block, _ effects: BlockEffects, _ list: BlockAccessList?) {
        guard rule == .accessListRoot else {
            sentence =
                rule == .stateRoot
                ? "No transaction caused the difference: the changes that the block lists for them are correct."
                : "The proof shows that the results differ, but not where."
            return
        }
        let owner = block.header.beneficiary
        guard let list, list.root == block.extension.accessListRoot,
            let difference = AccessDifference(expected: effects.accessList, found: list)
        else {
            deed = "but its access list does not match its transactions and the block reward"
            sentence =
                "The access list records the changes made by transactions and by the block reward. Its hash does not "
                + "show which entry differs. The proposer's reward belongs to \(owner)."
            return
        }
        self.difference = difference
        let rewards = BlockAccessIndex(block.transactions.count + 1)
        let (due, paid) = (effects.accessList.payees(at: rewards), list.payees(at: rewards))
        if let thief = paid.first(where: { !due.contains($0) }), !paid.contains(owner) {
            deed = "but it pays the proposer's reward to another account"
            sentence = "The reward belongs to \(owner), the beneficiary in the header. The block pays it to \(thief)."
        } else {
            deed = "but it lists a change that its transactions did not make"
            sentence = difference.sentence(about: "Executed correctly, the block")
        }
    }
}

extension BlockAccessList {
    /// Whose balance changes at `index`.
    fileprivate func payees(at index: BlockAccessIndex) -> [Address] {
        entries.compactMap { entry in
            guard case .balance(let address, index, _) = entry else { return nil }
            return address
        }
    }
}

extension Divergence {
    /// Nil for the result of a transaction, which belongs to no account.
    fileprivate init?(_ difference: AccessDifference, _ calls: [ExplainedCall]) {
        if case .result = difference.expected ?? difference.found { return nil }
        self.init(
            calls: calls, account: difference.address, slot: difference.slot, field: difference.fieldName,
            expected: difference.expected.value, found: difference.found.value)
    }
}

extension AccessDifference {
    /// Short where the slot is a small number, as in contracts written by hand.
    fileprivate var fieldName: String {
        slot.map { "slot \($0.shortText)" } ?? field
    }

    /// What `subject` does, and what the block says of it.
    fileprivate func sentence(about subject: String) -> String {
        if case .result = expected ?? found {
            let outcome: String = expected == nil ? "has no such result" : "ends with \(expectedText)"
            let actor: String = subject == "It" ? subject : "Transaction \((index ?? 1) &- 1)"
            return "\(actor) \(outcome). The block lists \(found == nil ? "no result" : foundText)."
        }
        let place = "\(fieldName) of \(address)"
        let does = expected == nil ? "does not change \(place)" : "sets \(place) to \(expected.text(versus: found))"
        let says = found == nil ? "no such change" : found.text(versus: expected)
        return "\(subject) \(does). The block lists \(says)."
    }
}

extension BlockAccess? {
    /// The value inside a sentence. A balance is rounded unless that would hide its difference from `other`.
    fileprivate func text(versus other: BlockAccess?) -> String {
        guard case .balance(_, _, let balance) = self else { return value }
        guard case .balance(_, _, let otherBalance) = other else { return balance.formattedKLAY }
        return balance.formattedKLAY(versus: otherBalance).own
    }

    /// The value that the entry says, for people.
    fileprivate var value: String {
        switch self {
        case .storageWrite(_, _, _, let word): word.shortText
        case .balance(_, _, let balance): balance.inKLAY
        case .nonce(_, _, let nonce): "\(nonce)"
        case .code(_, _, let code): code.isEmpty ? "no code" : "\(code.count.counted("byte")) of code"
        case .result(_, let result): result.text(versus: nil)
        case .storageRead, .touched, nil: "nothing"
        }
    }
}

extension UInt256 {
    /// A small number as such, another word as its bytes.
    fileprivate var shortText: String {
        self <= UInt256(UInt64.max) ? description : hash.hex
    }
}
