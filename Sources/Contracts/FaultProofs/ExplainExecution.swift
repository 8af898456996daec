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
                "The transaction itself is the proof, with hashes that show it to be in the block: nothing else is "
                    + "needed to see this.")
        }
        tellOfBlock(
            "Whoever checks the proof runs this transaction alone, on the state of the block below and what this block "
                + "says that earlier transactions changed.")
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
            story[2] += " Its sender is \(sender), and \(payer) has signed to pay its fee."
        }
    }

    private mutating func tell(_ difference: AccessDifference, _ calls: [ExplainedCall]) {
        divergence = Divergence(difference, calls)
        let way = calls.map { "\($0.kind.rawValue) \($0.to.hex)" }.joined(separator: ", then ")
        // Takes the place of the sentence with the two values as bytes.
        story[2] = difference.sentence(about: "It") + (calls.isEmpty ? "" : " The way there: \(way).")
    }

    // MARK: The whole block

    mutating func tell(_ evidence: ExecutionEvidence, on chain: ChainSpec, _ list: BlockAccessList?) {
        let block = evidence.block
        if let index = fault.transactionIndex, block.transactions.indices.contains(index) {
            transaction = ExplainedTransaction(block.transactions[index], at: index)
        }
        let count = block.transactions.count
        let shown =
            "Whoever checks the proof runs the whole block again (\(count == 0 ? "no" : "\(count)") "
            + "transaction\(count == 1 ? "" : "s")). The accounts that this takes are in the proof."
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
        divergence = finding.difference.map { Divergence($0, []) }
        tellOfBlock(shown, deed: finding.deed)
        // Before the last sentence, which is about malice.
        let listed = changed.count > changes.count ? "first \(changes.count) of \(changed.count) " : ""
        story.insert(
            "\(finding.sentence) The \(listed)accounts that the block should change are listed below.",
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
                ? "The root shows that something differs, not which account. No transaction did it: what the block "
                    + "lists of them is right."
                : "The proof shows that something differs, not what."
            return
        }
        let owner = block.header.beneficiary
        guard let list, list.root == block.extension.accessListRoot,
            let difference = AccessDifference(expected: effects.accessList, found: list)
        else {
            deed = "but the changes that it lists do not follow from its transactions and the reward"
            sentence =
                "The list has the changes by transactions and the reward that the chain pays. Its hash shows that "
                + "something differs, not what. The proposer's reward belongs to \(owner)."
            return
        }
        self.difference = difference
        let rewards = BlockAccessIndex(block.transactions.count + 1)
        let (due, paid) = (effects.accessList.payees(at: rewards), list.payees(at: rewards))
        if let thief = paid.first(where: { !due.contains($0) }), !paid.contains(owner) {
            deed = "but it pays the proposer's reward to somebody else"
            sentence = "The reward belongs to \(owner), whom the header names. The block pays it to \(thief)."
        } else {
            deed = "but it lists a change that its transactions did not make"
            sentence = difference.sentence(about: "Run correctly, the block")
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
    fileprivate init(_ difference: AccessDifference, _ calls: [ExplainedCall]) {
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
        let place = "\(fieldName) of \(address)"
        let does = expected == nil ? "does not change \(place)" : "sets \(place) to \(expected.value)"
        let says = found == nil ? "no such change" : "\(found.value)"
        return "\(subject) \(does). The block lists \(says)."
    }
}

extension BlockAccess? {
    /// The value that the entry says, for people.
    fileprivate var value: String {
        switch self {
        case .storageWrite(_, _, _, let word): word.shortText
        case .balance(_, _, let balance): balance.inKLAY
        case .nonce(_, _, let nonce): "\(nonce)"
        case .code(_, _, let code): code.isEmpty ? "no code" : "\(code.count) bytes of code"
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
