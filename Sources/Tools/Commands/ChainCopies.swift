import Chain
package import Configuration
import FaultProofs
import Lab
package import Launcher
import Primitives
import Storage
import Waiting

/// Finds out whether other nodes have the blocks of a stopped node, before its data is deleted.
package enum ChainCopies {
    /// The node's last block may still be on its way to the others.
    private static let timeout: Duration = .seconds(3)

    /// - Returns: The node's last valid block, or that of the others if its database cannot be read.
    /// - Throws: Unless another node has that block.
    @Sendable
    package static func requireCopy(in network: LocalNetwork, of node: NodeRecord) async throws(TestnetError)
        -> ResyncTarget
    {
        // Block 0 needs no copy, even if it is that of another genesis.
        guard let own = await StoredChainCopy(of: node, in: network), try own.head != network.genesis().height else {
            return await others(in: network, than: node)
        }
        // Other processes write these databases, which sends no event.
        let poll: Poll = .init(every: .milliseconds(100), atMost: timeout)
        repeat {
            for other in network.record.nodes where other != node {
                if let copy = await StoredChainCopy(of: other, in: network),
                    let height = copy.lastValidBlock(sharedWith: own)
                {
                    return ResyncTarget(era: copy.era, height: height)
                }
            }
        } while await poll.next()
        throw .operation(
            "the data of \(node.name) was not deleted, because no other node has its block \(own.head)",
            reason: "let another node sync first. To discard the blocks that only \(node.name) has: "
                + network.command("resync \(node.name) --force"))
    }

    /// The last valid block of the other nodes.
    @Sendable
    static func others(in network: LocalNetwork, than node: NodeRecord) async -> ResyncTarget {
        var copies: [StoredChainCopy] = []
        for other in network.record.nodes where other != node {
            if let copy = await StoredChainCopy(of: other, in: network) { copies.append(copy) }
        }
        let era: UInt64 = copies.map(\.era).max() ?? 0
        let heads: [(height: Height, isHalted: Bool)] = copies.filter { $0.era == era }
            .map { ($0.head, !$0.refutedBlocks.isEmpty) }
        return ResyncTarget(era: era, height: RestorePoint.node(among: heads).map { heads[$0].height } ?? 0)
    }
}

/// The chain in one node's database.
private struct StoredChainCopy {
    private let reader: StoreReader
    private let eras: Eras
    let head: Height
    /// The blocks above its head that the node has proven invalid.
    let refutedBlocks: [Hash32]

    var era: UInt64 { eras.latest?.era ?? 0 }

    /// Nil if the database is missing or cannot be read. It then neither is a copy nor needs one.
    init?(of node: NodeRecord, in network: LocalNetwork) async {
        do {
            let identity: ChainIdentity = try network.genesis().identity
            reader = try await network.currentDatabase(of: node)
            (eras, head, refutedBlocks) = try reader.read { view throws(StorageError) in
                let next: [StoredFault] = try view.newestFaults(countMax: .max).filter {
                    $0.height == view.headHeight + 1 && FaultProof.Kind(rawValue: $0.kind)?.refutesBlock == true
                }
                return (try view.eras(of: identity), view.headHeight, next.map(\.block))
            }
        } catch { return nil }
    }

    private func hash(at height: Height) throws(StorageError) -> Hash32? {
        try reader.read { view throws(StorageError) in height <= view.headHeight ? try view.hash(at: height) : nil }
    }

    /// The last block of `other` that is neither discarded nor proven invalid. Nil unless this chain has it too.
    func lastValidBlock(sharedWith other: StoredChainCopy) -> Height? {
        guard era >= other.era else { return nil }
        do throws(StorageError) {
            var last: Height = try other.eras.lastShared(with: eras, head: other.head, hash: other.hash)
            if last > head, let next = try other.hash(at: head + 1), refutedBlocks.contains(next) { last = head }
            let (own, wanted): (Hash32?, Hash32?) = try (hash(at: last), other.hash(at: last))
            return last <= head && own == wanted ? last : nil
        } catch { return nil }
    }
}
