import Chain
import Configuration
import Crypto
import FaultProofs
import Lab
import Launcher
import NativeCalls
import Node
import NodeHost
import Primitives
import Storage
import SystemContracts
import Validation

/// Lets the copy of a network go on by a decision of its own, while its nodes do not run: the network that it was copied
/// from has signed the next blocks already.
struct NewEra {
    private let configurations: [NodeConfiguration]

    init(of nodes: [NodeRecord], in folder: NetworkFolder) throws {
        configurations = try nodes.map { try NodeConfiguration(file: folder.configPath(of: $0.name)) }
    }

    private func openDisks() throws -> [(disk: NodeDisk, key: NodeKey)] {
        var disks: [(disk: NodeDisk, key: NodeKey)] = []
        for settings in configurations {
            let genesis = try GenesisSummary.genesis(in: settings.genesisPath)
            let key = try NodeKeyFile.read(settings.keyPath)
            disks.append((try NodeDisk.open(stopped: settings, of: genesis, key: key), key))
        }
        return disks
    }

    /// The disk whose head is the last block to keep.
    private func source(among disks: [NodeDisk]) -> NodeDisk? {
        // A node that has missed a rollback may have discarded blocks.
        let era = disks.map { $0.chain.eras.latest?.era ?? 0 }.max()
        let current = disks.filter { $0.chain.eras.latest?.era ?? 0 == era }
        let heads = current.map { (height: $0.store.head.height, isHalted: $0.memory.frozen != nil) }
        return RestorePoint.node(among: heads).map { current[$0] }
    }

    private func isForked(_ disks: [NodeDisk], beside source: NodeDisk) throws -> Bool {
        let eras: Eras = source.chain.eras
        return try disks.filter { $0.chain.eras == eras }.contains { disk in
            let height: Height = min(disk.store.head.height, source.store.head.height)
            return try disk.store.view.hash(at: height) != source.store.view.hash(at: height)
                || disk.memory.faults.contains { $0.fault.kind == .fork && eras.isOpen($0.fault) }
        }
    }

    /// What `begin` would return.
    func lastBlock() throws -> Height {
        let disks: [NodeDisk] = try openDisks().map(\.disk)
        let height: Height = source(among: disks)?.store.head.height ?? 0
        for disk in disks { try disk.store.close() }
        return height
    }

    /// - Returns: The last block that is kept.
    func begin() throws -> Height {
        let disks: [(disk: NodeDisk, key: NodeKey)] = try openDisks()
        guard let last = source(among: disks.map(\.disk)) else { return 0 }
        let (chain, head) = (last.chain, last.store.head)
        // A record would choose a branch. The nodes halt at the fork instead, and its recovery begins the new era.
        guard try !isForked(disks.map(\.disk), beside: last) else {
            for (disk, _) in disks { try disk.store.close() }
            return head.height
        }
        let council = last.memory.councils?.council(at: head.height + 1) ?? chain.genesis.council
        // Discarding an invalid block is a recovery, so its fault stays in force. A plain rollback would undo it.
        let invalid: Height? = last.memory.frozen?.height == head.height + 1 ? head.height + 1 : nil
        // A snapshot that was saved during a replay has confirmed transactions that are in no block yet.
        let isReplaying: Bool = try disks.contains {
            try $0.disk.chain.eras == chain.eras && $0.disk.store.view.replay.totals().undecided > 0
        }
        let recovery = chain.eras.next(
            from: head.height, head.hash, council, decidedAt: WallClock.milliseconds,
            keepsTransactions: invalid != nil || isReplaying,
            invalidHeight: invalid)
        let members = disks.map(\.key).filter { council.member($0.publicKey.address) != nil }
        // Whoever comes later knows the council of the genesis alone, but trusts the launcher.
        let launcher = configurations.compactMap(\.decider).first.map { [$0] } ?? []
        var eras = chain.eras
        eras.begin(Decision(recovery, of: chain.genesis.identity, by: launcher + members))
        for (disk, _) in disks {
            try disk.rollBack(by: eras)
            // The record is new, so nobody has signed anything in its era.
            try disk.trustVoteLog()
            try disk.store.close()
        }
        return head.height
    }
}
