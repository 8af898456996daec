public import Chain
import Crypto
public import EVM
public import Misconduct
public import Primitives
public import Validation

/// A fault on purpose: how to build a block that breaks one rule, and how a lax council has to look away to seal it.
///
/// The lax council executes the block like any other, so all of its nodes go on from the same state. An honest
/// `validate` refuses it for `brokenRule`.
public enum Sabotage: Hashable, Sendable {
    /// The header names a state that nobody reaches.
    case wrongStateRoot
    /// The header names other transactions than the block carries.
    case wrongTransactionsRoot
    /// Peb from nowhere, in no transaction.
    case hiddenMint(Conduct.Mint)
    /// A transfer that its sender cannot pay for.
    case overspend(SentTransaction)
    /// A transaction that is in the chain already, or twice in this block where it is not.
    case nonceReplay(SentTransaction)
    /// A transaction that its sender did sign, turned to the other one of the two signatures (EIP-2).
    case badSignature(SentTransaction)
    /// One word of storage is not what the code wrote, and all that follows builds on it: the first word that a
    /// transaction changes, or where none does, what the history contract wrote. `mask`, which is not zero, says which
    /// bits are turned over.
    case wrongStorageWrite(mask: UInt256)
    /// The proposer's share of the reward goes to `payee`, while the header names the proposer as it must.
    case wrongReward(payee: Address)
    /// The block pays somebody else than the proposer of its round.
    case wrongProposer(beneficiary: Address)
    /// A good transaction with a fee payer, for which somebody else is charged.
    case wrongFeePayer(SentTransaction)
    /// A transaction whose fee payer has not signed it.
    case forgedFeePayer(SentTransaction)
    /// A good account update, and behind it a transaction by the key that it has replaced.
    case replacedKey(update: SentTransaction, stale: SentTransaction)

    /// The rule for which an honest node refuses the block.
    public var brokenRule: BlockRule {
        switch self {
        case .wrongStateRoot, .hiddenMint: .stateRoot
        case .wrongTransactionsRoot: .transactionsRoot
        // Of all that such a block states wrongly this is looked at first, unless a later transaction read the word
        // and ran otherwise for it.
        case .wrongStorageWrite: .accessListRoot
        // The access list says whose balance the reward raised, and is looked at before the state.
        case .wrongReward, .wrongFeePayer: .accessListRoot
        case .forgedFeePayer: .feePayerKey
        case .replacedKey: .senderKey
        case .overspend: .balance
        case .nonceReplay: .nonce
        case .badSignature: .transactionSignature
        case .wrongProposer: .proposer
        }
    }

    /// How the members of a lax council validate this block, and this block only.
    public var conduct: Conduct {
        switch self {
        case .wrongStateRoot: Conduct(waiving: [.stateRoot])
        case .hiddenMint(let mint): Conduct(mint: mint)
        case .wrongStorageWrite(let mask): Conduct(wrongWriteMask: mask)
        case .wrongReward(let payee): Conduct(payee: payee)
        case .overspend: Conduct(waiving: [.balance])
        case .nonceReplay: Conduct(waiving: [.nonce])
        // The account that it is drawn from has no money, so the council looks away from that too.
        case .badSignature: Conduct(waiving: [.transactionSignature, .balance])
        case .wrongTransactionsRoot: Conduct(waiving: [.transactionsRoot])
        case .wrongProposer: Conduct(waiving: [.proposer])
        case .wrongFeePayer: Conduct(shiftsFee: true)
        case .forgedFeePayer: Conduct(waiving: [.feePayerKey])
        case .replacedKey: Conduct(waiving: [.senderKey])
        }
    }

    /// Builds the block of `request` with this fault in it.
    ///
    /// - Throws: `.invalid` where the chosen transaction cannot run at all, such as one with blobs.
    public func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        var request = request
        if case .wrongProposer(let beneficiary) = self { request.beneficiary = beneficiary }
        let forced = try forcedTransactions(reading: ledger)
        if !forced.isEmpty { request.candidates = forced + (try honest(request, reading: ledger, on: chain)) }
        let good = try conduct.build(request, forcing: Set(forced.indices), reading: ledger, on: chain)
        var header = good.block.header
        switch self {
        case .wrongStateRoot: header.stateRoot = keccak256(header.stateRoot)
        case .wrongTransactionsRoot: header.transactionsRoot = keccak256(header.transactionsRoot)
        case .hiddenMint, .wrongStorageWrite, .wrongReward, .overspend, .nonceReplay, .badSignature, .wrongProposer,
            .wrongFeePayer, .forgedFeePayer, .replacedKey:
            return good
        }
        let block = Block(header: header, transactions: good.block.transactions, extension: good.block.extension)
        return ValidatedBlock(block: block, outcome: good.outcome)
    }

    /// The candidates that fit and apply; what is forced may be in the way of one or the other.
    private func honest<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> [SentTransaction] {
        do throws(Ledger.Failure) {
            let block = try Validation.build(request, reading: ledger, on: chain)
            return zip(block.block.transactions, block.senders).map { SentTransaction($0, from: $1) }
        } catch {
            throw .unreadable(error)
        }
    }

    private func forcedTransactions<Ledger: LedgerReader>(
        reading ledger: Ledger
    ) throws(ValidationFailure<Ledger.Failure>) -> [SentTransaction] {
        switch self {
        case .wrongStateRoot, .wrongTransactionsRoot, .hiddenMint, .wrongStorageWrite, .wrongReward, .wrongProposer:
            return []
        case .overspend(let candidate), .wrongFeePayer(let candidate), .forgedFeePayer(let candidate):
            return [candidate]
        case .replacedKey(let update, let stale): return [update, stale]
        case .badSignature(let candidate): return [candidate.withOtherSignature]
        case .nonceReplay(let candidate):
            do throws(Ledger.Failure) {
                let nonce = try ledger.account(candidate.sender)?.nonce ?? 0
                return candidate.transaction.nonce < nonce ? [candidate] : [candidate, candidate]
            } catch {
                throw .unreadable(error)
            }
        }
    }
}

extension Conduct {
    public struct Mint: Hashable, Sendable {
        public var address: Address
        public var amount: UInt256

        public init(address: Address, amount: UInt256) { (self.address, self.amount) = (address, amount) }
    }

    public init(mint: Mint) { self.init(state: [StateEdit(mint.address, balance: .add(mint.amount), as: .hidden)]) }
}
