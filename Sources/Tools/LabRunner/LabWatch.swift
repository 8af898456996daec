internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Coordination
internal import FaultProofs
internal import IncidentClient
internal import Incidents
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Platform
internal import Primitives
internal import Ranger
internal import Waiting

/// Asks each node of a network what it sees whenever it reports an event, and tells it to the notebook. What it means
/// is not its business.
struct LabWatch: Sendable {
    let network: any NetworkView
    let notebook: LabNotebook
    /// Who is asked.
    let nodes: [NodeRecord]
    /// Whether only what comes from now on counts, in a network that has a past of its own.
    let skipsPast: Bool
    /// Scores are costly to read, and no event announces all of their changes.
    let readsCounts: Bool

    /// - Parameter nodes: nil: all of them.
    init(
        _ network: any NetworkView, _ notebook: LabNotebook, nodes: [NodeRecord]? = nil, skipsPast: Bool = false,
        readsCounts: Bool = true
    ) {
        (self.network, self.notebook, self.skipsPast) = (network, notebook, skipsPast)
        (self.nodes, self.readsCounts) = (nodes ?? network.record.nodes, readsCounts)
    }

    /// The least time between two readings of a node.
    static let interval = Duration.milliseconds(10)
    /// The same while what is awaited is many blocks away.
    private static let calmInterval = Duration.milliseconds(250)
    private static let calmHeights: Height = 50
    private static let countsInterval: Duration = .milliseconds(80)
    /// Without events, a node's process is checked this often.
    private static let idleInterval: Duration = .milliseconds(500)
    /// A node that is silent for longer has nothing to say this time.
    static let patience = Duration.seconds(2)
    /// Blocks that are asked for with one request.
    private static let blocksMax: Height = 32

    /// Watches every node until the task is cancelled.
    func run() async {
        let era: UInt64? =
            skipsPast ? await network.diagnosis().leader?.status?.era : nil
        // The blocks of a fork's origin are not watched.
        let first: Height
        do throws(TestnetError) { first = skipsPast ? 0 : try await network.loadGenesis().height } catch {
            return notebook.tell { $0.trouble("\(error)") }
        }
        await withTaskGroup(of: Void.self) { group in
            for node in nodes { group.addTask { await self.watch(node, from: era, after: first) } }
        }
    }

    /// What was read of a node so far.
    private struct Known {
        /// Nothing is told of blocks up to here.
        var past: Height = 0
        /// Nor of faults from earlier eras, which a node may prove long after the rollback.
        var era: UInt64?
        var head: Height = 0
        var faults: UInt64 = 0
        /// How many of them it had before the watch began.
        var pastFaults: UInt64 = 0
        /// How often the node had been started again when `faults` was counted.
        var starts = 0
        /// The rollbacks that `head` takes into account.
        var rollbacks = 0
        /// The number of the latest notice.
        var notice: UInt64 = 0
        var eventCursor: UInt64?
        /// The version of its injection records.
        var injections: UInt64?
    }

