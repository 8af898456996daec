import Chain
import Crypto
import Node
import Primitives
import Synchronization
import Testing

@testable import ChainAccess

struct InclusionObstacleTests {
    let chain = ScriptedChain()
    let key: AccountKey

    init() throws { key = try AccountKey(keccak256(Bytes("sender".utf8))) }

    func cause(nonce: UInt64 = 0, gas: Gas = 21_000, cap: UInt256 = 200, value: UInt256 = 1) async
        -> InclusionObstacle.Cause?
    {
        let content = Transaction.Content(
            ContractCall(to: .zero, value: value), chainID: 1, nonce: nonce, gasLimit: gas,
            fees: FeeOffer(tip: 1, cap: cap))
        return await chain.obstacle(for: [key.address], sending: .signed(content, by: key))?.cause
    }

    @Test func `each defect of a pending transaction has its cause, and a sound one has none`() async {
        #expect(await cause() == nil)
        #expect(await cause(nonce: 2) == .nonce)
        #expect(await cause(gas: 60_000_001) == .gasLimit)
        #expect(await cause(cap: 99) == .fee)
        #expect(await cause(value: UInt64(2).klay) == .funds)
    }

    @Test func `only a lack of funds is taken for one`() {
        let revert = NodeRejection(node: "cn1", method: "", code: 3, message: "execution reverted: insufficient funds")
        let failures: [ChainError] = [
            .rejected(revert), ScriptedChain.rejection(.insufficientFunds(balance: 0, need: 1)),
            .unaffordable("", reason: ""), ScriptedChain.rejection(.exceedsBlockGasLimit(limit: 1)),
            ScriptedChain.rejection(.stopped("")), ScriptedChain.rejection(.underpriced),
        ]
        #expect(
            failures.map { InclusionObstacle($0, of: key.address).cause } == [
                .reverts, .funds, .funds, .gasLimit, .halted, .other,
            ])
    }
}
