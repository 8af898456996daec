import Chain
package import ChainAccess
package import ChildChainContracts
package import Primitives

/// Chooses how many of a lane's next messages go into one transaction, for child chains and shards alike.
package struct BatchLimits {
    package let blockGasLimit: Gas
    private let isIsolated: Bool

    /// With the headers and the witness, a batch stays below the size limit of a child chain's transaction.
    private static let bytesMax: Int = 64 << 10
    /// For the headers, their seals and the witness.
    package static let proofGas: Gas = 1_500_000
    /// The price of CREATE2 and SELFDESTRUCT.
    private static let destructionGasMin: Gas = 37_000

    /// - Parameter isIsolated: Whether the target has the `isolatedMessages` amendment.
    package init(of target: some ChainView, isIsolated: Bool) async throws(ChainError) {
        (blockGasLimit, self.isIsolated) = (try await target.head().gasLimit, isIsolated)
    }

    /// At least the first of `messages`, and the most gas that they need besides `proofGas`.
    ///
    /// - Parameter frameGas: What the delivery of a message costs besides its call and its bytes.
    package func batch(of messages: [Letter], frameGas: Gas, on target: some ChainView) async throws(ChainError) -> (
        messages: [Letter], gas: Gas
    ) {
        let gasMax: Gas = min(blockGasLimit, TransactionSender.gasMax)
        var (count, bytes, gas, mayHaveDestroyed): (Int, Int, Gas, Bool) = (0, 0, 0, false)
        for message in messages {
            // The ABI adds an offset, a length and padding. A byte costs at most 40 gas (EIP-7623).
            let size: Int = message.rlp.count + 96
            let cost: Gas = message.gas(inBlocksOf: blockGasLimit) + frameGas + 40 * Gas(size)
            guard count == 0 || bytes + size <= Self.bytesMax && Self.proofGas + gas + cost <= gasMax else { break }
            // Without the amendment, KLAY that reaches a destroyed account in the same transaction is burned.
            if mayHaveDestroyed, !message.value.isZero { break }
            (count, bytes, gas) = (count + 1, bytes + size, gas + cost)
            if !isIsolated, !mayHaveDestroyed, message.gas >= Self.destructionGasMin {
                mayHaveDestroyed = try await !target.code(of: message.to, at: .latest).isEmpty
            }
        }
        return (Array(messages.prefix(count)), gas)
    }
}