    private func watch(_ node: NodeRecord, from era: UInt64?, after first: Height) async {
        let client = network.client(node, timeout: Self.patience)
        defer { client.close() }
        var known = Known(head: first)
        var isBegun = !skipsPast
        var countsDue: ContinuousClock.Instant = .now
        while !Task.isCancelled {
            let injections: UInt64? = await nextEvent(client, &known)
            guard !Task.isCancelled else { return }
            let begin = ContinuousClock.now
            let isCounting: Bool = begin >= countsDue
            if isCounting { countsDue = begin + Self.countsInterval }
            // A restarted node must show that it still has its faults.
            let starts = notebook.startCount(of: node.name)
            if starts != known.starts { (known.faults, known.starts) = (known.pastFaults, starts) }
            for rollback in notebook.rollbacks.dropFirst(known.rollbacks) {
                (known.head, known.rollbacks) = (min(known.head, rollback.height), known.rollbacks + 1)
            }
            do throws(RPCClientError) {
                if !isBegun { known = try await past(of: node, client, in: era) }
                isBegun = true
                try await readChain(node, client, &known)
                if injections == nil ? isCounting : injections != known.injections,
                    await readRecords(node, client, known)
                {
                    known.injections = injections
                }
                tell(try await newNotices(client, &known), of: node)
                if readsCounts, isCounting { try await readCounts(node, client) }
            } catch {
                // It does not answer: then nothing was read, which counts against the run.
                if case .refused(let refusal) = error, !notebook.isResting(node.name) {
                    notebook.tell { $0.trouble("\(node.name): \(refusal)") }
                } else if case .malformed = error, !notebook.isResting(node.name) {
                    notebook.tell { $0.trouble("\(node.name): \(error)") }
                }
            }
            if isBegun, isCounting { readProcess(node) }
            let isFar = notebook.awaited.contains { ($0.height ?? 0) > known.head + Self.calmHeights }
            let rest = (isFar ? Self.calmInterval : Self.interval) - (ContinuousClock.now - begin)
            if rest > .zero { await pause(rest) }
        }
    }

    /// - Returns: The version of the node's injection records. Nil if it is down or busy, and must be polled.
    private func nextEvent(_ client: RPCClient, _ known: inout Known) async -> UInt64? {
        do throws(ChainError) {
            let event: EventCursor = try await client.cancellableResult(
                of: IncidentAPI.waitForEvent(known.eventCursor, readsCounts ? Self.countsInterval : Self.idleInterval)
            )
            known.eventCursor = event.cursor
            return event.injections
        } catch {
            known.eventCursor = nil
            return nil
        }
    }

    /// Returns whether the node has answered. An injection without records counts as not having occurred.
    private func readRecords(_ node: NodeRecord, _ client: RPCClient, _ known: Known) async -> Bool {
        do throws(ChainError) {
            let records: [InjectionRecord] = try await client.injectionRecords(of: node.address).filter {
                // A repeating order may have begun before the watch.
                ($0.height > known.past || $0.repeats) && $0.era >= known.era ?? 0
            }
            notebook.tell { $0.tell(records, of: node.address) }
            return true
        } catch {
            if case .malformed = error { notebook.tell { $0.trouble("\(node.name): \(error)") } }
            return false
        }
    }

    /// What the node has seen before the watch began.
    private func past(of node: NodeRecord, _ client: RPCClient, in era: UInt64?) async throws(RPCClientError) -> Known {
        let results: BatchResults = try await client.mixedBatch([EthAPI.blockNumber().raw, RangerAPI.status().raw])
        var known = Known()
        known.head = try results.value(of: EthAPI.blockNumber())
        known.past = known.head
        known.era = era
        known.faults = UInt64(try results.value(of: RangerAPI.status()).faultCount)
        known.pastFaults = known.faults
        _ = try await newNotices(client, &known)
        return known
    }

    // MARK: Blocks and faults

    private func readChain(_ node: NodeRecord, _ client: RPCClient, _ known: inout Known) async throws(RPCClientError) {
        let (height, newFaults) = (EthAPI.blockNumber(), RangerAPI.faults(known.faults, nil))
        let awaited = node.role == .council ? notebook.awaited.compactMap(\.height).min() : nil
        let rounds: RPCRequest<HeightSummary?>? = awaited.map { CouncilAPI.roundSummary(.height($0)) }
        let results: BatchResults = try await client.mixedBatch(
            [height.raw, newFaults.raw, rounds?.raw].compactMap(\.self))
        if let rounds, case let summary?? = try results.valueUnlessRefused(of: rounds) { tellRounds(summary) }
        let faults: [FaultReport] = try results.value(of: newFaults)
        tellFaults(faults, node, after: known)
        known.faults = faults.nextPosition(after: known.faults)
        let head: Height = try results.value(of: height)
        while known.head < head {
            let last = min(head, known.head + Self.blocksMax)
            guard try await readBlocks(known.head + 1...last, after: known.rollbacks, node, client) else { return }
            known.head = last
        }
        notebook.tell { $0.tellReading(of: .blocks, at: node.name) }
    }

