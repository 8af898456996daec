import EthereumChain
import NodeAPI
import Primitives
import Storage

// The other nodes' blocks are judged by the same rules as those of the node that supplies the chain.
extension Follower {
    /// Checks the other nodes' headers of the last batch, and their transactions and receipts unless `options.compares` is `none`.
    func compareKaiaNodes(_ audit: KaiaAudit) async throws(Setback) {
        defer { (audit.uncompared, unasked) = ([], []) }
        for other in sources where other !== source && !audit.uncompared.isEmpty {
            let answers: [Result<KaiaBlock, RemoteFailure>] = await kaiaAnswers(
                of: other, about: audit.uncompared.map(\.header.number))
            if audit.uncompared.dropFirst(answers.count).contains(where: { comparesReceipts(of: $0.header) }) {
                noteMissingReceipts(of: other)
            }
            var previous: KaiaHeader?
            for ((ours, watch), answer) in zip(audit.uncompared, answers) {
                var outcome: Answer = answer.map { _ in .same }
                if case .success(let block) = answer {
                    outcome = .success(try await compare(block, after: previous, with: ours, watch, audit, other))
                }
                take(
                    outcome, of: other, about: PreparedBlock(KaiaBlock(ours)).block,
                    hasReceipts: comparesReceipts(of: ours))
                previous = try? answer.get().header
            }
        }
    }

    private func comparesReceipts(of header: KaiaHeader) -> Bool {
        options.compares != .none && !header.value(.gasUsed).isZero
    }

    private func kaiaAnswers(of other: BlockSource, about heights: [Height]) async -> [Result<KaiaBlock, RemoteFailure>]
    {
        let node: RemoteNode = other.node.retrying(within: options.patience)
        guard !resting.contains(node.name) else {
            untold[node.name, default: (0, "")].count += heights.count
            return []
        }
        var answers: [Result<KaiaBlock, RemoteFailure>] =
            options.compares == .none ? await node.kaiaHeaderAnswers(heights) : []
        while answers.count < heights.count {
            let (next, left) = (heights[answers.count], heights.count - answers.count)
            do throws(RemoteFailure) {
                answers += try await node.kaiaBlocks(next..<next + Height(min(left, other.batch))).map { .success($0) }
            } catch {
                answers += repeatElement(.failure(error), count: error.kind == .silent ? left : 1)
            }
        }
        return answers
    }

    private func compare(
        _ block: KaiaBlock, after previous: KaiaHeader?, with ours: KaiaHeader, _ watch: KaiaWatch, _ audit: KaiaAudit,
        _ other: BlockSource
    ) async throws(Setback) -> AnswerComparison.Outcome {
        let (header, node) = (block.header, other.node)
        var outcome: AnswerComparison.Outcome = header.hash == ours.hash ? .same : .untold("it has a different block")
        if let previous, previous.hash != header.parentHash {
            report(Discrepancy(.detached, of: PreparedBlock(block), toldBy: node.name))
        }
        guard header.parentHash == ours.parentHash else {
            // The histories part before this batch, or at a block that the node did not return.
            do throws(Setback) {
                if previous == nil { _ = try await compareHistory(with: other, upTo: header.number) }
            } catch {
                guard case .node(_, let failure) = error else { throw error }
                say(failure, of: other)
            }
            return outcome
        }
        for flaw in watch.flaws(of: block) {
            if let cause = flaw.doubt {
                outcome = .untold("\(flaw.reason); \(cause)")
            } else if flaw.kind != .rules || watch.sealers(of: header) != nil {
                _ = try report(flaw, of: block, watch, audit, node)
            }
        }
        guard header.hash != ours.hash else { return outcome }
        let finding: Discrepancy = .init(
            historyAt: ours.number, checked: ours.hash, toldNow: header.hash, by: node.name)
        try await judgeFork(finding, from: (ours, watch.members(for: ours), watch.quorum(for: ours)), audit, node)
        return outcome
    }

