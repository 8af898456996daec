import ABI
import Chain
package import ChainAccess
import ChildChainContracts
import Primitives

// A shard depends on its siblings too. So after a rollback of the root, every shard returns to its last checkpoint that
// the root has kept as endorsed. Those checkpoints fit together, because each has received only what was final before.
extension ChainLineage {
    /// The latest era of the root with which the shard has rolled back.
    package func followedRootEra() async throws(ChainError) -> UInt64 {
        let recorded: UInt64 = try await child.latestRecovery()?.rootEra ?? 0
        return max(recorded, try await followedRootEra(at: .latest))
    }

    private func followedRootEra(at block: BlockID) async throws(ChainError) -> UInt64 {
        let words: [UInt256] = try await child.storage(
            of: SystemAddress.mailbox, [RootRecoverySlots.era, RootRecoverySlots.identity], at: block)
        return words[0].truncatedToUInt64 + (words[1] == RootRecoverySlots.noIdentity ? 1 : 0)
    }

    /// Nil if the shard has rolled back with `recovery` already.
    func shardRollback(
        with recovery: RecoveryRecord, after own: RecoveryRecord?, _ genesis: LineageGenesis
    ) async throws(ChainError) -> RecoveryRecord? {
        guard own?.rootEra ?? 0 < recovery.era, try await followedRootEra(at: .latest) < recovery.era else {
            return nil
        }
        // The registry accepts no endorsement until the shard has followed, so this height does not change before.
        var height: Height = 0
        if try await parent.registration(of: child.chainID) != nil {
            height = try await parent.read(ShardRegistryABI.shard, child.chainID, of: SystemAddress.chainRegistry).0
        }
        // A node that is syncing has not reached the blocks that show it.
        guard try await child.height() >= height, try await followedRootEra(at: .height(height)) < recovery.era else {
            return nil
        }
        return try await recoveryRecord(
            after: own, era: (own?.era ?? 0) + 1, keeping: height, council: child.council(sealing: .pending),
            decidedAt: recovery.decidedAt, rootEra: recovery.era, genesis)
    }
}
