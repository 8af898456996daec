import Chain
import Crypto
import Primitives
import Validation

// How an injection becomes a faulty block, and how the lax council that seals it looks away.

extension Injection {
    /// What the members of a lax council do alike, so that all of them reach one state.
    var conduct: Conduct {
        switch fault {
        case .wrongStateRoot: Conduct(waiving: [.stateRoot])
        case .hiddenMint: Conduct(mint: mint)
        case .wrongStorageWrite: Conduct(wrongWriteMask: wrongWriteMask)
        case .wrongReward: Conduct(payee: drawnAddress("payee"))
        case .overspend: Conduct(waiving: [.balance])
        case .nonceReplay: Conduct(waiving: [.nonce])
        // The transaction comes from an account without money, so the council looks away from that too.
        case .badTransactionSignature: Conduct(waiving: [.transactionSignature, .balance])
        case .wrongFeePayer: Conduct(shiftsFee: true)
        case .forgedFeePayer: Conduct(waiving: [.feePayerKey])
        case .replacedKey: Conduct(waiving: [.senderKey])
        default: Conduct()
        }
    }

    /// A thousand KLAY for an account that nobody has heard of.
    var mint: Conduct.Mint {
        Conduct.Mint(address: drawnAddress("mint"), amount: 1_000 * 1_000_000_000_000_000_000)
    }

    /// Turns over at least one bit.
    var wrongWriteMask: UInt256 {
        max(UInt256(drawn("write")), 1)
    }

    func drawnAddress(_ purpose: String) -> Address {
        Address(lastBytesOf: drawn(purpose))
    }

    private func drawn(_ purpose: String) -> Hash32 {
        keccak256(Bytes("firetower/injection/\(purpose)/\(seed)".utf8))
    }

    /// A transfer by an account that has nothing; nil in the one case of 2^128 in which the draw is no key.
    func transferByPauper(rules: ChainRules, baseFee: UInt256) -> SentTransaction? {
        guard let key = try? AccountKey(drawn("pauper")) else { return nil }
        let transaction = Transaction.signed(
            Transaction.Content(
                chainID: rules.chainID, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: baseFee * 4 + 1,
                to: drawnAddress("friend"), value: 1_000_000_000_000_000_000),
            by: key)
        return SentTransaction(transaction, from: key.address)
    }

    /// One of the faults that take a fee payer, by an account that has nothing and has never sent anything.
    func sabotage(paidBy sponsor: AccountKey, rules: ChainRules, baseFee: UInt256) -> Sabotage? {
        guard let player = try? AccountKey(drawn("player/\(height)")), let other = try? AccountKey(drawn("other key"))
        else {
            return nil
        }
        func sent(_ purpose: KlaytnType.Purpose, nonce: UInt64, paidBy payer: AccountKey) -> SentTransaction? {
            let fields = KlaytnTransaction(
                KlaytnType(purpose, .byFeePayer), chainID: rules.chainID, nonce: nonce, gasPrice: baseFee * 4 + 1,
                gasLimit: 60_000, from: player.address, to: drawnAddress("friend"), key: .publicKey(other.signer.key),
                feePayer: sponsor.address)
            return try? SentTransaction(Transaction(fields.signed(by: [player], paidBy: [payer])), from: player.address)
        }
        switch fault {
        case .wrongFeePayer: return sent(.valueTransfer, nonce: 0, paidBy: sponsor).map(Sabotage.wrongFeePayer)
        case .forgedFeePayer: return sent(.valueTransfer, nonce: 0, paidBy: other).map(Sabotage.forgedFeePayer)
        default:
            guard let update = sent(.accountUpdate, nonce: 0, paidBy: sponsor) else { return nil }
            return sent(.valueTransfer, nonce: 1, paidBy: sponsor).map { .replacedKey(update: update, stale: $0) }
        }
    }
}

extension Sabotage {
    /// nil where the fault is not in a block, or there is nothing to make it from.
    init?(
        _ injection: Injection, rules: ChainRules, baseFee: UInt256, lastIncluded: SentTransaction?,
        sponsor: AccountKey?
    ) {
        switch injection.fault {
        case .wrongStateRoot: self = .wrongStateRoot
        case .wrongTransactionsRoot: self = .wrongTransactionsRoot
        case .hiddenMint: self = .hiddenMint(injection.mint)
        case .wrongStorageWrite: self = .wrongStorageWrite(mask: injection.wrongWriteMask)
        case .wrongReward: self = .wrongReward(payee: injection.drawnAddress("payee"))
        case .overspend:
            guard let candidate = injection.transferByPauper(rules: rules, baseFee: baseFee) else { return nil }
            self = .overspend(candidate)
        case .badTransactionSignature:
            guard let candidate = injection.transferByPauper(rules: rules, baseFee: baseFee) else { return nil }
            self = .badSignature(candidate)
        case .nonceReplay:
            guard let included = lastIncluded else { return nil }
            self = .nonceReplay(included)
        case .wrongFeePayer, .forgedFeePayer, .replacedKey:
            guard let sponsor, let made = injection.sabotage(paidBy: sponsor, rules: rules, baseFee: baseFee) else {
                return nil
            }
            self = made
        default: return nil
        }
    }
}
