import Chain
import Crypto
import Primitives
import SampleChain
import Testing

@Suite
struct `A memo of signers` {
    @Test func `tells of each copy of a transaction what its own signatures say`() throws {
        let (chain, memo) = (try SampleChain.withKlaytn(), SignerMemo())
        let content = Transaction.Content(chainID: 7, nonce: 0, maxFeePerGas: 1, to: .zero)
        let sponsored = try chain.klaytn(.valueTransfer, .byFeePayer)
        for signer in [0, 1, 0, 1] {
            let key = chain.accountKeys[signer]
            #expect(
                try memo.sender(of: Transaction(envelope: Transaction.signed(content, by: key).envelope)) == key.address
            )
            let copy = try Transaction(envelope: chain.candidate(sponsored, paidBy: [signer]).transaction.envelope)
            #expect(try memo.sender(of: copy) == sponsored.from)
            #expect(try copy.klaytn?.signers().feePayer == [key.signer])
            let forged = Transaction(content, signature: AccountSignature(r: 1, s: 0, yParity: false))
            #expect(throws: TransactionError.self) { try memo.sender(of: forged) }
        }
    }
}