    /// A round has begun for whoever has its proposal or has left the one before.
    private func tellRounds(_ summary: HeightSummary) {
        guard let latest = summary.rounds.last, latest.round > 0 || latest.proposed != nil else { return }
        notebook.tell { $0.tellProgress(to: summary.height, round: summary.isSealed ? nil : latest.round) }
    }

    private func tellFaults(_ faults: [FaultReport], _ node: NodeRecord, after known: Known) {
        notebook.tell { seen in
            // A node that has just come back is told old ones again.
            for fault in faults where fault.height > known.past {
                if let first = known.era, fault.era < first { continue }
                seen.tell(ObservedFault(fault, heldBy: node.name, at: seen.now))
            }
            seen.tellReading(of: .faults, at: node.name)
        }
    }

    /// - Returns: False if a rollback is under way. The blocks must be read again, because it may be refused.
    private func readBlocks(
        _ heights: ClosedRange<Height>, after rollbacks: Int, _ node: NodeRecord, _ client: RPCClient
    ) async throws(RPCClientError) -> Bool {
        let requests = heights.map { (hash: EthAPI.blockHash(at: $0), seals: CouncilAPI.certificate(.height($0))) }
        let results: BatchResults = try await client.mixedBatch(requests.flatMap { [$0.hash.raw, $0.seals.raw] })
        for (height, request) in zip(heights, requests) {
            let certificate: CommitCertificate? = try results.value(of: request.seals)?.certificate
            guard let hash = try results.value(of: request.hash) else { continue }
            let isCurrent: Bool = notebook.tellBlock(after: rollbacks) { seen in
                seen.tell(
                    Observations.Block(
                        node: node.name, at: seen.now, height: height, hash: hash,
                        round: certificate?.round ?? 0, sealers: certificate?.seals.map(\.validator) ?? []))
                seen.tellProgress(to: height, round: nil)
            }
            guard isCurrent else { return false }
        }
        return true
    }

    // MARK: Counts

    private func readCounts(_ node: NodeRecord, _ client: RPCClient) async throws(RPCClientError) {
        let conduct: NodeConduct = try await client.conduct(of: node.address)
        notebook.tell { seen in
            seen.tell(conduct)
            seen.tellReading(of: .scores, at: node.name)
        }
    }

    // MARK: Notices and process

    private func newNotices(_ client: RPCClient, _ known: inout Known) async throws(RPCClientError) -> [NoticeReport] {
        let notices: [NoticeReport] = try await client.call(IncidentAPI.notices(known.notice))
        known.notice = notices.last?.number ?? known.notice
        return notices
    }

    private func tell(_ notices: [NoticeReport], of node: NodeRecord) {
        notebook.tell { seen in
            for notice in notices { seen.tell(notice.sign, at: node.name) }
            seen.tellReading(of: .notices, at: node.name)
        }
    }

    private func readProcess(_ node: NodeRecord) {
        // In a container or on another machine it cannot be seen from here.
        guard let network = network.launched else { return }
        // A step may start or end the process while it is inspected, so this is asked before and after.
        let wasResting = notebook.isResting(node.name)
        guard let identity = network.process(node).identity, identity.state != .stopped else {
            guard !wasResting, !notebook.isResting(node.name) else { return }
            let last = LogTail(path: network.folder.logPath(of: node.name), lines: 1).lines.first ?? "no log"
            return notebook.tell { $0.trouble("\(node.name) exited unexpectedly: \(last)") }
        }
        notebook.measureMemory(of: node.name, identity)
    }
}

extension LabNotebook {
    /// A process that has ended leaves no reading, which fails the expectation that needs it.
    func measureMemory(of node: String, _ process: ProcessIdentity) {
        guard let memory = try? ThisMachine.processes.memory(of: process.id) else { return }
        tell { seen in
            seen.tell(Observations.Memory(node: node, at: seen.now, bytes: memory.resident))
            seen.tellReading(of: .memory, at: node)
        }
    }
}
