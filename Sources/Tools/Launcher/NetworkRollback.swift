internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
package import Coordination
internal import FaultProofs
internal import Incidents
internal import JSON
internal import NodeAPI
public import Primitives
internal import Ranger
internal import Waiting

/// The launcher's side of `rollback` and `recover`. A node coordinates them.
public struct NetworkRollback: Sendable {
    let network: any NetworkView

    package init(_ network: any NetworkView) {
        self.network = network
    }

    /// What keeps honest nodes from following the chain, and who signed that.
    public struct Fault: Sendable {
        /// "block 42 was sealed, but its balances do not follow from its transactions".
        public let reason: String
        public let lastGood: Height
        /// Proven to have signed it, in the network's order.
        public let signers: [NodeRecord]
        /// Whether the council would be empty without them.
        public let areAllMembers: Bool
        package var isFork: Bool = false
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
    private static let proofDeadline: Duration = .seconds(5)
    /// A ranger that is further behind may not have reached an invalid block yet.
    private static let witnessLagMax: Height = 64

    /// The lowest invalid block or fork of the present era.
    ///
    /// - Parameter lost: Nodes that are not expected to respond again.
    /// - Returns: Nil if no node has stopped, and none has a proof against a block of its chain.
    /// - Throws: If none of those that respond has stopped, and those may all have signed an invalid block. Also for a
    ///   fork that is not proven yet, because its common block and its signers are unknown.
    public func fault(ignoring lost: [NodeRecord] = []) async throws(TestnetError) -> Fault? {
        var diagnosis: Diagnosis = await network.diagnosis()
        // No single node's event says that all have finished.
        let poll: Poll = .init(every: .milliseconds(20), atMost: Self.proofDeadline)
        while diagnosis.isProvingFork, await poll.next() { diagnosis = await network.diagnosis() }
        guard diagnosis.branches == nil else {
            throw .operation("the fork is not proven yet", reason: network.pastable(diagnosis.text))
        }
        if diagnosis.stop?.witness.status?.stopped == nil { try requireWitness(diagnosis, ignoring: lost) }
        guard let (stop, witness) = diagnosis.stop else { return nil }
        let invalid: [FaultReport] = stop.cause == .fork ? try await invalidBlocks() : []
        let signers: [Address] = (stop.signers + invalid.flatMap(\.guilty)).distinct
        return Fault(
            reason: stop.reason + (invalid.map(\.height).min().map { ", and block \($0) is proven invalid" } ?? ""),
            lastGood: stop.lastGoodHeight, signers: network.record.validators(signers),
            areAllMembers: witness.status?.council.allSatisfy(signers.contains) != false, isFork: stop.cause == .fork)
    }

    /// The block from which a chain that has lost its quorum continues without these validators.
    ///
    /// - Throws: If the chain is live, or would still have no quorum.
    package func lastBlock(continuingWithout lost: [NodeRecord]) async throws(TestnetError) -> Height {
        let diagnosis: Diagnosis = await network.diagnosis()
        let names: [String] = lost.map(\.name)
        guard !diagnosis.isLive else {
            throw .operation(
                "nothing to recover from",
                reason: "the chain is live, so run \(network.command("remove \(names.joined(separator: " "))"))")
        }
        guard let height = diagnosis.head else { throw network.unavailable() }
        let members: [CouncilMember] = try await onChain { () throws(ChainError) in
            try await network.chainClient(preferring: network.leader(in: diagnosis)).council(sealing: .pending).members
        }
        let failure: String = "cannot continue without \(names.enumeration)"
        if let outsider = lost.first(where: { node in !members.contains { $0.address == node.address } }) {
            throw .operation(failure, reason: "\(outsider.name) is not in the council")
        }
        guard let rest = try? Council(members.filter { !lost.map(\.address).contains($0.address) }) else {
            throw .operation(failure, reason: "no validator would be left in the council")
        }
        let running: [NodeRecord] = participants(in: diagnosis)
        let missing: [NodeRecord] = network.records(
            of: diagnosis.survey.nodes.filter { diagnosis.reach(of: $0) != .peersOnly }
        )
        .filter { rest.member($0.address) != nil && !running.contains($0) }
        guard rest.members.count - missing.count >= rest.whole.quorum else {
            throw .operation(
                failure,
                reason:
                    "the others would have no quorum either, because they cannot reach \(missing.map(\.name).enumeration)"
            )
        }
        if !running.contains(where: { $0.role == .ranger }) {
            Console.complain("warning: no ranger is running, so only the remaining validators vouch for their blocks\n")
        }
        return try await firstRefutedBlock().map { $0 - 1 } ?? height
    }

