public import Chain
import EVM
public import Primitives

// The chain goes on from a block of its past.
extension ChainStore {
    /// What a chain has left behind.
    public struct DiscardedBlocks: Sendable {
        public var blocks: [Block] = []
        /// If transactions are kept: the sealed blocks from an invalid one on, which this node has not executed.
        public var followed: [Block] = []
        static let followedMax: Int = 1 << 16
        /// If transactions are kept: the accounts that those blocks had changed and that had code.
        public var contracts: Set<Address> = []
        static let changedAccountsMax = 65_536
    }

    /// Goes back to the last block that the chain shares with `eras`, and keeps those decisions.
    ///
    /// Blocks above are kept aside, the latest `EraTable.leftBlocksMax` of them. Proven faults stay. It takes time and room
    /// by what those blocks have changed; a crash leaves the chain as it was or as it shall be.
    public func rollBack(by eras: Eras) throws(StorageError) -> DiscardedBlocks {
        // The rewind folds the write-ahead log into the file.
        try writeHeld()
        try flushState(isMoreComing: true)
        let own = try self.eras(of: eras.genesis)
        let shared = try own.lastShared(with: eras, head: head.height) { (height) throws(StorageError) in
            try view.hash(at: height)
        }
        let target: Height = max(shared, try view.pin()?.number ?? 0)
        let left = try readBlocks(above: target)
        guard let newHead = try view.head(endingAt: target) else { throw view.missing("block \(target)") }
        var (contracts, followed): (Set<Address>, [Block]) = ([], [])
        if eras.latest?.keepsTransactions == true {
            while followed.count < DiscardedBlocks.followedMax,
                let next = try view.followed(at: (followed.last?.lastHeight ?? head.height) + 1).first
            {
                followed.append(next.block)
            }
            let changed: [Address] = try tables.history.accountsChanged(
                above: target, through: head.height, countMax: DiscardedBlocks.changedAccountsMax)
            for address in changed where try tables.state.account(address)?.hasCode == true {
                contracts.insert(address)
            }
        }
        try rollBackState(to: target) { () throws(StorageError) in
            for block in left {
                if let encoded = block.encoded {
                    try tables.eras.keep(encoded, hash: block.block.hash, at: block.block.number)
                }
                for (prefix, position) in block.block.transactions.indexEntries {
                    try tables.state.forgetTransaction(prefix: prefix, height: block.block.number, position: position)
                }
            }
            try tables.eras.trim()
            try tables.eras.replace(own.decisions, by: eras.decisions)
            try tables.blocks.forget(above: target)
            try tables.councils.forget(above: target)
            try tables.reports.forgetFollowed(through: .max >> 1)
            try tables.votes.forget(above: target)
        }
        knownEras = eras
        went(backTo: newHead)
        return DiscardedBlocks(blocks: left.map(\.block), followed: followed, contracts: contracts)
    }

    /// The decisions that the chain has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        if let knownEras { return knownEras }
        let eras = try view.eras(of: genesis)
        knownEras = eras
        return eras
    }

    /// As `StoreView.councils`.
    public func councils(since genesis: Genesis) throws(StorageError) -> ProvenCouncils {
        try view.councils(since: genesis, eras(of: genesis.identity))
    }

    /// A block that the chain has left behind, as peers are sent it.
    public func leftBlock(_ hash: Hash32) throws(StorageError) -> Bytes? { try tables.eras.leftBlock(hash) }

    private struct LeftBlock {
        let block: Block
        let encoded: Bytes?
    }

    private func readBlocks(above kept: Height) throws(StorageError) -> [LeftBlock] {
        var found: [LeftBlock] = []
        while case let height = (found.last?.block.lastHeight ?? kept) + 1, height <= head.height {
            guard let block = try view.block(at: height) else { throw view.missing("block \(height)") }
            found.append(LeftBlock(block: block, encoded: try view.encodedCertifiedBlock(at: height)))
        }
        return found
    }
}

extension StoreView {
    /// The decisions that the chain of `genesis` has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        var eras = Eras(genesis)
        for decision in try tables.eras.decisions() { eras.begin(decision) }
        return eras
    }
}
