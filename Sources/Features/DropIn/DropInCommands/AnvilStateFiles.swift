import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Compression
import Configuration
import Incidents
import JSON
import Launcher
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import StateFiles
import Waiting

/// anvil's options for state files.
struct AnvilStateOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Continue the chain in this file.", valueName: "path"))
    var loadState: String?
    @Option(help: ArgumentHelp("Write the chain to this file periodically and at the end.", valueName: "path"))
    var dumpState: String?
    @Option(help: ArgumentHelp("Both --load-state and --dump-state. The file need not exist.", valueName: "path"))
    var state: String?
    @Option(name: [.customShort("s"), .long], help: ArgumentHelp("The time between two dumps.", valueName: "seconds"))
    var stateInterval: Int = 60
    @Flag(help: "Also write the states of recent blocks, for calls and traces after a restart.")
    var preserveHistoricalStates: Bool = false

    var isSaved: Bool { dumpState ?? state != nil }

    func validate() throws {
        try checkOption(stateInterval, 1...Int(Duration.settingMax.inSeconds), "state-interval")
        guard state == nil || loadState ?? dumpState == nil else {
            throw ValidationError("--state conflicts with --load-state and --dump-state")
        }
    }

    /// A directory, or a path that ends in a slash, stands for the state.json in it. A link stands for its target, which
    /// a dump must not replace.
    private static func file(_ path: String) -> String {
        let file: String = path.hasSuffix("/") || System.exists(path + "/.") ? path + "/state.json" : path
        return UserFile(file).isSpecial ? file : System.absolute(file)
    }

    /// Nil unless there is a large file to load.
    func loadingProgress() -> StateFileProgress? {
        guard let path = (loadState ?? state).map(Self.file), let size = FileVersion(of: path)?.size,
            size >= StateFileProgress.bytesMin
        else { return nil }
        let progress: StateFileProgress = .init("Loading \(path)")
        progress.report("reading \(size.counted("byte"))")
        return progress
    }

    /// Nil if there is nothing to load.
    func read() throws -> (path: String, dump: AnvilDump)? {
        guard let path = (loadState ?? state).map(Self.file), loadState != nil || System.exists(path) else {
            return nil
        }
        let bytes: Bytes = try SettingsFile.read(path, bytesMax: AnvilDump.fileBytesMax)
        do throws(JSONMismatch) { return (path, try AnvilDump(bytes)) } catch {
            throw TestnetError.operation("cannot load \(path)", reason: error.description)
        }
    }

    /// Removes the incomplete copies that killed processes have left beside the file.
    private static func removeDrafts(of path: String) {
        let directory: Substring = path[...(path.lastIndex(of: "/") ?? path.startIndex)]
        let prefix: String = path.dropFirst(directory.count) + SettingsFile.draftInfix
        for name in System.names(in: String(directory)) where name.hasPrefix(prefix) {
            guard let process = name.split(separator: "-").last.flatMap({ Int32($0) }) else { continue }
            if ProcessIdentity(running: process) == nil { System.removeFile(directory + name) }
        }
    }

    /// Nil if no dump is wanted. Throws now if a dump could not be written.
    func writer(recentBlocks: UInt64?) throws -> AnvilStateWriter? {
        guard let path = (dumpState ?? state).map(Self.file) else { return nil }
        if !UserFile(path).isSpecial {
            try System.makeDirectories(System.absolute(SettingsPath.resolve(".", besides: path)))
            Self.removeDrafts(of: path)
            let probe: String = "\(path)\(SettingsFile.draftInfix)\(ProcessInfo.processInfo.processIdentifier)"
            do throws(ConfigurationError) { try SettingsFile.write([], to: probe) } catch {
                throw TestnetError.operation("cannot write \(path)", reason: error.description)
            }
            System.removeFile(probe)
        }
        return AnvilStateWriter(
            file: SharedStateFile(path), interval: .seconds(stateInterval), withStates: preserveHistoricalStates,
            recentBlocks: recentBlocks)
    }
}

/// What blocks, cheat codes, resets and loads change. Unlike a dump, it is known before the first client connects.
struct ChainProgress: Equatable, Sendable {
    private let genesis: Hash32
    private var height: Height
    private var pendingCheatCodes: Bytes = []

    /// A journal without records has only its magic number.
    private static let emptyJournalBytes: Int = 8

    init(atGenesisOf network: LocalNetwork) throws {
        let genesis: Genesis = try network.genesis()
        (self.genesis, height) = (genesis.hash, genesis.height)
    }

    init(of node: NodeRecord, in network: LocalNetwork) async throws {
        try self.init(atGenesisOf: network)
        let settings: NodeConfiguration = try .init(file: network.folder.configPath(of: node.name))
        let journal: String = "\(settings.dataDirectory)/\(NodeConfiguration.overridesFile)"
        if System.exists(journal) {
            pendingCheatCodes = Bytes(
                try SettingsFile.read(journal, bytesMax: AnvilDump.fileBytesMax).dropFirst(Self.emptyJournalBytes))
        }
        height = try await network.chainClient(of: node).height()
    }
}

