import EthereumChain
import JSON
import NodeAPI
import Primitives
import Seals
import Storage

// Who is to blame for what does not agree: a network that built on it, or the node that told it.

extension Follower {
    func judge(_ block: PreparedBlock, _ flaw: BlockFlaw, _ source: BlockSource) async throws(Setback) {
        if [.history, .seals].contains(flaw.kind), try await isExplainedByRollback(block, from: source) { return }
        if flaw.kind == .history {
            // A node whose history is the same contradicts itself.
            guard try await !compareHistory(with: source), try await !resumeAfterRecovery(source) else { return }
            return report(Discrepancy(flaw, of: block, toldBy: source.node.name))
        }
        if let kaia = block.kaia, let audit = audit as? KaiaAudit { return try await judge(block, kaia, audit, source) }
        // Seals are made for one genesis, and `anvil_loadState` gives the same blocks another.
        if case .council = network, flaw.kind == .seals, try await compareGenesis(with: source) { return }
        let sealers = audit.quorum(of: block)
        let following =
            try await asking(source) { source throws(RemoteFailure) in
                // A quorum's seals need no confirmation, so the next block matters only as a second sample of the period.
                guard sealers == nil || flaw.rule == SealRule.period.rawValue else { return nil }
                return try await source.link(ofBlockAt: block.height + 1)
            } as (parent: Hash32, timestamp: UInt64?)?
        guard try await isTheNetworks(block, isSealed: sealers != nil, namedBy: following?.parent, source) else {
            return report(Discrepancy(flaw, of: block, toldBy: source.node.name))
        }
        if let cause = try doubt(about: block, flaw, following: following?.timestamp) {
            return doubt = Doubt(at: block.height, flaw.reason, cause: cause)
        }
        // The seals are no part of what was sealed: each node may have others.
        let guilty = flaw.isOfTheSeals || !flaw.isEnforced ? [] : sealers ?? []
        var finding = Discrepancy(flaw, of: block, sealedBy: guilty, toldBy: source.node.name)
        if let result = flaw.consequences {
            let comparison = AnswerComparison(node: source.node, block: block.block, result: result)
            let difference = try await asking(source) { _ throws(RemoteFailure) in try await comparison.difference() }
            if let difference { finding.add(difference) }
        }
        if !guilty.isEmpty { finding.bundle = try bundle(block, against: flaw) }
        report(finding)
        if flaw.kind != .seals, flaw.isEnforced { try stop(at: block) }
        try await concede(block, source)
    }

    /// Continues after a block whose flaw has been reported.
    func concede(_ block: PreparedBlock, _ source: BlockSource) async throws(Setback) {
        do throws(AuditFailure) {
            _ = try audit.follow(block, conceding: true)
            withdrawFindings(about: block)
        } catch {
            switch error {
            case .unreadable(let failure): throw .disk(failure)
            case .beyond(let reason): throw .node(source, RemoteFailure(.unverifiable, reason))
            // Its seals were not all that is wrong with it.
            case .flawed(let flaw): try await judge(block, flaw, source)
            }
        }
    }

    private func doubt(about block: PreparedBlock, _ flaw: BlockFlaw, following: UInt64?) throws(Setback) -> String? {
        do throws(StorageError) {
            return try audit.doubt(about: block, flaw, following: following)
        } catch {
            throw .disk(error)
        }
    }

    func bundle(_ block: PreparedBlock, against flaw: BlockFlaw) throws(Setback) -> Bytes? {
        do throws(StorageError) {
            return try audit.bundle(block, against: flaw)
        } catch {
            throw .disk(error)
        }
    }

    func stop(at block: PreparedBlock) throws(Setback) {
        if !audit.isStopped { invalid = (block.height, block.block.hash) }
        do throws(StorageError) {
            try audit.stop()
        } catch {
            throw .disk(error)
        }
    }

    /// Returns to the last valid block if the node has replaced the invalid one after it, as a recovery does.
    private func resumeAfterRecovery(_ source: BlockSource) async throws(Setback) -> Bool {
        guard let (height, hash) = invalid else { return false }
        let current = try await asking(source) { source throws(RemoteFailure) in try await source.node.hash(at: height)
        }
        guard current != hash else { return false }
        do throws(StorageError) {
            (audit, invalid) = (try network.audit(keeping: store), nil)
        } catch {
            throw .disk(error)
        }
        return true
    }

