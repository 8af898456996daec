import ABI
public import Chain
import Crypto
public import Primitives
import Trie

// What people call the registry with where a child's blocks do not come to them.
extension RegistryCall {
    /// What it takes to ask for a block, in peb.
    public static let demandPrice = ChainRegistry.demandPrice
    /// Blocks of the parent in which a block has to be shown.
    public static let demandBlocks = ChainRegistry.demandBlocks

    public static func demand(_ height: Height, of child: UInt64) -> Bytes {
        RegistryABI.demand.data((child, height))
    }

    /// Freezes a child that has not shown a block in time.
    public static func freeze(_ child: UInt64) -> Bytes { RegistryABI.freeze.data(child) }

    public static func demanded(_ child: UInt64) -> Bytes { RegistryABI.demanded.data(child) }

    /// A block that somebody asks for, and how far it is shown.
    public struct Demanded: Hashable, Sendable {
        public let height: Height
        /// The block of the parent in which somebody has asked.
        public let since: Height
        /// The hash of the header that has to come next, until the block's own has come.
        public let awaited: Hash32
        public let isBlockShown: Bool
        /// Transactions that have come.
        public let transactions: UInt64
    }

    /// What `demanded` answers; nil where nobody asks for anything.
    public static func demanded(in answer: Bytes) -> Demanded? {
        guard let (height, since, awaited, isBlockShown, transactions) = try? RegistryABI.demanded.decode(answer),
            height > 0
        else { return nil }
        return Demanded(
            height: height, since: since, awaited: awaited, isBlockShown: isBlockShown, transactions: transactions)
    }

    // MARK: Showing a block

    /// Headers that one call shows.
    public static let shownHeadersMax = 100

    /// - Parameter headers: Newest first, the first of them the one that is awaited.
    public static func show(_ headers: [Header], of child: UInt64) -> Bytes {
        RegistryABI.showHeaders.data((child, headers.map(\.rlp)))
    }

    /// - Parameter council: The one that has sealed the block.
    public static func show(_ block: CertifiedBlock, of child: UInt64, sealedBy council: Council) -> Bytes {
        RegistryABI.showBlock.data(
            (
                child, CertifiedHeader(header: block.block.header, certificate: block.certificate).rlp,
                block.block.extension.rlp, council.rlp
            ))
    }

    /// Bytes of nodes that one call shows, if no single transaction has more: nodes take 128 KiB a transaction.
    private static let shownBytesMax = 112 << 10

    /// Shows transactions of a block, as many as one call has room for.
    ///
    /// - Parameter first: The position of the first of them.
    public static func showTransactions(of block: Block, from first: UInt64, child: UInt64) -> Bytes {
        let trie = ListTrie(block.transactions.map(\.envelope))
        let recording = RecordingSource(trie)
        var (count, bytes) = (0, 0)
        // The look behind the last one shows that nothing follows.
        for position in Int(clamping: first)...max(block.transactions.count, Int(clamping: first)) {
            // A trie has all nodes of itself.
            _ = try? MerkleTrie.item(at: position, root: trie.root, source: recording)
            bytes += recording.nodes[count...].reduce(0) { $0 + $1.count }
            if bytes > shownBytesMax, count > 0 { break }
            count = recording.nodes.count
        }
        return RegistryABI.showTransactions.data((child, Array(recording.nodes[..<count])))
    }

    // MARK: Reading what was shown

    /// By which logs the registry passes on what somebody has shown.
    public static let shownTopics = [
        ChainRegistry.shown.topic, ChainRegistry.transactionsShown.topic,
    ]

    /// The block that was shown; nil where something of it is missing.
    ///
    /// - Parameter logs: All about this block, oldest first: the first topic of each, and its data.
    public static func block(in logs: [(topic: Hash32, data: Bytes)]) -> CertifiedBlock? {
        var (sealed, blockExtension): (CertifiedHeader?, BlockExtension?)
        var transactions: [Transaction] = []
        for (topic, data) in logs {
            if topic == shownTopics[0] {
                guard let (_, _, header, other) = try? ChainRegistry.shown.decode(data: data)
                else { return nil }
                // Where the child has gone back in the meantime, the block was shown anew.
                (sealed, blockExtension) = (try? CertifiedHeader(rlp: header), try? BlockExtension(rlp: other))
                transactions = []
            } else {
                guard let (_, _, _, envelopes) = try? ChainRegistry.transactionsShown.decode(data: data)
                else { return nil }
                let new = envelopes.compactMap { try? Transaction(envelope: $0) }
                guard new.count == envelopes.count else { return nil }
                transactions += new
            }
        }
        guard let sealed, let blockExtension else { return nil }
        let block = Block(header: sealed.header, transactions: transactions, extension: blockExtension)
        guard block.transactionsRoot == block.header.transactionsRoot else { return nil }
        return CertifiedBlock(block: block, certificate: sealed.certificate)
    }
}
