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

    fileprivate struct Payment: Sendable {
        /// What the senders paid for. From Amsterdam on, the header's `gasUsed` is another figure (EIP-7778, EIP-8037).
        let gas: Gas
        let tips: UInt256
    }

    /// The limit of each of the two generations, about 8 MiB.
    private static let generationBlocksMax: Int = 25_000

    fileprivate let known: Memo<Key, Payment> = Memo(generationMax: generationBlocksMax)
}

extension RPCContext {
    /// What the transactions of that block paid for gas: base fees, which are burnt, and tips.
    package func fees(paidIn header: EthereumHeader) throws(RPCError) -> (burnt: UInt256, tips: UInt256) {
        let paid: BlockTipCache.Payment = try payment(in: header)
        return (header.baseFee &* UInt256(paid.gas), paid.tips)
    }

    /// Only the first call decodes the block.
    private func payment(in header: EthereumHeader) throws(RPCError) -> BlockTipCache.Payment {
        guard header.transactionsRoot != Header.emptyTrieRoot else { return BlockTipCache.Payment(gas: 0, tips: 0) }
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
        let paid: BlockTipCache.Payment = BlockTipCache.Payment(gas: gasBefore, tips: tips)
        blockTips.known.keep(paid, for: BlockTipCache.Key(block.header))
        return paid
    }
}
