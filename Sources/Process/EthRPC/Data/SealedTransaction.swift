import Calls
package import Chain
package import EthereumChain
import Primitives
package import RPCServer

/// A transaction in its block. The rest of the block may not have been decoded.
package struct SealedTransaction: Sendable {
    private enum Source {
        case block(LoadedBlock)
        case entry(BlockEntry, BlockCache)
    }

    package let transaction: Transaction
    package let index: Int
    let inclusion: Inclusion
    private let source: Source

    package init(block: LoadedBlock, index: Int) {
        (transaction, self.index) = (block.block.transactions[index], index)
        (inclusion, source) = (block.inclusion, .block(block))
    }

    init(
        _ transaction: Transaction, at index: Int, _ entry: BlockEntry, under profile: ChainProfile, blocks: BlockCache
    ) {
        (self.transaction, self.index) = (transaction, index)
        (inclusion, source) = (Inclusion(entry.header, hash: entry.blockHash, under: profile), .entry(entry, blocks))
    }

    /// The header of its block.
    package var header: EthereumHeader {
        switch source {
        case .block(let block): block.header
        case .entry(let entry, _): entry.header
        }
    }

    func sender() throws(RPCError) -> Address {
        switch source {
        case .block(let block): try block.senders()[index]
        case .entry(let entry, _): entry.sender
        }
    }

    package func receipt() throws(RPCError) -> PlacedReceipt {
        switch source {
        case .block(let block): PlacedReceipt(at: index, of: try block.receipts())
        case .entry(let entry, _): entry.receipt
        }
    }

    /// The whole block, which may have to be decoded first.
    package func block() throws(RPCError) -> LoadedBlock {
        switch source {
        case .block(let block): return block
        case .entry(let entry, let blocks):
            guard let block = try blocks.block(at: entry.header.number), block.hash == entry.blockHash else {
                throw .server("a rollback has discarded block \(entry.blockHash)")
            }
            return block
        }
    }
}
