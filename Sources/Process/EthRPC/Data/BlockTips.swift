import Calls
import Chain
package import EthereumChain
package import Primitives
package import RPCServer

/// What the transactions of recently requested blocks have paid above the base fee.
struct BlockTipCache: Sendable {
    /// All that an entry depends on, so a rollback has nothing to invalidate.
    fileprivate struct Key: Hashable {
        private let roots: [Hash32]
        private let baseFee: UInt256

        init(_ header: EthereumHeader) {
            roots = [header.parentHash, header.transactionsRoot, header.receiptsRoot, header.stateRoot]
            baseFee = header.baseFee
        }
    }

    /// The limit of each of the two generations, about 8 MiB.
    private static let generationBlocksMax: Int = 25_000

    fileprivate let known: Memo<Key, UInt256> = Memo(generationMax: generationBlocksMax)
}

extension RPCContext {
    /// What the transactions of that block paid for gas: base fees, which are burnt, and tips.
    package func fees(paidIn header: EthereumHeader) throws(RPCError) -> (burnt: UInt256, tips: UInt256) {
        (header.baseFee &* UInt256(header.gasUsed), try tips(paidIn: header))
    }

    /// Only the first call decodes the block.
    private func tips(paidIn header: EthereumHeader) throws(RPCError) -> UInt256 {
        guard header.transactionsRoot != Header.emptyTrieRoot else { return 0 }
        if let known = blockTips.known[BlockTipCache.Key(header)] { return known }
        guard let block = try blocks.block(at: header.number) else {
            throw .internalError("block \(header.number) is missing")
        }
        var tips: UInt256 = 0
        var gasBefore: Gas = 0
        for (transaction, receipt) in zip(block.block.transactions, try block.receipts()) {
            let gas: Gas = receipt.cumulativeGasUsed - gasBefore
            tips = tips &+ transaction.tip(baseFee: block.header.baseFee) &* UInt256(gas)
            gasBefore += gas
        }
        // After a rollback this is another block than the caller's, and the dispatcher repeats the call.
        blockTips.known.keep(tips, for: BlockTipCache.Key(block.header))
        return tips
    }
}
