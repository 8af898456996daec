import Chain
import Crypto
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

struct `A fault in a transaction of Klaytn` {
    /// The evidence against a quorum that has sealed `built`, once it has convicted for `rule`.
    private func evidence(of built: ValidatedBlock, on chain: SampleChain, _ rule: BlockRule) throws
        -> TransactionEvidence?
    {
        let accusation = try chain.accusation(.sealed, of: built.block)
        let proof = try #require(chain.prove(built.block, by: accusation, list: built.accessList))
        let fault = try chain.verdict(FaultProof(checking: proof.rlp))
        #expect(fault.rule == rule.rawValue && fault.guilty == accusation.accused)
        #expect(proof.rlp.count < 8_000)
        return if case .transaction(let evidence) = proof.evidence { evidence } else { nil }
    }

    @Test(arguments: 0..<3)
    func `is proven by that transaction and the state that it reads`(number: Int) throws {
        var chain = try SampleChain.withKlaytn()
        try chain.grow([chain.candidate(chain.klaytn(.accountUpdate, from: 9, key: .publicKey(chain.publicKey(2))))])
        let paid = try chain.klaytn(.valueTransfer, .byFeePayer)
        let sabotages: [Sabotage] = try [
            .wrongFeePayer(chain.candidate(paid, paidBy: [2])), .forgedFeePayer(chain.candidate(paid, paidBy: [9])),
            .replacedKey(
                update: chain.candidate(chain.klaytn(.accountUpdate, key: chain.multisig(1, of: [1, 2]))),
                stale: chain.transfer(from: 0, nonce: 1)),
        ]
        let built = try sabotages[number].build(
            chain.request([chain.transfer(from: 4)]), reading: chain.ledger, on: chain.spec)
        #expect(try evidence(of: built, on: chain, sabotages[number].brokenRule)?.position == number / 2)
    }

    @Test
    func `takes no state where no key has made a signature`() throws {
        let chain = try SampleChain.withKlaytn()
        var fields = try chain.klaytn(.valueTransfer, .byFeePayer)
        fields.feePayerSignatures = [AccountSignature(r: 5, s: 1, yParity: false)]
        let built = try chain.build(
            [chain.candidate(fields, paidBy: [])], conduct: Conduct(waiving: [.transactionSignature, .senderKey]))
        #expect(try #require(try evidence(of: built, on: chain, .transactionSignature)).execution == nil)
    }

    @Test
    func `is not found in one that an update of its own block allows`() throws {
        let chain = try SampleChain.withKlaytn()
        let built = try chain.build([
            chain.candidate(chain.klaytn(.accountUpdate, .shared, key: chain.multisig(3, of: [1, 2]))),
            chain.candidate(
                chain.klaytn(.accountUpdate, .byFeePayer, key: .publicKey(chain.publicKey(3)), nonce: 1), by: [1, 2]),
            chain.candidate(chain.klaytn(.smartContractExecution, .shared, nonce: 2), by: [3]),
        ])
        try #require(built.receipts.count == 3)
        for (position, transaction) in built.block.transactions.enumerated() {
            let subject = TransactionCase(
                header: built.block.header, transaction: transaction, sender: built.senders[position],
                position: position)
            let (_, witness) = try recordReplay(of: subject, after: chain.ledger, built.accessList, on: chain.spec)
            let again = try replay(
                subject, stateRoot: chain.ledger.stateRoot, accessListRoot: built.accessList.root, witness: witness,
                on: chain.spec)
            #expect(again.fault == nil)
        }
    }
}
