public import Chain
public import EVM
public import EthereumChain
public import Primitives
import Validation

extension TracedMessage {
    /// A signed transaction that is in no block, to be run as if in the block with this header.
    ///
    /// - Parameter account: The sender's.
    /// - Throws: `.obstacle` if its nonce, fees or gas are not valid there.
    public init(
        signed transaction: Transaction, from sender: Address, _ account: Account?, in header: EthereumHeader,
        under profile: ChainProfile
    ) throws(CallError) {
        let block: BlockEnvironment = profile.environment(of: header)
        // With a fee payer, the sender's balance need not cover the fee. The execution checks both parties.
        if transaction.feePayer == nil,
            let obstacle = transaction.content.obstacle(
                from: sender, account, in: block, under: profile.policy(of: header), isValidated: true)
        {
            throw .obstacle(obstacle, gas: transaction.gasLimit)
        }
        let context: TransactionContext = .init(
            in: block, policy: profile.policy(of: header), natives: profile.natives, gasLeft: .max, blobGasLeft: .max)
        self.init(transaction: transaction, sender: sender, context: context)
    }
}
