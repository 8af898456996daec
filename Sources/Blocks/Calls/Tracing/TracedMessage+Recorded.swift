import Chain
package import EthereumChain
package import Primitives
import Validation

extension TracedMessage {
    /// A transaction of a block whose trace was recorded, so that it needs no `BlockReplay`.
    package init(recordedAt index: Int, of block: EthereumBlock, from sender: Address, under profile: ChainProfile) {
        let context: TransactionContext = .init(
            in: profile.environment(of: block.header), policy: profile.policy(of: block.header),
            natives: profile.natives,
            gasLeft: .max, blobGasLeft: .max, index: index)
        self.init(transaction: block.transactions[index], sender: sender, context: context, blockHash: block.hash)
    }
}