    /// Reports a finding about a node's history, or one about the council if that history is sealed too.
    func judgeFork(_ finding: Discrepancy, from known: KaiaAudit.Record? = nil, _ audit: KaiaAudit, _ node: RemoteNode)
        async throws(Setback)
    {
        guard !findings.contains(where: { $0.rule == KaiaBundle.conflictRule && $0.block == finding.block }) else {
            return
        }
        let height: Height = finding.height
        let header: KaiaHeader? = await node.kaiaHeaders(height...height).first
        do throws(StorageError) {
            try audit.flush()
            let stored: KaiaAudit.Record? = try audit.record(at: height)
            guard let record = known ?? stored else { return report(finding) }
            let isPermissionless: Bool = audit.watch.genesis.schedule.isActive(.permissionless, at: height)
            if isPermissionless, try isUndecided(header, against: record, audit) {
                doubt = Doubt(
                    at: height, "\(node.name) has another block, and the seals do not decide between the two",
                    cause: KaiaWatch.listDoubt)
                return
            }
            guard let header else { return reportUnlessUndecided(finding, against: record, audit) }
            guard header.hash == finding.block, header.parentHash == record.header.parentHash else {
                return report(finding)
            }
            let rival: KaiaBranch = await .init(header, from: node)
            if rival.signers(among: record.members).count >= record.quorum {
                return report(try await conflict(finding, between: record, and: rival, audit))
            }
            guard !isPermissionless else { return reportUnlessUndecided(finding, against: record, audit) }
            // Both histories have the parent, so its list does not depend on any node's word.
            let listed: Set<Address> = Set(try audit.header(at: height - 1)?.listed ?? [])
            guard network.start > 0, rival.signers(among: listed).count >= KaiaCouncil.quorum(of: listed.count) else {
                guard !rival.signers(among: record.members).isEmpty else { return report(finding) }
                return reportUnlessUndecided(finding, against: record, audit)
            }
            doubt = Doubt(
                at: height, "\(node.name) has another block, sealed by the validators that its parent lists",
                cause: "the council that was taken from a node for --from is wrong")
        } catch {
            throw .disk(error)
        }
    }

    /// Whether a Permissionless block with too few seals for a conflict may still be the network's, because the two
    /// blocks list different committees.
    private func isUndecided(_ other: KaiaHeader?, against record: KaiaAudit.Record, _ audit: KaiaAudit)
        throws(StorageError) -> Bool
    {
        let previous: KaiaCommittee = .init(try audit.header(at: record.header.number - 1)?.listed ?? [])
        let isProven: Bool =
            record.members == previous.members
            || previous.hasQuorum(in: record.header.committers(among: previous.members))
        guard let other else { return !isProven }
        guard Set(other.listed) != record.members, other.committers(among: record.members).count < record.quorum
        else { return false }
        return !isProven || previous.hasHonestMember(in: other.committers(among: previous.members))
    }

    /// A block that only a committee of unproven size has sealed does not refute another node's block.
    private func reportUnlessUndecided(_ finding: Discrepancy, against record: KaiaAudit.Record, _ audit: KaiaAudit) {
        let seals: Int = record.header.committers(among: record.members).count
        guard seals < KaiaCouncil.quorum(of: record.members.count), let cause = audit.watch.committeeDoubt else {
            return report(finding)
        }
        doubt = Doubt(
            at: finding.height, "\(finding.node) has another block, and the seals do not decide between the two",
            cause: cause)
    }

    private func conflict(
        _ finding: Discrepancy, between record: KaiaAudit.Record, and rival: KaiaBranch, _ audit: KaiaAudit
    ) async throws(StorageError) -> Discrepancy {
        let later: [KaiaHeader?] = try (1...KaiaBranch.descendantsMax).map { distance throws(StorageError) in
            try audit.header(at: finding.height + distance)
        }
        func weight(_ branch: KaiaBranch) -> Int {
            branch.headers.flatMap { $0.committers(among: record.members) }.count
        }
        var ours: KaiaBranch = .init(record.header, later.compactMap(\.self))
        // The audit may not have reached the descendants.
        for source in sources {
            let served: KaiaBranch = await .init(record.header, from: source.node)
            if weight(served) > weight(ours) { ours = served }
        }
        var finding: Discrepancy = finding
        (finding.rule, finding.guilty) = (
            KaiaBundle.conflictRule, ours.doubleSigners(with: rival, among: record.members).sorted()
        )
        finding.bundle = try audit.bundle(ours.headers + rival.headers, quorum: record.quorum)
        finding.sentence =
            "The council sealed two histories from height \(finding.height): \(finding.expected), and \(finding.found), "
            + "which \(finding.node) returned. Either may be the network's. "
            + "\(finding.guilty.count.counted("validator")) sealed two blocks at one height, possibly in different rounds."
        return finding
    }
}
