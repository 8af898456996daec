internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
package import Coordination
internal import Incidents
internal import JSON
internal import NodeAPI
package import Plans
public import Primitives
internal import Ranger

/// Carries out a `RecoveryPlan` on processes. A node coordinates the rollback.
public struct NetworkRollback: Sendable {
    let network: any NetworkView

    package init(_ network: any NetworkView) {
        self.network = network
    }

    /// What has come of it.
    public struct Outcome: Sendable {
        /// The last block that stayed.
        public let height: Height
        /// Whether the nodes have the block after it. With automine or manual mining, they have only rolled back.
        public let hasNextBlock: Bool
        /// From the command until every running node was there.
        public let duration: Duration
        package let replay: ReplayAccount
        /// The participants that will follow later, such as those behind a partition.
        package let absent: [Absence]
    }

    /// Nodes have so long to make the next block.
    private static let deadline = Duration.seconds(30)

    /// `rollback`.
    ///
    /// - Parameter keepsTransactions: Whether the transactions of the discarded blocks run again.
    public func rollBack(from height: Height, keepsTransactions: Bool) async throws(TestnetError) -> Outcome {
        try await carryOut(plan(rollingBackTo: height, keepsTransactions: keepsTransactions))
    }

    /// If blocks are timed, it returns once the reachable nodes have the first new one.
    package func carryOut(_ plan: RecoveryPlan) async throws(TestnetError) -> Outcome {
        let start: ContinuousClock.Instant = .now
        let diagnosis: Diagnosis = plan.diagnosis
        let height: Height = plan.height
        await keepForgeries(in: diagnosis)
        let isIdle: Bool = try network.sealsOnlyTransactions()
        let fork: Conflicts? = diagnosis.stop?.report.cause == .fork ? try await conflicts() : nil
        guard let guide = await network.preferringSynced(try plan.coordinators.map(network.record.node)).first else {
            throw network.unavailable()
        }
        Submissions.label(
            "\(height)", advice: "See in \(network.command("status")) whether the chain continues from block \(height)."
        )
        var order: RollbackOrder = .init(
            to: .height(plan.common), without: plan.removed, keepsTransactions: plan.keepsTransactions)
        order.keepsBranch = plan.branch != nil
        let (absent, witness) = try await send(order, keeping: height, through: guide, after: diagnosis)
        var replay: ReplayAccount = .init()
        if plan.keepsTransactions { replay = try await awaitReplay(standIns: diagnosis.standIns(in: fork)) }
        // A proof shows that there is another branch, and only these nodes can have it.
        if let fork, fork.branches.count < 2 {
            let removed: [String] = records(of: plan.removed).map(\.name)
            replay.silent += fork.unchecked.filter { !removed.contains($0) && !replay.silent.contains($0) }
        }
        let awaited: [NodeRecord] = surveyedNodes.filter { node in
            plan.side.contains(node.name) && !absent.contains { $0.name == node.name }
        }
        let isTimed: Bool = isIdle ? false : try await awaitBlock(after: height, on: awaited, through: witness)
        return Outcome(height: height, hasNextBlock: isTimed, duration: .now - start, replay: replay, absent: absent)
    }

    /// The signers of an invalid block are about to discard their state, so the halted nodes ask for it first.
    private func keepForgeries(in diagnosis: Diagnosis) async {
        guard let stop = diagnosis.stop?.report, let proof = stop.fault else { return }
        _ = await FaultLab(network).forgery(behind: proof, signedBy: stop.signers)
    }

    /// Returns once the reachable nodes have rolled back.
    ///
    /// - Returns: Those that have not, and one that has.
    private func send(
        _ order: RollbackOrder, keeping height: Height, through guide: NodeRecord, after before: Diagnosis
    )
        async throws(TestnetError) -> (absent: [Absence], witness: NodeRecord)
    {
        do throws(ChainError) {
            return (try await network.chainClient(of: guide, timeout: Self.deadline).rollBack(order), guide)
        } catch {
            if case .rejected(let rejection) = error, rejection.data != "incomplete" { Submissions.retractAll() }
            guard let witness = await witness(ofRollbackAfter: before, despite: error, of: guide) else {
                throw await failure(error, ofRollbackTo: height)
            }
            let absent: [Absence] = try await network.barrier(through: witness, includingServices: true).absent
            guard !absent.map(\.name).contains(witness.name), await obstacle() == nil else {
                throw await failure(error, ofRollbackTo: height)
            }
            return (absent, witness)
        }
    }

    /// A node through which the rollback can be awaited, if it only takes longer than a request may, or if its coordinator
    /// has crashed after telling the others.
    private func witness(ofRollbackAfter before: Diagnosis, despite failure: ChainError, of guide: NodeRecord) async
        -> NodeRecord?
    {
        guard case .rejected(let rejection) = failure else {
            let now: Diagnosis = await network.diagnosis()
            return failure != .cancelled && now.era > before.era ? network.leader(in: now) : nil
        }
        guard rejection.data == "incomplete" else { return nil }
        guard rejection.message.contains(PositionReport.rollingBack) else {
            return rejection.message.contains(PositionReport.replaying) ? guide : nil
        }
        Console.complain("the nodes are still discarding blocks\n")
        return guide
    }

    /// If blocks come by themselves, the next one shows that the council works. Returns whether they do.
    private func awaitBlock(after height: Height, on nodes: [NodeRecord], through witness: NodeRecord)
        async throws(TestnetError) -> Bool
    {
        let guide: NodeRecord = nodes.contains(witness) ? witness : nodes.first ?? witness
        let mode = try await onChain { () throws(ChainError) in try await network.chainClient(of: guide).miningMode() }
        guard mode == .timed else { return false }
        try await network.requestBlock(height + 1, through: guide)
        for node in nodes { try await onChain { () throws(ChainError) in try await wait(for: node, above: height) } }
        return true
    }

    private func failure(_ error: ChainError, ofRollbackTo height: Height) async -> TestnetError {
        guard case .rejected(let rejection) = error else { return TestnetError(error) }
        if rejection.data == "incomplete", let advice = await obstacle() {
            return .operation("the rollback to block \(height) is incomplete", reason: advice)
        }
        guard rejection.kind == .unknownMethod else {
            return rejection.data == "incomplete"
                ? .operation("the rollback is incomplete", reason: rejection.message)
                : .refused("cannot roll back", reason: rejection.message)
        }
        return .operation(
            "this network cannot roll back",
            reason: "its nodes have no key to sign a recovery record. Run \(network.command("down")) and "
                + "\(network.command("up")) to create one; this requires that the manifest allows fault injection. "
                + "Otherwise, use `apply-recovery`, whose --exclude removes validators")
    }

    private func obstacle() async -> String? {
        RecoveryPlan.obstacle(after: await network.diagnosis()).map(network.pastable)
    }

    private func wait(for node: NodeRecord, above height: Height) async throws(ChainError) {
        let chain: ChainClient = network.chainClient(of: node)
        guard
            try await !chain.wait(
                atMost: Self.deadline, until: { () throws(ChainError) in try await chain.height() > height })
        else { return }
        throw .failed(
            "\(node.name) has no block above \(height) after \(Self.deadline.text)",
            reason: network.pastable(await network.diagnosis().text))
    }
}
