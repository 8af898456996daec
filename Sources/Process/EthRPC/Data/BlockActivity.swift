import Calls
import Chain
import EVM
package import EthereumChain
package import Primitives
package import RPCServer

/// What a query over many blocks needs of each, in a few bytes for each transaction.
package struct BlockActivity: Sendable {
    /// What the transactions have paid above the base fee.
    package private(set) var tips: UInt256 = 0
    /// Whether a transaction has used more gas than a plain transfer, and so may have called other accounts.
    package private(set) var runsCode: Bool = false
    /// The fingerprints of all senders, recipients, fee payers and created contracts, ascending.
    private var parties: [UInt32] = []

    fileprivate init() {}

    fileprivate init(_ block: LoadedBlock) throws(RPCError) {
        let (senders, receipts): ([Address], [Receipt]) = (try block.senders(), try block.receipts())
        var (gasBefore, found): (Gas, Set<UInt32>) = (0, [])
        for (index, transaction) in block.block.transactions.enumerated() {
            let gas: Gas = receipts[index].cumulativeGasUsed - gasBefore
            gasBefore += gas
            tips = tips &+ transaction.tip(baseFee: block.header.baseFee) &* UInt256(gas)
            runsCode = runsCode || gas > GasSchedule.transaction
            transaction.forEachParty(sender: senders[index]) { found.insert(Self.fingerprint($0)) }
        }
        parties = found.sorted()
    }

    /// False if the address is certainly no party of any transaction.
    package func mayHaveParty(_ address: Address) -> Bool {
        let wanted: UInt32 = Self.fingerprint(address)
        return parties[parties.partitionIndex(notBelow: { $0 < wanted })...].first == wanted
    }

    private static func fingerprint(_ address: Address) -> UInt32 { UInt32(truncatingIfNeeded: address.word2) }

    fileprivate var byteCount: Int {
        MemoryLayout<(BlockActivityCache.Key, Self)>.stride * 2 + MemoryLayout<UInt32>.stride * parties.count
    }
}

extension Transaction {
    /// Visits the sender, the recipient or the address of the created contract, and any fee payer.
    package func forEachParty(sender: Address, _ visit: (Address) -> Void) {
        visit(sender)
        visit(to ?? createAddress(sender: sender, nonce: nonce))
        if let feePayer { visit(feePayer) }
    }
}

/// The activity of the blocks that were asked for lately.
struct BlockActivityCache: Sendable {
    /// All that an entry depends on, so a rollback has nothing to invalidate.
    fileprivate struct Key: Hashable {
        private let roots: [Hash32]
        private let baseFee: UInt256

        init(_ header: EthereumHeader) {
            roots = [header.parentHash, header.transactionsRoot, header.receiptsRoot, header.stateRoot]
            baseFee = header.baseFee
        }
    }

    /// The limit of each of the two generations: about 25,000 small blocks, or two million addresses.
    private static let generationBytesMax: Int = 8 << 20
    private static let keyHeapBytes: Int = 160

    fileprivate let known: Memo<Key, BlockActivity> = Memo(generationMax: generationBytesMax) {
        $0.byteCount + keyHeapBytes
    }
}

extension RPCContext {
    /// The activity of the chain's block with this header. Only the first call decodes the block.
    package func activity(of header: EthereumHeader) throws(RPCError) -> BlockActivity {
        guard header.transactionsRoot != Header.emptyTrieRoot else { return BlockActivity() }
        if let known = activities.known[BlockActivityCache.Key(header)] { return known }
        guard let block = try blocks.block(at: header.number) else {
            throw .internalError("block \(header.number) is missing")
        }
        let activity: BlockActivity = try BlockActivity(block)
        // After a rollback this is another block than the caller's, and the dispatcher repeats the call.
        activities.known.keep(activity, for: BlockActivityCache.Key(block.header))
        return activity
    }

    /// What the transactions of that block paid for gas: base fees, which are burnt, and tips.
    package func fees(paidIn header: EthereumHeader) throws(RPCError) -> (burnt: UInt256, tips: UInt256) {
        (header.baseFee &* UInt256(header.gasUsed), try activity(of: header).tips)
    }
}
