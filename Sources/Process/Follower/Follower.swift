import Chain
import ChainClient
import EthereumChain
import NodeAPI
import Primitives
public import Storage

/// Follows the chain of another network: fetches its blocks, goes over each, and says what does not agree.
///
/// While one batch of blocks is executed the next ones are fetched, and their signatures recovered.
public actor Follower {
    /// Writing to a disk takes time, which is not to be taken from those who fetch and recover.
    private nonisolated let executor: any SerialExecutor
    public nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe executor.asUnownedSerialExecutor() }

    let network: FollowedNetwork
    let sources: [BlockSource]
    let store: ForeignStore
    let options: FollowOptions
    let tell: @Sendable (FollowEvent) -> Void
    var audit: any ChainAudit
    /// The node that blocks are taken from.
    private var current = 0
    /// Nodes that said that they had the next block, and did not give it.
    private var unreliable: Set<Int> = []
    /// By node, its latest block that cannot be verified.
    private var unverifiable: [ObjectIdentifier: Doubt] = [:]
    private(set) var findings: [Discrepancy] = []
    private var known: Set<Discrepancy> = []
    /// Those of `options.unconfirmed` that are neither found again nor withdrawn yet, by their block.
    var unconfirmed: [Hash32: [Discrepancy]]
    var isRestartDue: Bool = false
    /// Set when a block cannot be verified, which ends the audit.
    var doubt: Doubt?
    /// The invalid block at which execution has stopped.
    var invalid: (height: Height, hash: Hash32)?
    /// The records by which the audit has rolled back to a block below theirs. Each can cause that once.
    var followedRecords: Set<RecoveryRecord> = []
    private var troubles: Set<String> = []
    /// By node, what kept us waiting for it last.
    private var reasons: [String: String] = [:]
    private var progress: FollowProgress
    /// Nodes whose history was compared with what was checked here.
    var compared: Set<Int> = []
    /// Blocks about which the nodes have not been asked yet.
    var unasked: [ExecutedBlock] = []
    /// By node, of how many blocks it did not tell what they led to, and the last reason.
    var untold: [String: (count: Int, reason: String)] = [:]
    /// Whether a node has not returned the receipts of a block with transactions.
    var lacksReceipts: Bool = false
    /// Nodes that are not asked again before the next look at the head.
    var resting: Set<String> = []

    /// - Parameters:
    ///   - nodes: Blocks are taken from the first that answers; the others must tell the same.
    ///   - path: The chain's file; made where there is none.
    ///   - executor: A thread of its own.
    ///   - migrating: Receives progress while the file of an earlier version is migrated.
    ///   - tell: Called in order, on this actor.
    /// - Throws: Where the file is damaged, or of another chain.
    package init(
        _ network: FollowedNetwork, from nodes: [RemoteNode], keeping path: String, _ options: FollowOptions,
        on executor: any SerialExecutor, migrating: @escaping @Sendable (String) -> Void = { _ in },
        tell: @escaping @Sendable (FollowEvent) -> Void
    ) throws(StorageError) {
        precondition(!nodes.isEmpty, "there is a node to ask")
        (self.executor, self.network) = (executor, network)
        sources = nodes.map { BlockSource($0, of: network, clock: options.clock) }
        store = try network.store(at: path, progress: migrating)
        audit = try network.audit(keeping: store)
        (self.options, self.tell) = (options, tell)
        unconfirmed = Dictionary(grouping: options.unconfirmed, by: \.block)
        progress = FollowProgress(
            height: store.height, executed: store.height, written: store.writtenHeight, head: store.height,
            firstState: audit.firstState)
        tell(.reached(progress))
    }

    /// Reads the chain as far as it is written, from another thread.
    public func reader() throws(StorageError) -> StoreReader { try store.reader() }

    var source: BlockSource { sources[current] }

    func turnToNextNode() { current = (current + 1) % sources.count }

    func turn(to source: BlockSource) { current = sources.firstIndex { $0 === source } ?? current }

    func announceRollback(to target: Height, as event: (FollowProgress) -> FollowEvent = FollowEvent.rolledBack) {
        progress = FollowProgress(
            height: target, executed: target, written: target, head: target, firstState: audit.firstState)
        tell(event(progress))
        unverifiable = [:]
    }

    // MARK: The loop

    /// Where so much does not agree, more of it tells nothing new: following ends.
    public static let findingsMax = 10_000

    /// Follows the chain until `options.last` is reached, the task is cancelled, a block cannot be verified, or
    /// `findingsMax` is reached.
    ///
    /// - Throws: Where our own disk fails.
    public func run() async throws(StorageError) -> FollowEnd {
        var isCaughtUp = false
        var silence = options.clock.now
        // Nodes in turn that brought nothing.
        var tried = 0
        var hasToldUnverified: Bool = false
        if case .kaia(let kaia) = network { for finding in kaia.findings { report(finding) } }
        isRestartDue = try hasStoredUnconfirmedBlock()
        if isComplete {
            do throws(Setback) { try await compareHistories() } catch { try await settle(error) }
        }
        while !Task.isCancelled, !isComplete, doubt == nil, findings.count < Self.findingsMax {
            if isCaughtUp { await options.clock.wait(options.pause) }
            isCaughtUp = true
            let before = audit.next
            let usual = current
            resting = []
            do throws(Setback) {
                if isRestartDue { try await restart() }
                let head = try await safeHead()
                let target = min(head, options.last ?? head)
                if audit.next <= target { try await advance(to: target, head: head) }
                try await compareHistories()
            } catch {
                if current != usual, audit.next == before {
                    unreliable.insert(current)
                    current = usual
                }
                let interrupted = audit.next
                // This must precede a change of the node that blocks come from.
                if audit is KaiaAudit {
                    do throws(Setback) { try await compareAnswers() } catch { try await settle(error) }
                }
                try await settle(error)
                // A Kaia block also comes here when it only needed a node's answers, and it may be the last one.
                if case .block = error, audit is KaiaAudit {
                    do throws(Setback) { try await compareHistories() } catch { try await settle(error) }
                }
                // A block with a finding was passed, and the next ones are there already.
                isCaughtUp = audit.next == interrupted
            }
            try flush()
            if !hasToldUnverified, let blocks = audit.unverified {
                hasToldUnverified = true
                tell(.unverified(blocks))
            }
            if audit.next != before {
                (silence, tried) = (options.clock.now, 0)
                // If it fails again, that is news.
                troubles = troubles.filter { !$0.hasPrefix("\(source.node.name) ") }
            }
            guard options.clock.now - silence >= options.patience else { continue }
            (silence, tried, unreliable) = (options.clock.now, tried + 1, [])
            turnToNextNode()
            if options.last != nil, tried == sources.count {
                doubt = doubt ?? doubtsAboutNext.first
                break
            }
        }
        try flush()
        return FollowEnd(
            height: audit.next - 1, isComplete: isComplete, executed: store.height, firstState: audit.firstState,
            accounts: try store.accountCount(), tally: audit.tally, trusted: audit.trusted,
            untold: untoldAnswers, lacksReceipts: lacksReceipts, silent: silentNodes, findings: findings,
            unverified: audit.unverified, doubt: doubt)
    }

    private var doubtsAboutNext: [Doubt] {
        sources.compactMap { unverifiable[ObjectIdentifier($0)] }.filter { $0.height == audit.next }
    }

    /// Whether every node but `source` has failed to make the next block verifiable.
    func haveOthersFailed(than source: BlockSource) -> Bool {
        sources.allSatisfy { $0 === source || unverifiable[ObjectIdentifier($0)]?.height == audit.next }
    }

    private var silentNodes: [String] {
        sources.indices.filter { !compared.contains($0) }.map { index in
            let name = sources[index].node.name
            return "\(name): \(reasons[name] ?? "it returned no block that could be compared")"
        }
    }

    private var isComplete: Bool { !isRestartDue && (options.last.map { audit.next > $0 } ?? false) }

    /// The highest block that cannot be replaced any more. Where the node that blocks come from has no next one, it is
    /// that of another, which takes its place: honest nodes stop where others go on.
    private func safeHead() async throws(Setback) -> Height {
        let depth = audit.depth
        let head = try await asking { source throws(RemoteFailure) in try await source.head() }
        guard head < audit.next + depth else { return head - depth }
        for index in sources.indices where index != current && !unreliable.contains(index) {
            // `compareHistories` reports a node that does not respond.
            guard let other = try? await sources[index].head(), other >= audit.next + depth else { continue }
            current = index
            return other - depth
        }
        return head > depth ? head - depth : 0
    }

    /// Asks a node; nil is the one that blocks come from.
    func asking<Answer: Sendable>(
        _ source: BlockSource? = nil, _ question: (BlockSource) async throws(RemoteFailure) -> Answer
    ) async throws(Setback) -> Answer {
        let source = source ?? self.source
        do throws(RemoteFailure) {
            return try await question(source)
        } catch {
            throw .node(source, error)
        }
    }

    private func flush() throws(StorageError) {
        try audit.flush()
        guard progress.written < store.writtenHeight else { return }
        progress = FollowProgress(
            height: progress.height, executed: store.height, written: store.writtenHeight, head: progress.head,
            firstState: audit.firstState)
        tell(.reached(progress))
    }

    // MARK: Going on

    /// Fetches and checks all blocks up to `target`.
    private func advance(to target: Height, head: Height) async throws(Setback) {
        var waiting: [(end: Height, task: Task<[PreparedBlock], any Error>)] = []
        defer { for batch in waiting { batch.task.cancel() } }
        var start = audit.next
        while start <= target || !waiting.isEmpty {
            while start <= target, waiting.count < options.batchesMax {
                let end = min(start + Height(source.batch), target + 1)
                let (source, heights) = (source, start..<end)
                waiting.append((end, Task { try await source.blocks(heights) }))
                start = end
            }
            let (end, task) = waiting.removeFirst()
            let blocks: [PreparedBlock]
            do {
                blocks = try await task.value
            } catch {
                throw .node(source, error as? RemoteFailure ?? RemoteFailure(.silent, "\(error)"))
            }
            for block in blocks where !Task.isCancelled { try take(block, isNewest: block.height == target) }
            try await compareAnswers()
            progress = FollowProgress(
                height: audit.next - 1, executed: store.height, written: store.writtenHeight, head: head,
                firstState: audit.firstState)
            tell(.reached(progress))
            if Task.isCancelled || findings.count >= Self.findingsMax { return }
            guard audit.next < end else { continue }
            // The batch ended before a block that is missing or cannot be decoded: that one is asked for next.
            for batch in waiting { batch.task.cancel() }
            (waiting, start) = ([], audit.next)
        }
    }

    private func take(_ block: PreparedBlock, isNewest: Bool) throws(Setback) {
        let result: BlockConsequences?
        do throws(AuditFailure) {
            result = try audit.follow(block, conceding: false)
        } catch {
            switch error {
            case .flawed(let flaw): throw .block(source, block, flaw)
            case .beyond(let reason): throw .node(source, RemoteFailure(.unverifiable, reason))
            case .unreadable(let failure): throw .disk(failure)
            }
        }
        withdrawFindings(about: block)
        let comparesState: Bool = options.compares == .all || isNewest
        guard let result, options.compares != .none, comparesState || !block.block.transactions.isEmpty else { return }
        unasked.append(ExecutedBlock(block: block.block, result: result, comparesState: comparesState))
    }

    // MARK: What does not agree

    private func settle(_ setback: Setback) async throws(StorageError) {
        switch setback {
        case .disk(let failure): throw failure
        case .node(let source, let failure):
            if failure.kind == .unexpected {
                doubt = Doubt(at: audit.next, "its seals cannot be read", cause: failure.reason)
            } else if failure.kind != .malformed {
                await wait(for: source, failure)
            } else if let cause = audit.doubtAboutEncoding {
                doubt = Doubt(at: audit.next, failure.reason, cause: cause)
            } else {
                report(Discrepancy(failure, by: source.node.name, at: audit.next))
            }
        case .block(let source, let block, let flaw):
            do throws(Setback) {
                try await judge(block, flaw, source)
            } catch {
                // What is asked to judge it is no block: the same does not come back.
                switch error {
                case .disk(let failure): throw failure
                case .node(let source, let failure): await wait(for: source, failure)
                case .block(let source, let block, let flaw):
                    report(Discrepancy(flaw, of: block, toldBy: source.node.name))
                }
            }
        }
    }

    private func wait(for source: BlockSource, _ failure: RemoteFailure) async {
        say(failure, of: source)
        if failure.kind == .unverifiable {
            unverifiable[ObjectIdentifier(source)] = Doubt(
                at: audit.next, "an audit cannot check it", cause: failure.reason)
            // One node may be lying. An audit without an end keeps waiting, because a rollback may replace the block.
            // Only Firetower's own networks have rollbacks.
            let ends: Bool = options.last != nil || !(audit is CouncilAudit)
            if ends, doubtsAboutNext.count == sources.count { doubt = doubtsAboutNext.first }
        }
        // Another may answer at once.
        if [.silent, .unverifiable].contains(failure.kind), source === self.source { turnToNextNode() }
        if let delay = failure.pause { await options.clock.wait(min(delay, options.patience)) }
    }

    /// Says once what keeps us waiting.
    func say(_ failure: RemoteFailure, of source: BlockSource) {
        reasons[source.node.name] = failure.reason
        if troubles.count >= Self.troublesMax { troubles.removeAll() }
        guard !Task.isCancelled, troubles.insert("\(source.node.name) \(failure.reason)").inserted else { return }
        tell(.waiting(node: source.node.name, reason: failure.reason))
    }

    /// Reasons that are remembered, so as to be said once.
    private static let troublesMax = 1_000

    func report(_ finding: Discrepancy) {
        unconfirmed[finding.block]?.removeAll { $0.kind == finding.kind && $0.rule == finding.rule }
        guard known.insert(finding).inserted else { return }
        findings.append(finding)
        tell(.found(finding))
    }
}

/// Why it does not go on for now.
enum Setback: Error {
    case node(BlockSource, RemoteFailure)
    case block(BlockSource, PreparedBlock, BlockFlaw)
    case disk(StorageError)
}
