import Chain
public import Primitives

extension FaultProof {
    /// What checking this proof takes at most, at prices at which it is no slower than ordinary transactions.
    ///
    /// Whoever has a proof checked in a transaction pays this first. A transaction that is run again for it counts with
    /// all the gas that it may use. So the proof of a transaction that had a proof checked costs more than that one did,
    /// and how deep they can stand in each other is bounded by the gas of the outermost.
    ///
    /// - Parameter byteCount: The length of its encoding.
    public func verificationGas(ofBytes byteCount: Int) -> Gas {
        verificationGas(ofBytes: byteCount, executionGasMax: .max)
    }

    /// The same, but a block's transactions count for no more than the block can hold. Refunds let them do a quarter
    /// more work than its gas limit (EIP-3529).
    public var cappedVerificationGas: Gas {
        guard case .execution(let evidence) = evidence else { return verificationGas(ofBytes: rlp.count) }
        let limit = min(evidence.block.header.gasLimit, ExecutionEvidence.blockGasMax)
        return verificationGas(ofBytes: rlp.count, executionGasMax: limit.addingSaturating(limit / 4))
    }

    private func verificationGas(ofBytes byteCount: Int, executionGasMax: Gas) -> Gas {
        var gas = Gas((byteCount + 31) / 32) * WorkPrice.word
        switch evidence {
        case .pair: gas += 2 * WorkPrice.signature
        case .blob: gas += WorkPrice.signature + WorkPrice.blob
        case .header(let evidence): gas += evidence.accusation.gas
        case .body(let evidence): gas += evidence.accusation.gas
        case .justification(let evidence):
            let votes = evidence.justification.roundChanges.count + evidence.justification.prepares.count
            gas += Gas(1 + votes) * WorkPrice.signature
        case .fork(let evidence):
            let seals = evidence.first.certificate.seals.count + evidence.second.certificate.seals.count
            gas += Gas(seals + evidence.votes.count) * WorkPrice.signature
        case .transaction(let evidence): gas = (gas + evidence.accusation.gas).addingSaturating(evidence.replayGas)
        case .execution(let evidence):
            let transactions = evidence.block.transactions
            gas += evidence.accusation.gas + WorkPrice.blockFrame + Gas(transactions.count) * WorkPrice.sender
            let limits = transactions.reduce(Gas(0)) { $0.addingSaturating($1.gasLimit) }
            gas = gas.addingSaturating(min(limits, executionGasMax))
        }
        return gas
    }
}

extension TransactionEvidence {
    /// What finding the transaction's signers and running it takes at most.
    public var replayGas: Gas {
        let transaction = try? transaction()
        let signers = Gas(transaction?.signatureCount ?? 1) * WorkPrice.sender
        return signers.addingSaturating(execution == nil ? 0 : transaction?.gasLimit ?? 0)
    }
}

private enum WorkPrice {
    /// 32 bytes that are decoded, hashed and looked up: Keccak's word (Yellow Paper, G_keccak256word) four times.
    static let word: Gas = 24
    /// A signature of a node. EIP-7951 sells one for 6,900, and so much more slowly than other work: with that the
    /// shortest claims would take as long as ordinary transactions of the same gas (`scripts/bench proofs`).
    static let signature: Gas = 20_000
    /// The sender of a transaction: the precompiled ECRECOVER.
    static let sender: Gas = 3_000
    /// What a block does by itself: two calls that write a slot each, and the reward with three new accounts.
    static let blockFrame: Gas = 200_000
    /// The KZG verification of a blob with cell proofs, at the price of 60 point evaluations (EIP-4844).
    static let blob: Gas = 3_000_000
}

extension Accusation {
    fileprivate var gas: Gas { Gas(accused.count) * WorkPrice.signature }
}

extension Gas {
    func addingSaturating(_ other: Gas) -> Gas {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}