/// Replaces a state file with a whole dump, or leaves it as it is.
struct AnvilStateWriter: Sendable {
    let file: SharedStateFile
    let interval: Duration
    let withStates: Bool
    /// Empty blocks before this many latest ones are left out. Nil keeps all.
    let recentBlocks: UInt64?

    /// A cheat code, a rollback or a failover between two parts spoils a dump.
    private static let attemptsMax: Int = 3
    /// How long each attempt waits for a node, not counting the time of a reset or a load.
    private static let restartTimeout: Duration = .seconds(5)
    /// A dump has no deadline as long as its parts keep coming.
    private static let partTimeout: Duration = .seconds(60)
    /// A test framework may never read the pipe, so each report needs a quarter more than the last.
    private static let reportGrowthDivisor: Int = 4

    private var path: String { file.path }

    /// Runs until it is cancelled.
    func writePeriodically(from network: LocalNetwork, since initial: ChainProgress) async {
        while await Poll(every: interval).next() {
            do { try await write(from: network, since: initial) } catch {
                if !Task.isCancelled { warn(error.readableDescription) }
            }
        }
    }

    /// The network's directory is kept unless this succeeds with the data of all nodes.
    func writeLast(
        from temporary: TemporaryNetwork, since initial: ChainProgress, executable: String, showsProgress: Bool
    )
        async throws
    {
        var failure: TestnetError?
        do { try await temporary.wakeNodes(executable: executable) } catch { failure = error }
        try await write(from: LocalNetwork(temporary.folder), since: initial, showsProgress: showsProgress)
        if let failure {
            throw TestnetError.operation("\(path) may lack the latest blocks", reason: failure.description)
        }
        try temporary.markSaved()
    }

    private func write(from network: LocalNetwork, since initial: ChainProgress, showsProgress: Bool = false)
        async throws
    {
        let shown: StateFileProgress? = showsProgress ? .init("Saving \(path)") : nil
        for attempt in 1...Self.attemptsMax {
            var isDumped: Bool = false
            do {
                let node: NodeRecord = try await source(in: network)
                let text: Bytes = try await dump(of: network.chainClient(of: node, timeout: Self.partTimeout), shown)
                let progress: ChainProgress = try await .init(of: node, in: network)
                isDumped = true
                return try await file.save(text, isAsStarted: progress == initial)
            } catch {
                guard isDumped || attempt == Self.attemptsMax || Task.isCancelled else { continue }
                throw TestnetError.operation("the state was not written to \(path)", reason: error.readableDescription)
            }
        }
    }

    /// The node with the latest state that no node knows to be invalid.
    private func source(in network: LocalNetwork) async throws -> NodeRecord {
        let gate: WorkGate = .init(genesisPath: network.folder.genesisPath)
        var (diagnosis, end): (Diagnosis, ContinuousClock.Instant) = (
            await network.diagnosis(), .now + Self.restartTimeout
        )
        // The nodes are other processes, and do not announce that they answer again.
        while diagnosis.leader == nil, .now < end, await Poll(every: .milliseconds(100)).next() {
            // A load ends by itself if it makes no progress, unless its node is paused.
            if gate.isClosed, !network.record.nodes.contains(where: { network.process($0).state == .paused }) {
                end = .now + Self.restartTimeout
            }
            diagnosis = await network.diagnosis()
        }
        let stop: StopReport? = diagnosis.stop?.report
        guard diagnosis.branches == nil, let best = diagnosis.validSource, let node = network.records(of: [best]).first
        else {
            throw TestnetError.operation("no node has a valid state", reason: network.pastable(diagnosis.text))
        }
        if let stop { warn("\(path) gets the state of block \(stop.lastGoodHeight): \(stop.reason)") }
        for silent in diagnosis.survey.nodes where silent.failure != nil {
            warn("\(silent.name) does not answer, so \(path) gets the state of \(node.name)")
        }
        return node
    }

    private func dump(of chain: ChainClient, _ progress: StateFileProgress?) async throws -> Bytes {
        var (text, cursor): (Bytes, DumpCursor?) = ([], nil)
        var reportAt: Int = StateFileProgress.bytesMin
        repeat {
            let part: DumpPart = try await chain.request(CheatCodeAPI.dumpState(cursor, nil, withStates, recentBlocks))
            text += try gunzipped(part.text, limit: AnvilDump.fileBytesMax)
            cursor = part.next
            guard text.count >= reportAt else { continue }
            progress?.report("received \(text.count.counted("byte"))")
            reportAt = text.count + text.count / Self.reportGrowthDivisor
        } while cursor != nil
        return text
    }
}
