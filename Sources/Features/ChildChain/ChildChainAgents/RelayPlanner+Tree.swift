import ABI
import Chain
import ChainAccess
import ChildChainContracts
import FaultProofs
import Primitives

// The duties that only chains with the `chainTree` amendment have.
extension RelayPlanner {
    /// Endorses the checkpoints whose blocks the child's node has. That node must be a ranger, which stores a block only
    /// after executing it.
    func endorsement(by ranger: Address) async throws(ChainError) -> RelayAction? {
        guard genesis.parentHasTreeRules else { return nil }
        let (heights, blocks) = try await parent.read(RegistryABI.unendorsed, id, of: SystemAddress.chainRegistry)
        guard !heights.isEmpty else { return nil }
        guard try await parent.rangers(of: id).contains(ranger) else {
            throw .failed(
                "this ranger cannot endorse checkpoints",
                reason: "\(ranger) is not among the registered rangers, as after a rollback to before it was added. "
                    + "`firetower up` registers and funds it")
        }
        let fault = try await child.haltProof()?.height ?? .max
        var count = 0
        for (height, block) in zip(heights, blocks) {
            guard height < fault, let own = try await child.summary(of: .height(height)) else { break }
            guard own.hash == block else {
                guard count == 0, try await isInEraOfRegistry() else { break }
                throw .failed(
                    "no checkpoint from block \(height) on can become final",
                    reason: "the checkpoint names block \(block.hex), but this ranger has verified \(own.hash.hex)")
            }
            count += 1
        }
        guard count > 0 else { return nil }
        let inbox = try await Inbox(of: child, from: parent.chainID, at: heights[count - 1])
        // In this order: a rollback of the parent is then either seen here, or discards `anchor` with the messages.
        let anchor = try await parent.head()
        guard try await chains.hasSent(inbox, by: anchor.height), try await chains.requiredRollback(genesis) == nil
        else { return nil }
        let data = RegistryABI.endorseAt.data(
            (id, Array(blocks.prefix(count)), inbox.count, inbox.hash, anchor.height, anchor.hash))
        return RelayAction(
            duty: .endorse, position: heights[0], call: .registry(data),
            logLine: "endorsed the checkpoint for block \(heights[count - 1]) of chain \(id)")
    }

    private func isInEraOfRegistry() async throws(ChainError) -> Bool {
        try await parent.registration(of: id)?.identity == child.eraIdentity(since: genesis.childIdentity)
    }

    /// The next step in telling the registry about the child's first era that it does not know. The child starts one
    /// when it follows a rollback, and the parent forgets one when it rolls back itself.
    func resumption(after registered: UInt64, isFrozen: Bool) async throws(ChainError) -> RelayAction? {
        guard genesis.parentHasTreeRules, var record = try await child.recoveryRecord(at: .pending),
            record.recovery.era > registered
        else { return nil }
        while let earlier = try await child.recoveryRecord(at: .height(record.recovery.height)),
            earlier.recovery.era > registered, earlier.recovery.era < record.recovery.era
        {
            record = earlier
        }
        let (last, height) = (try await parent.checkpointHeight(of: id), record.recovery.height)
        guard !isFrozen || last > height && genesis.parentHasIsolatedMessages else { return nil }
        guard last >= height else { return try await checkpoint(after: last, through: height) }
        return RelayAction(
            duty: .checkpoint, position: last, call: .registry(RegistryABI.resume.data((id, record.rlp))),
            logLine: "reported the rollback of chain \(id) to block \(height) to the parent chain")
    }

    /// Tells the child about the root's latest rollback. Until then it accepts no header of the new era.
    func rootRecovery(_ record: Decision) async throws(ChainError) -> RelayAction? {
        let next = record.recovery
        guard try await chains.knownRootEra(genesis) < next.era else { return nil }
        // Without the recovery key, the record needs a quorum of the council that the child knows.
        let known = try await knownRootCouncil().hash
        // Nobody has sealed block 0.
        let before: Council? = next.height == 0 ? nil : try await chains.root.council(sealing: .height(next.height))
        let signers = [next.council, before].compactMap(\.self).first { $0.hash == known }
        return RelayAction(
            duty: .updateCouncil, position: next.era,
            call: .mailbox(MailboxABI.followRecovery.data((record.rlp, signers?.rlp ?? []))),
            logLine: "updated chain \(id) with the rollback of chain \(chains.root.chainID) to block \(next.height)")
    }
}
