import Calls
import Chain
import ChainClient
import ChainRPC
import Configuration
import EVM
import EthRPC
import EthereumChain
import Follower
import JSON
import Launcher
import Logging
import NIOCore
import NIOPosix
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import Storage
import Waiting

/// A network that is being followed: its chain on disk, what does not agree, and whoever reads both.
actor FollowRun {
    private let subject: AuditSubject
    private let folder: String
    private let follower: Follower
    private let board: FollowBoard
    private let log: Logger
    private var server: RPCServer?
    private var notice: DiscrepancyNotice?
    private let events: AsyncStream<FollowEvent>
    private let sink: AsyncStream<FollowEvent>.Continuation
    /// One JSON object a line.
    private let findings: LineFile
    /// By key, the findings that were reported before, also by an earlier run, and their lines in the file.
    private var told: [Discrepancy: (finding: Discrepancy, line: Bytes)]
    /// How many of them are of earlier runs.
    private var earlierCount: Int
    /// Those that the user's programs have not been told.
    private var untold = 0
    private var lastLine = ContinuousClock.now

    /// - Parameter state: A file with all accounts after some block, from which on blocks are executed.
    init(
        _ subject: AuditSubject, startingFrom state: String?, from nodes: [RemoteNode], in folder: String?,
        _ options: FollowOptions, _ log: Logger
    ) throws {
        self.folder = FollowedFolder(folder, ofChain: subject.network.chainID).path
        if let name = FollowedFolder(self.folder).obstacle {
            throw TestnetError.operation(
                "cannot store the chain in \(self.folder)",
                reason: "it contains \(name.hasSuffix(".json") ? "a network" : name); choose another --dir")
        }
        self.log = log
        let path = FollowedFolder(self.folder).chainPath
        var subject = subject
        if let state, FileManager.default.fileExists(atPath: path) {
            log.info("resuming from \(path); \(state) is only read at the first start")
        } else if let state {
            try subject.start(fromStateIn: state)
        }
        self.subject = subject
        findings = try LineFile(FollowedFolder.findingsName, in: self.folder)
        try FollowedFolder(self.folder).update { ($0.url, $0.unverified) = (nil, nil) }
        let earlier = try findings.lines()
        earlierCount = earlier.count
        let name = findings.path
        let known = try earlier.map { try Discrepancy(line: $0, of: name) }
        told = Dictionary(zip(known, earlier).map { ($0.key, ($0, $1)) }) { first, _ in first }
        var options: FollowOptions = options
        options.unconfirmed = known.filter { $0.isUnconfirmed(under: subject.rulesDigest) }
        board = FollowBoard(told: earlier)
        let (events, sink) = AsyncStream.makeStream(of: FollowEvent.self)
        (self.events, self.sink) = (events, sink)
        let board = board
        let thread = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        do {
            follower = try Follower(
                subject.network, from: nodes, keeping: path, options, on: thread.executor,
                migrating: { Console.complain("\($0)\n") }
            ) { event in
                board.take(event)
                sink.yield(event)
            }
        } catch {
            guard case .otherChain = error, !subject.network.isExecuted else { throw error }
            throw TestnetError.operation(
                "cannot resume the audit in \(self.folder)",
                reason: "it started from another block; repeat its --from and --genesis, or choose another --dir")
        }
        try FollowedFolder(self.folder).markRunning()
        if case .kaia = subject.network, case let start = subject.network.start {
            try FollowedFolder(self.folder).update { $0.start = start }
        }
    }

    func notify(webhook: String?, command: String?) throws {
        notice = try DiscrepancyNotice(webhook: webhook, command: command, log: "\(folder)/command.log")
    }

    /// Serves what was checked.
    func serve(at endpoint: Endpoint) async throws {
        var readers: [StoreReader] = []
        for _ in 0..<Crew.threadCount { readers.append(try await follower.reader()) }
        var configuration = RPCConfiguration(
            port: endpoint.port, clientVersion: "Firetower/\(Release.version)/follow",
            profile: profile)
        (configuration.host, configuration.checksOthers) = (endpoint.host, true)
        configuration.featureMethods = Feature.installed.compactMap(\.methodsWithoutNode)
        let chain = chain(StoreReaderPool(readers: readers) { [log] in log.error("cannot read the chain: \($0)") })
        let node: FollowedNode = .init(
            board: board, unexecutedAfter: subject.network.isExecuted ? nil : subject.network.start)
        let server = try await RPCServer.start(
            configuration, chain: chain, node: node, events: board.events)
        self.server = server
        let url = "http://\(Endpoint(host: endpoint.host, port: server.port))"
        try FollowedFolder(folder).update { $0.url = url }
        log.info("serving JSON-RPC at \(url)")
    }

    private var profile: ChainProfile {
        switch subject.network {
        case .ethereum(let network): ChainProfile(network.rules)
        case .council(let chain): ChainProfile(chain)
        // Only the chain id is used, because there is no state to run calls on.
        case .kaia:
            ChainProfile(
                EthereumRules(
                    chainID: subject.network.chainID, phases: [.init(activation: 0, fork: .cancun, blobs: .none)]))
        }
    }

    private func chain(_ readers: StoreReaderPool) -> any ChainReader {
        let board = board
        return switch subject.network {
        case .ethereum(let network): FollowedChain(network: network, board: board, readers: readers)
        case .council(let chain): readers.reader(of: chain, head: { board.written }, rollbacks: { board.rollbacks })
        case .kaia: UnexecutedChain(board: board, readers: readers)
        }
    }

    /// Follows the network until its end is reached or the task is cancelled.
    func follow() async throws -> FollowEnd {
        let (notices, notify) = AsyncStream.makeStream(of: Bytes.self)
        let notifying = Task { for await line in notices { await send(line) } }
        let telling = Task { await tell(notify) }
        defer {
            sink.finish()
            notify.finish()
            notifying.cancel()
        }
        let end = try await follower.run()
        sink.finish()
        await telling.value
        await waitForNotices()
        return end
    }

    /// At the end the user's programs have so long to hear of everything.
    private static let noticeDeadline = Duration.seconds(60)

    private func waitForNotices() async {
        if await Poll(every: .milliseconds(10), atMost: Self.noticeDeadline).until({ untold == 0 }) { return }
        log.error(
            "timed out before the webhook or command received \(untold.counted("finding")); see \(findings.path)"
        )
    }

    private func send(_ line: Bytes) async {
        for trouble in await notice?.send(line) ?? [] { log.error("\(trouble)") }
        untold -= 1
    }

    func stop() async { await server?.stop() }

    /// Also leaves for `status` what was not verified.
    func report(_ end: FollowEnd, _ options: FollowOptions) throws -> AuditReport {
        let sentences = try board.told.map { try Discrepancy(line: $0, of: findings.path).text }
        // A later run resumes after these blocks.
        let lacksReceipts: Bool = try end.lacksReceipts || FollowedFolder(folder).record().lacksReceipts
        let report = AuditReport(
            subject: subject, end: end, last: options.last, compares: options.compares, findings: sentences,
            earlierCount: earlierCount, lacksReceipts: lacksReceipts && options.compares != .none)
        try FollowedFolder(folder).update {
            ($0.url, $0.unverified, $0.lacksReceipts) = (nil, report.unverified, lacksReceipts)
        }
        try FollowedFolder(folder).markEnded()
        return report
    }

    // MARK: Telling

    /// Between two lines about progress.
    private static let linePause = Duration.seconds(5)

    private func tell(_ notify: AsyncStream<Bytes>.Continuation) async {
        for await event in events {
            switch event {
            case .reached(let progress): tell(progress)
            case .restarted:
                log.notice("earlier findings are from another genesis or profile, so the audit starts again")
            case .withdrawn(let finding): withdraw(finding)
            case .rolledBack(let progress):
                log.notice("the chain has rolled back, and the audit resumes from block \(progress.height)")
            case .unverified(let blocks): tell(blocks)
            case .waiting(let node, let reason): log.warning("waiting for \(node): \(reason)")
            case .found(let finding):
                guard let line = tell(finding) else { continue }
                untold += 1
                notify.yield(line)
            }
        }
    }

    private func tell(_ blocks: UnverifiedBlocks) {
        log.warning("\(blocks) The audit continues, and will not exit with 0.")
        do { try FollowedFolder(folder).update { $0.unverified = blocks.description } } catch {
            log.error("cannot record the unverified blocks for `status`: \(error.readableDescription)")
        }
    }

    private func tell(_ progress: FollowProgress) {
        guard progress.height < progress.head, ContinuousClock.now - lastLine > Self.linePause else { return }
        lastLine = .now
        log.info("verified block \(progress.height) of \(progress.head)")
    }

    /// Removes an earlier finding, and its bundle.
    private func withdraw(_ finding: Discrepancy) {
        guard let line = told.removeValue(forKey: finding.key)?.line else { return }
        earlierCount -= 1
        log.warning(
            "the earlier finding about block \(finding.height) does not hold under these rules, and is withdrawn")
        do {
            try replace(line, by: nil)
            if finding.bundlePath != nil { try SettingsFile.remove(bundlePath(at: finding.height)) }
        } catch {
            log.error("cannot withdraw an earlier finding: \(error.readableDescription)")
        }
    }

    private func replace(_ line: Bytes, by new: Bytes?) throws {
        board.replace(line, by: new)
        try SettingsFile.write(board.told.flatMap { $0 + [UInt8(ascii: "\n")] }, to: findings.path)
    }

    private func bundlePath(at height: Height) -> String { "\(folder)/block-\(height).bundle" }

    /// - Returns: What it is as JSON; nil where it was told before.
    private func tell(_ finding: Discrepancy) -> Bytes? {
        log.error("\(finding.sentence)")
        // One height can have an invalid block and several conflicts.
        let conflictPath: String = "\(folder)/conflict-\(finding.height)-\(finding.block.hex.prefix(10)).bundle"
        let file = finding.bundle.map { _ in finding.kind == .history ? conflictPath : bundlePath(at: finding.height) }
        var stored: Discrepancy = finding
        stored.bundlePath = file
        stored.rulesDigest = subject.rulesDigest
        if case .ethereum(let network) = subject.network { stored.clientProfile = network.profile }
        let line = stored.json.json()
        let earlier: (finding: Discrepancy, line: Bytes)? = told[finding.key]
        if let earlier, earlier.finding.rulesDigest == stored.rulesDigest { return nil }
        told[finding.key] = (stored, line)
        if earlier == nil { board.tell(line) }
        do {
            if let file, let bundle = finding.bundle { try SettingsFile.write(bundle, to: file) }
            if let earlier { try replace(earlier.line, by: line) } else { try findings.append(line) }
        } catch {
            log.error("cannot save the finding: \(error.readableDescription)")
        }
        return earlier == nil ? line : nil
    }
}
