import Chain
import Primitives

/// The transactions and cheat codes that nodes have had in their chains. It is kept apart from all that nodes remember.
struct Confirmations {
    private struct Entry {
        let block: Block
        /// The machines that have had the block on their present disks.
        var holders: Set<Int> = []
    }

    /// In the order in which they were first seen.
    private var entries: [Entry] = []
    private var positions: [Hash32: Int] = [:]

    /// Adds the blocks that a machine has appended since the last call.
    mutating func read(_ machine: SimulatedMachine) {
        let chain: [CertifiedBlock] = machine.chain
        let known: Int? = chain.lastIndex { sealed in
            positions[sealed.block.hash].map { entries[$0].holders.contains(machine.index) } ?? false
        }
        for sealed in chain.dropFirst(known.map { $0 + 1 } ?? 0) {
            let position: Int = positions[sealed.block.hash] ?? entries.count
            if position == entries.count { entries.append(Entry(block: sealed.block)) }
            positions[sealed.block.hash] = position
            entries[position].holders.insert(machine.index)
        }
    }

    /// A disk was replaced. No network can bring back a block that only this disk had.
    mutating func forget(machine: Int) {
        for position in entries.indices { entries[position].holders.remove(machine) }
    }

    private var blocks: [Block] { entries.filter { !$0.holders.isEmpty }.map(\.block) }

    var transactions: [Transaction] {
        var seen: Set<Hash32> = []
        return blocks.flatMap(\.transactions).filter { seen.insert($0.hash).inserted }
    }

    /// Those that some block had which is not among `kept`.
    func transactions(outside kept: Set<Hash32>) -> Set<Hash32> {
        Set(blocks.filter { !kept.contains($0.hash) }.flatMap(\.transactions).map(\.hash))
    }

    var overrides: [Override] { blocks.flatMap(\.extension.cheats.overrides).distinct }
}
