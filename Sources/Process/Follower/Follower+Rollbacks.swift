import Chain
import EthereumChain
import Primitives
import Storage

// A Firetower chain can roll back. A node that has followed an authorized rollback is not to blame for its other history.
extension Follower {
    /// Above every block, so that a node returns its latest recovery record for it.
    static let anyHeight: Height = Height(Int64.max)

    /// Applies the first rollback of the node that concerns the audited blocks, if the audit lacks it and it is authorized.
    ///
    /// - Parameter height: Only records below it are asked for.
    /// - Returns: Whether the audit has changed.
    func followRollback(of source: BlockSource, below height: Height) async throws(Setback) -> Bool {
        guard let council = audit as? CouncilAudit else { return false }
        for decision in try await decisions(of: source, below: height, after: council.eras) {
            let record: RecoveryRecord = decision.recovery
            guard !followedRecords.contains(record),
                let target = try onDisk({ () throws(StorageError) in try council.lastKept(by: decision) })
            else { continue }
            guard try await isConfirmed(decision, by: source, in: council) else { return false }
            try rollBack(council, to: target, by: decision)
            turn(to: source)
            return true
        }
        return false
    }

    /// Whether a rollback explains why a block does not fit. The block is then fetched again, or no longer needed.
    func isExplainedByRollback(_ block: PreparedBlock, from source: BlockSource) async throws(Setback) -> Bool {
        guard audit is CouncilAudit else { return false }
        if try await followRollback(of: source, below: Self.anyHeight) { return true }
        try await requireRollbacks(below: block.height, of: source)
        guard try await decision(of: source, below: Self.anyHeight) != nil else { return false }
        // Blocks and records are fetched by separate requests, and the node may have rolled back between them.
        let again: PreparedBlock? = try await self.block(at: block.height, of: source)
        return again?.certified != block.certified || again?.decision != block.decision
    }

    /// - Throws: If the node has missed a rollback that has discarded its block at `height`. It may still follow.
    func requireRollbacks(below height: Height, of source: BlockSource) async throws(Setback) {
        guard let ours = (audit as? CouncilAudit)?.eras, ours.latest != nil else { return }
        let theirs: Eras = .only(try await decision(of: source, below: Self.anyHeight)?.recovery, of: ours.genesis)
        let missed: RecoveryRecord? = ours.decisions.map(\.recovery).first {
            $0.commonHeight ?? $0.height < height && theirs.isOutdated(by: $0)
        }
        guard let missed else { return }
        throw .node(source, RemoteFailure(.silent, "it has not followed the rollback to block \(missed.height)"))
    }

    /// The node's records that are later than all of `known`, oldest first.
    private func decisions(of source: BlockSource, below height: Height, after known: Eras) async throws(Setback)
        -> [Decision]
    {
        var found: [Decision] = []
        while found.count < Eras.countMax, case let bound = found.last?.recovery.height ?? height,
            let decision = try await decision(of: source, below: bound), decision.recovery.height < bound,
            known.isOutdated(by: decision.recovery)
        {
            found.append(decision)
        }
        return found.reversed()
    }

    /// Anybody can write a record that keeps the council. Without a signature, it counts once a quorum has sealed a block under it.
    private func isConfirmed(_ decision: Decision, by source: BlockSource, in council: CouncilAudit)
        async throws(Setback) -> Bool
    {
        if council.isSigned(decision) { return true }
        guard council.isAuthorized(decision),
            try await asking(source, { source throws(RemoteFailure) in try await source.head() })
                > decision.recovery.height,
            let first = try await block(at: decision.recovery.height + 1, of: source)?.certified
        else { return false }
        return council.isSealed(first, under: decision.recovery)
    }

    private func rollBack(_ council: CouncilAudit, to target: Height, by decision: Decision) throws(Setback) {
        try onDisk { () throws(StorageError) in try council.flush() }
        // Readers stop at the target before the blocks above it are deleted.
        if target < council.next - 1 { announceRollback(to: target) }
        audit = try onDisk { () throws(StorageError) in try council.rolledBack(to: target, by: decision) }
        // The audit has every other record, so no node can present it as new again.
        if decision.recovery.height != target { followedRecords.insert(decision.recovery) }
        invalid = nil
        unasked.removeAll { $0.block.header.number > target }
    }

    private func decision(of source: BlockSource, below height: Height) async throws(Setback) -> Decision? {
        try await asking(source) { source throws(RemoteFailure) in try await source.decision(behind: height) }
    }

    private func block(at height: Height, of source: BlockSource) async throws(Setback) -> PreparedBlock? {
        try await asking(source) { source throws(RemoteFailure) in try await source.blocks(height..<height + 1).first }
    }

    func onDisk<Value>(_ work: () throws(StorageError) -> Value) throws(Setback) -> Value {
        do { return try work() } catch { throw .disk(error) }
    }
}