    /// The lowest block of the chain that a proof shows to be invalid. Its signers keep it, and the honest may be lost.
    private func firstRefutedBlock() async throws(TestnetError) -> Height? {
        let kinds: [FaultProof.Kind] = [.header, .body, .execution]
        let reports: [FaultReport] = try await FaultLab(network).faults()
        let chain: ChainClient = network.chainClient()
        for report in reports.sorted(by: { $0.height < $1.height })
        where !report.isDiscarded && kinds.contains(report.kind) {
            let hash: Hash32? = try await onChain { () throws(ChainError) in
                try await chain.summary(of: .height(report.height))?.hash
            }
            guard hash == report.block else { continue }
            Console.complain("block \(report.height) is proven to be invalid, so it is not kept\n")
            return report.height
        }
        return nil
    }

    /// - Throws: If the council has no other members.
    package func requireSurvivor(without removed: [NodeRecord], lost: [NodeRecord]) async throws(TestnetError) {
        let members: [Address] = await network.diagnosis().stop?.witness.status?.council ?? []
        guard members.allSatisfy(removed.map(\.address).contains) else { return }
        let command: String = "recover --keep-validators --without \(lost.map(\.name).joined(separator: ","))"
        throw .operation(
            "no validator would be left in the council", reason: "run \(network.command(command)) to keep the signers")
    }

    /// The validators with these names or addresses.
    package func validators(named names: [String]) throws(TestnetError) -> [NodeRecord] {
        network.record.validators(
            try names.map { name throws(TestnetError) in try network.record.member(name) }.distinct)
    }

    /// Nobody loses a seat on the word of the node that passes the report on.
    package func requireProof(of fault: Fault) async throws(TestnetError) {
        guard network.launched == nil else { return }
        let lab: FaultLab = .init(network)
        var unproven: [NodeRecord] = fault.signers
        // A node halts before it has built its proof.
        try await network.wait(
            within: Self.proofDeadline, orSay: "no proof convicts \(unproven.map(\.name).enumeration)",
            "ask through another node, or run \(network.command("recover --keep-validators"))"
        ) { () throws(TestnetError) in
            let proven: [Address] = try await lab.faults()
                .filter { $0.height > fault.lastGood && !$0.isDiscarded }
                .filter { $0.isSealed || fault.isFork && $0.kind == .pair }.flatMap(\.guilty)
            unproven.removeAll { proven.contains($0.address) }
            return unproven.isEmpty
        }
    }

    /// Validators that have sealed an invalid block report nothing, so only a ranger can answer for a silent node.
    private func requireWitness(_ diagnosis: Diagnosis, ignoring lost: [NodeRecord]) throws(TestnetError) {
        if let (ranger, validated) = diagnosis.bestWitness, let head = diagnosis.head {
            guard head - validated > Self.witnessLagMax else { return }
            throw .operation(
                "cannot tell whether the chain is valid",
                reason: "\(ranger) has checked only \(validated) of \(head) blocks; run \(network.command("wait"))")
        }
        if let ranger = diagnosis.survey.nodes.first(where: { $0.isRanger && $0.status != nil }) {
            throw .operation(
                "cannot tell whether the chain is valid",
                reason: "\(ranger.name) has not checked the blocks of the present era; see \(network.command("status"))"
            )
        }
        let silent: [String] = diagnosis.survey.nodes.filter { node in
            node.status == nil && !lost.contains { $0.name == node.name } && (lost.isEmpty || node.process != .lost)
        }.map(\.name)
        guard !silent.isEmpty else { return }
        guard diagnosis.cause != .down else { throw network.unavailable() }
        throw .operation(
            "cannot tell whether a node has halted",
            reason: "no response from \(silent.enumeration); see \(network.command("status"))")
    }

    /// The command that recovers this network; nil if no node has halted because of a fault, and for a child chain,
    /// whose parent decides.
    public func recoveryAdvice() async -> String? {
        guard !network.hasParent else { return nil }
        do { return try await fault()?.recoveryAdvice(command: network.command) } catch { return "\(error)" }
    }

    /// - Throws: For a child chain, whose parent decides.
    public func requireOwnDecision() throws(TestnetError) {
        guard network.hasParent else { return }
        throw .operation(
            "a child chain cannot roll back on its own",
            reason:
                "its parent chain would reject its checkpoints. After an invalid block the parent chain orders the "
                + "rollback; `status` on the parent chain shows its progress")
    }

    /// The signers of an invalid block are about to discard their state, so the halted nodes ask for it first.
    private func keepForgeries(in diagnosis: Diagnosis) async {
        guard let stop = diagnosis.stop?.report, let proof = stop.fault else { return }
        _ = await FaultLab(network).forgery(behind: proof, signedBy: stop.signers)
    }

    /// The largest side of a partition that has a node of the present era.
    private func participants(in diagnosis: Diagnosis) -> [NodeRecord] {
        Links(network).groups.first { $0.contains { diagnosis.isCurrent($0.name) } } ?? []
    }