    /// Whether it is the node's network that has this block: a quorum sealed it, or the next one names it.
    private func isTheNetworks(
        _ block: PreparedBlock, isSealed: Bool, namedBy parent: Hash32?, _ source: BlockSource
    ) async throws(Setback) -> Bool {
        if isSealed { return true }
        if let parent { return parent == block.block.hash }
        return try await asking(source) { source throws(RemoteFailure) in
            try await source.node.hash(at: block.height) == block.block.hash
        }
    }

    // MARK: History

    /// Kaia has no rollbacks, so an invalid block still conflicts with another one of its height.
    private var rejectedKaiaHeader: KaiaHeader? { (audit as? KaiaAudit)?.rejected?.header }

    /// Asks the other nodes for the last block that was checked.
    func compareHistories() async throws(Setback) {
        for (index, source) in sources.enumerated() {
            do throws(Setback) {
                _ = try await compareHistory(with: source)
                compared.insert(index)
            } catch {
                // A node that is behind, or silent, tells nothing else.
                guard case .node(let source, let failure) = error else { throw error }
                if failure.kind != .absent { say(failure, of: source) }
            }
        }
    }

    /// Finds the first block of which the node tells another one than was checked here.
    ///
    /// - Returns: Whether there is one.
    func compareHistory(with source: BlockSource, upTo limit: Height = .max) async throws(Setback) -> Bool {
        do throws(StorageError) {
            try audit.flush()
        } catch {
            throw .disk(error)
        }
        _ = try await followRollback(of: source, below: audit.next)
        var last = min(rejectedKaiaHeader?.number ?? store.writtenHeight, audit.next - 1, limit)
        if source !== self.source {
            // One that is behind is asked for its own last block.
            last = min(last, try await asking(source) { source throws(RemoteFailure) in try await source.head() })
        }
        guard let (_, found) = try await difference(from: source, at: last) else { return false }
        if try await compareGenesis(with: source) { return true }
        if try await followRollback(of: source, below: Self.anyHeight) { return true }
        // Below `low` both agree, at `high` they do not.
        var (low, high, theirs) = (Height(0), last, found)
        while low + 1 < high {
            let middle = low + (high - low) / 2
            if let (_, found) = try await difference(from: source, at: middle) {
                (high, theirs) = (middle, found)
            } else {
                low = middle
            }
        }
        guard let (ours, _) = try await difference(from: source, at: high) else { return false }
        try await requireRollbacks(below: high, of: source)
        let finding: Discrepancy = .init(historyAt: high, checked: ours, toldNow: theirs, by: source.node.name)
        if let audit = audit as? KaiaAudit { try await judgeFork(finding, audit, source.node) } else { report(finding) }
        return true
    }

    /// - Returns: Whether the node has another genesis.
    private func compareGenesis(with source: BlockSource) async throws(Setback) -> Bool {
        guard let (ours, theirs) = try await difference(from: source, at: 0) else { return false }
        let (node, height): (String, Height) = (source.node.name, audit is KaiaAudit ? network.start : 0)
        // Until a block has been verified, nothing shows that the genesis is the right one.
        if audit.next == network.start + 1 {
            doubt =
                audit is KaiaAudit
                ? Doubt(otherStart: theirs, at: height, of: node, expected: ours)
                : Doubt(otherGenesis: theirs, at: node, expected: ours)
        } else {
            report(Discrepancy(historyAt: height, checked: ours, toldNow: theirs, by: node))
        }
        return true
    }

    /// Our hash and the node's of one height, where they differ.
    private func difference(
        from source: BlockSource, at height: Height
    ) async throws(Setback) -> (ours: Hash32, theirs: Hash32)? {
        if height <= network.start {
            let theirs: Hash32 = try await asking(source) { source throws(RemoteFailure) in
                if case .council = network { return try await source.node.councilGenesis() }
                return try await source.node.hash(at: network.start)
            }
            return theirs == network.genesisHash ? nil : (network.genesisHash, theirs)
        }
        let ours: Hash32?
        do throws(StorageError) {
            ours = height == rejectedKaiaHeader?.number ? rejectedKaiaHeader?.hash : try store.hash(at: height)
        } catch {
            throw .disk(error)
        }
        let theirs = try await asking(source) { source throws(RemoteFailure) in try await source.node.hash(at: height) }
        guard let ours, ours != theirs else { return nil }
        return (ours, theirs)
    }
}
