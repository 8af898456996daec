import Calls
import Crypto
import EthRPC
import EthereumChain
import Primitives
import RPCServer

/// Storage slots in ascending order of their hashes.
struct SlotOrder: Sendable {
    typealias Entry = (hash: Hash32, slot: UInt256)

    private let entries: [Entry]

    /// - Parameter slots: Each slot once.
    init(_ slots: [UInt256]) {
        entries = slots.map { (hash: keccak256($0.hash), slot: $0) }.sorted { $0.hash < $1.hash }
    }

    var count: Int { entries.count }

    /// The slots of both orders whose hashes are not below `start`, each once. It reads only as far as it is asked.
    func merged(with other: SlotOrder, from start: Hash32) -> some Sequence<Entry> {
        sequence(state: (suffix(from: start), other.suffix(from: start))) { rest -> Entry? in
            guard let left = rest.0.first, let right = rest.1.first else {
                return rest.0.popFirst() ?? rest.1.popFirst()
            }
            if left.hash <= right.hash { rest.0.removeFirst() }
            if right.hash <= left.hash { rest.1.removeFirst() }
            return left.hash < right.hash ? left : right
        }
    }

    private func suffix(from start: Hash32) -> ArraySlice<Entry> {
        entries[entries.partitionIndex(notBelow: { $0.hash < start })...]
    }
}

/// The sorted slots of the accounts that debug_storageRangeAt has listed lately. Their values are not cached.
struct SlotOrderCache: Sendable {
    private struct Key: Hashable {
        let address: Address
        /// Commits to the parent's state, and to the cheat codes that were used on top of it.
        let block: Hash32
        /// A list that was read during a rollback may be from another chain than `block`.
        let rollbackCount: Int
        /// Once the state is pruned, the chain is asked again and refuses.
        let isBeforeOldestState: Bool
    }

    /// The memory that an entry takes besides its slots, counted in slots.
    private static let entryOverhead: Int = 4

    private let context: RPCContext
    private let orders: Memo<Key, SlotOrder>

    init(_ context: RPCContext) {
        self.context = context
        orders = Memo(generationMax: context.limits.cachedSlotsMax) { Self.entryOverhead + $0.count }
    }

    /// Every slot of `address` that may hold a value before the transactions of `block`, which is not the genesis.
    ///
    /// - Parameter rollbackCount: The chain's count from before `block` was read.
    func slots(of address: Address, before block: LoadedBlock, rollbackCount: Int) throws(RPCError) -> SlotOrder {
        let (chain, parent): (any ChainReader, Height) = (context.chain, block.header.number - 1)
        let key: Key = Key(
            address: address, block: block.hash, rollbackCount: rollbackCount,
            isBeforeOldestState: parent < chain.oldestState)
        return try reading { () throws(ChainReadError) in
            try orders.value(for: key) { () throws(ChainReadError) in
                SlotOrder(try chain.slots(of: address, at: parent, countMax: context.limits.storageRangeSlotsMax))
            }
        }
    }
}