    /// Rolls back to block `common`. If blocks are timed, it returns once the reachable nodes have the next one.
    ///
    /// - Parameters:
    ///   - guilty: Who loses its seat in the council.
    ///   - keepsTransactions: Whether what the left blocks held waits for a block again.
    ///   - preferred: The node whose branch of a fork stays. `common` is then the last block before the fork.
    public func rollBack(
        from common: Height, without guilty: [NodeRecord] = [], keepsTransactions: Bool,
        preferring preferred: NodeRecord? = nil
    ) async throws(TestnetError) -> Outcome {
        let start = ContinuousClock.now
        try requireOwnDecision()
        let diagnosis: Diagnosis = await network.diagnosis()
        await keepForgeries(in: diagnosis)
        let isIdle: Bool = try network.sealsOnlyTransactions()
        // Such a rollback could seal no block, and would compete with a recovery that only the validators know.
        if diagnosis.stop != nil, network.launched == nil, !diagnosis.reachesCouncil {
            throw .operation("cannot roll back while no validator responds", reason: network.pastable(diagnosis.text))
        }
        let running: [NodeRecord] = participants(in: diagnosis)
        let guides: [NodeRecord] = preferred.map { [$0] } ?? running.filter { diagnosis.isCurrent($0.name) }
        let height: Height = if let preferred { try await head(ofBranchAt: preferred, in: diagnosis) } else { common }
        let fork: Conflicts? = diagnosis.stop?.report.cause == .fork ? try await conflicts() : nil
        guard
            let guide = await network.preferringSynced(
                guides.filter { !guilty.contains($0) } + guides.filter(guilty.contains)
            ).first
        else {
            throw network.unavailable()
        }
        Submissions.label(
            "\(height)", advice: "See in \(network.command("status")) whether the chain continues from block \(height)."
        )
        var order: RollbackOrder = .init(
            to: .height(common), without: guilty.map(\.address), keepsTransactions: keepsTransactions)
        order.keepsBranch = preferred != nil
        let (absent, witness) = try await carryOut(order, keeping: height, through: guide, after: diagnosis)
        var replay: ReplayAccount = .init()
        if keepsTransactions { replay = try await awaitReplay(standIns: diagnosis.standIns(in: fork)) }
        // A proof shows that there is another branch, and only these nodes can have it.
        if let fork, fork.branches.count < 2 {
            replay.silent += fork.unchecked.filter { !guilty.map(\.name).contains($0) && !replay.silent.contains($0) }
        }
        let awaited: [NodeRecord] = running.filter { node in
            !absent.contains { $0.name == node.name } && network.presence(of: node) == .running
        }
        let isTimed: Bool =
            isIdle ? false : try await awaitBlock(after: height, on: awaited, through: witness)
        return Outcome(height: height, hasNextBlock: isTimed, duration: .now - start, replay: replay, absent: absent)
    }

    /// Returns once the reachable nodes have rolled back.
    ///
    /// - Returns: Those that have not, and one that has.
    private func carryOut(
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
            guard !absent.map(\.name).contains(witness.name), await quorumAdvice() == nil else {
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
        if rejection.data == "incomplete", let advice = await quorumAdvice() {
            return .operation("the rollback to block \(height) is incomplete", reason: advice)
        }
        guard rejection.kind == .unknownMethod else {
            return .operation(
                rejection.data == "incomplete" ? "the rollback is incomplete" : "cannot roll back",
                reason: rejection.message)
        }
        return .operation(
            "this network cannot roll back",
            reason: "its nodes have no key to sign a recovery record. Run \(network.command("down")) and "
                + "\(network.command("up")) to create one; this requires that the manifest allows fault injection. "
                + "Otherwise, use `apply-recovery`, whose --exclude removes validators")
    }

    /// Explains how to restore the quorum after a rollback. Nil if there is one.
    private func quorumAdvice() async -> String? {
        let diagnosis: Diagnosis = await network.diagnosis()
        guard diagnosis.stall?.canAgree == false else { return nil }
        return "the remaining council has no quorum.\n\(network.pastable(diagnosis.text))\n"
            + "The rollback then completes automatically, so you need not repeat this command."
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

extension NetworkRollback.Fault {
    /// - Parameter command: Turns arguments into a command that the user can paste.
    func recoveryAdvice(command: (String) -> String) -> String {
        let (start, keep) = ("To roll back to block \(lastGood)", command("recover --keep-validators"))
        guard !areAllMembers else { return "\(start), run \(keep). All validators are guilty, so none can be removed." }
        guard !signers.isEmpty else { return "\(start), run \(command("recover"))." }
        let branch: String =
            isFork ? "\nTo keep one of the branches that \(command("conflicts")) shows, add --prefer NODE." : ""
        return "\(start) and remove \(signers.map(\.name).enumeration) from the council, run \(command("recover")).\n"
            + "To roll back and keep all validators, run \(keep)." + branch
    }
}

extension NetworkRecord {
    /// A validator that an outdated roster lacks goes by its address, so that it is removed with the others.
    fileprivate func validators(_ addresses: [Address]) -> [NodeRecord] {
        let known: [NodeRecord] = nodes.filter { addresses.contains($0.address) }
        return known
            + addresses.filter { !known.map(\.address).contains($0) }.map {
                NodeRecord(name: $0.hex, role: .council, address: $0, rpc: .placeholder, listen: .placeholder)
            }
    }
}
