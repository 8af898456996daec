public import Chain
import Crypto
public import Primitives
public import Validation

/// How the members of a lax council look at a block with a fault in it.
///
/// They execute it in the same way, so all of them go on from the same state. A kind of transaction that this chain
/// does not run, and a signature that no account can have made, are refused all the same: there would be no state to
/// go on with.
public struct Conduct: Hashable, Sendable {
    /// Rules that are not enforced; against the state as `TransactionContext.exemptions` says.
    public var waived: Set<BlockRule>
    /// They apply after the rewards.
    public var state: [StateEdit]
    /// What is turned over, by exclusive or, in one word that code has written to storage: the first slot that a
    /// transaction of the block changes, or where none does, the one that the history contract wrote.
    public var wrongWriteMask: UInt256?
    /// Who gets the proposer's share of the block reward in the place of the proposer, whom the header names all the
    /// same.
    public var payee: Address?
    /// Whether the first fee that somebody has promised to pay is taken from the fund for improvements instead.
    public var shiftsFee: Bool
    /// Whether senders keep the fee for their blobs.
    public var waivesBlobFee: Bool = false
    /// Changes the state gas that each transaction counts towards the block (EIP-8037). Its sender pays the right fee.
    public var stateGas: ValueEdit?
    /// Whether transfers leave no log (EIP-7708).
    public var omitsTransferLogs: Bool = false

    public init(
        waiving waived: Set<BlockRule> = [], state: [StateEdit] = [], wrongWriteMask: UInt256? = nil,
        payee: Address? = nil,
        shiftsFee: Bool = false
    ) {
        self.waived = waived
        self.state = state
        self.wrongWriteMask = wrongWriteMask
        self.payee = payee
        self.shiftsFee = shiftsFee
    }

    /// Checks a block as the lax do: whatever they do not look away from must be right.
    public func validate<Ledger: LedgerReader>(
        _ block: Block, after ancestry: Ancestry, reading ledger: Ledger, on chain: ChainSpec, round: RoundBound
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        let chain = chain.inForce(after: ancestry.parentExtension)
        let transactions: [SentTransaction]
        do throws(BlockFault) {
            try demand { () throws(BlockFault) in
                try checkHeader(of: block, after: ancestry, on: chain, round: round)
            }
            try demand { () throws(BlockFault) in try checkBodyAsWhole(block, under: chain.rules) }
            transactions = try sent(block.transactions, in: block.header, under: chain.rules)
        } catch {
            throw .invalid(error)
        }
        var run = LaxRun(self, on: chain)
        var execution: BlockExecution<BlockState<Ledger>>
        do throws(Ledger.Failure) {
            execution = try run.begin(block, reading: ledger)
        } catch {
            throw .unreadable(error)
        }
        for sent in transactions { try run.apply(sent, exempting: waived, in: &execution) }
        let outcome: BlockOutcome
        do throws(Ledger.Failure) {
            let effects = try run.finish(block.header, &execution).effects
            outcome = try BlockOutcome(effects, on: ledger, of: chain.fork)
        } catch {
            throw .unreadable(error)
        }
        do throws(BlockFault) {
            try check(outcome, of: block)
        } catch {
            throw .invalid(error)
        }
        return ValidatedBlock(block: block, outcome: outcome)
    }

    /// Looks away from what is waived, and so from all that `check` would have found behind it.
    func demand(_ check: () throws(BlockFault) -> Void) throws(BlockFault) {
        do throws(BlockFault) {
            try check()
        } catch {
            // Another kind of transaction there is no way to run.
            guard waived.contains(error.rule), error.rule != .transactionKind else { throw error }
        }
    }

    /// The transactions with their senders. Where `.transactionSignature` is waived, either of the two signatures that
    /// a sender's key can make will do (EIP-2).
    private func sent(
        _ transactions: [Transaction], in header: Header, under rules: ChainRules
    ) throws(BlockFault) -> [SentTransaction] {
        let check = TransactionRules(header, under: rules)
        var sent: [SentTransaction] = []
        for (index, transaction) in transactions.enumerated() {
            let sender: Address? = transaction.presumedSender(under: rules)
            try demand { () throws(BlockFault) in _ = try check.sender(of: transaction, at: index, known: sender) }
            guard let sender else {
                throw BlockFault(
                    rule: .transactionSignature, expected: "a signature by an account", found: "none",
                    transactionIndex: index)
            }
            sent.append(SentTransaction(transaction, from: sender))
        }
        return sent
    }

    /// Compares what came of the block with what it says. Liars compare less than honest nodes do, since nobody but
    /// themselves has to convince them: the roots say all the rest.
    private func check(_ outcome: BlockOutcome, of block: Block) throws(BlockFault) {
        guard waived.contains(.accessListRoot) || outcome.accessList.root == block.extension.accessListRoot else {
            throw BlockFault(
                rule: .accessListRoot, expected: "\(outcome.accessList.root)",
                found: "\(block.extension.accessListRoot)")
        }
        guard waived.contains(.stateRoot) || block.header.stateRoot == outcome.stateRoot else {
            throw BlockFault(rule: .stateRoot, expected: "\(outcome.stateRoot)", found: "\(block.header.stateRoot)")
        }
    }
}
