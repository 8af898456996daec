package import Health
import Primitives

extension HealthFinding.Code {
    package static let linkUnregistered = Self("link.unregistered")
    package static let linkFrozen = Self("link.frozen")
    package static let linkAncestorFault = Self("link.ancestorFault")
    package static let linkDisconnected = Self("link.disconnected")
    package static let linkFailing = Self("link.failing")
    package static let linkNoRelayer = Self("link.noRelayer")
    package static let linkNoEndorser = Self("link.noEndorser")
    package static let checkpointOverdue = Self("link.checkpointOverdue")
    package static let endorsementOverdue = Self("link.endorsementOverdue")
    package static let messageOverdue = Self("link.messageOverdue")
}

/// Judges the link from a child chain to its parent by whether the work that is due gets done.
///
/// It does not ask who does the work, so it also notices a relayer that is missing or reports no error.
package struct LinkMonitor: Sendable {
    /// Why a node cannot follow its parent, or cannot relay.
    package enum Problem: Hashable, Sendable {
        case unregistered, frozen
        case disconnected(String)
        case failing(String)
    }

    /// Which chains produce blocks only on a mining call.
    package struct ManualMining: Sendable {
        let parent, child: Bool

        package init(parent: Bool = false, child: Bool = false) { (self.parent, self.child) = (parent, child) }
    }

    package static let checkName = "parent"
    /// The registry does not say which of these applies.
    package static let freezeCauses =
        "its owner closed it, or its whole council sealed an invalid block or withheld blocks"
    /// A problem that ends sooner is part of a start, a rollback or a failover.
    package static let problemTimeMax = Duration.seconds(10)
    /// Work may be due for this long, or for `blocksMax` block times if that is longer.
    package static let workTimeMax = Duration.seconds(15)
    private static let blocksMax = 5
    /// A longer interval between blocks is taken for idleness.
    private static let blockTimeMax = Duration.seconds(60)
    /// An older sample says nothing about the present.
    private static let sampleAgeMax = Duration.seconds(5)

    private let chainID, parentID: UInt64
    private let childBlockTime: Duration
    private var sampledAt: Duration?
    private var progress: LinkProgress?
    private var problem: (value: Problem, since: Duration)?
    private var waits: [LinkProgress.Work: (item: UInt64, since: Duration)] = [:]
    /// The clock of `problem` and `waits`. It stops while a chain waits for a mining call.
    private var workingTime = Duration.zero
    private var isWaitingForMining = false

    package init(chainID: UInt64, parentID: UInt64, childBlockTime: Duration) {
        (self.chainID, self.parentID, self.childBlockTime) = (chainID, parentID, childBlockTime)
    }

    /// - Parameters:
    ///   - new: Nil if the chains could not be read, or no progress is expected.
    ///   - now: The time since the node started.
    package mutating func record(
        _ new: LinkProgress?, problem current: Problem?, manual: ManualMining = ManualMining(), at now: Duration
    ) {
        isWaitingForMining = false
        if let new, let old = progress {
            isWaitingForMining =
                manual.parent && new.heads.parent == old.heads.parent
                || manual.child && new.heads.child == old.heads.child
            // After a rollback, the same work is due again.
            if new.heads.parent < old.heads.parent || new.heads.child < old.heads.child { waits = [:] }
        }
        if !isWaitingForMining { workingTime += now - (sampledAt ?? now) }
        (sampledAt, progress) = (now, new)
        problem = current.map { ($0, problem?.since ?? workingTime) }
        // A failed read must not make overdue work look new.
        guard let new else { return }
        for work in LinkProgress.Work.allCases where new.due[work] != waits[work]?.item {
            waits[work] = new.due[work].map { ($0, workingTime) }
        }
    }

    package func check(at now: Duration) -> HealthCheck {
        let age = now - (sampledAt ?? .zero)
        guard age < Self.problemTimeMax else {
            return HealthCheck(Self.checkName, [finding(.disconnected("the parent chain does not respond"))])
        }
        guard sampledAt != nil, age < Self.sampleAgeMax else {
            return HealthCheck(Self.checkName, inconclusive: "waiting for a response from the parent chain")
        }
        var check = HealthCheck(Self.checkName, overdueWork)
        if let problem {
            let found = finding(problem.value)
            if problem.value == .frozen || workingTime - problem.since >= Self.problemTimeMax {
                check.findings.insert(found, at: 0)
            } else if isWaitingForMining {
                check.findings.append(HealthFinding(found.code, .notice, subject: subject, found.message))
            } else {
                check.inconclusive = found.message
            }
        } else if progress == nil {
            check.inconclusive = "the parent chain does not expect checkpoints from this chain"
        }
        if progress?.lacksEndorsers == true {
            let message = "no ranger endorses its checkpoints, so they become final by the challenge period alone"
            check.findings.append(HealthFinding(.linkNoEndorser, .notice, subject: subject, message))
        }
        return check
    }

    private var subject: String { HealthFinding.subject(chain: chainID) }

    /// The finding for an ancestor that honest nodes have halted.
    package func finding(faultOf ancestor: UInt64) -> HealthFinding {
        HealthFinding(
            .linkAncestorFault, .warning, subject: subject,
            "its ancestor, chain \(ancestor), has a proven fault, and its recovery may roll this chain back",
            advice: "See the status of chain \(ancestor).")
    }

    private func finding(_ problem: Problem) -> HealthFinding {
        switch problem {
        case .unregistered:
            HealthFinding(
                .linkUnregistered, .critical, subject: subject, "the chain is not registered on its parent chain",
                advice: "Run `firetower up` or `firetower register`.")
        case .frozen:
            HealthFinding(
                .linkFrozen, .critical, subject: subject,
                "the chain is frozen: \(Self.freezeCauses)",
                advice: "Users can withdraw their funds with a forced exit: see `exit --help`.")
        case .disconnected(let reason):
            HealthFinding(
                .linkDisconnected, .warning, subject: subject, reason,
                advice: "Check that chain \(parentID) and its ancestors are running.")
        case .failing(let reason): HealthFinding(.linkFailing, .warning, subject: subject, reason)
        }
    }

    private var overdueWork: [HealthFinding] {
        guard let progress else { return [] }
        let blockTime = max(childBlockTime, min(progress.parentBlockTime, Self.blockTimeMax))
        let limit = max(Self.workTimeMax, blockTime * Self.blocksMax)
        return LinkProgress.Work.allCases.compactMap { work in
            guard let wait = waits[work], workingTime - wait.since >= limit else { return nil }
            return finding(work, wait.item, time: "\((workingTime - wait.since).components.seconds) s")
        }
    }

    private func finding(_ work: LinkProgress.Work, _ item: UInt64, time: String) -> HealthFinding {
        let advice = "Check that both chains are live, and see the relayers' errors in `firetower logs`."
        switch work {
        case .checkpoint:
            return HealthFinding(
                .checkpointOverdue, .warning, subject: subject, "block \(item) has waited \(time) for a checkpoint",
                advice: advice)
        case .endorsement:
            return HealthFinding(
                .endorsementOverdue, .warning, subject: subject,
                "the checkpoint for block \(item) has waited \(time) for a ranger's endorsement",
                advice: "No withdrawal becomes final until a registered ranger runs and has verified that block.")
        case .deliveryToChild, .deliveryToParent:
            let (source, target) = work == .deliveryToChild ? (parentID, chainID) : (chainID, parentID)
            return HealthFinding(
                .messageOverdue, .warning, subject: "chain \(source) to chain \(target)",
                "message \(item) has waited \(time) for delivery", advice: advice)
        }
    }
}
