internal import Chain
internal import ChainAccess
internal import ChainClient
public import Configuration
internal import JSON
public import Primitives
internal import ToolProfiles

/// Brings a network up: makes it where there is none, starts what is stopped, waits until it seals blocks.
public struct Up: Sendable {
    public let folder: NetworkFolder
    public let executable: String
    /// How long nodes may make no progress; nil is a minute more than what their blocks take.
    public let deadline: Duration?

    public init(_ folder: NetworkFolder, executable: String, deadline: Duration? = nil) {
        self.folder = folder
        self.executable = executable
        self.deadline = deadline
    }

    /// What the user asked for by name; nil is "whatever the network has", or the default for a new one.
    ///
    /// Each setting of the `SettingTable` is a property, which overrides the manifest. A `basePort` of 0 finds free
    /// ports for a new network, and leaves an existing one its own.
    @dynamicMemberLookup
    public struct Wishes: Sendable {
        public var manifest: TestnetManifest?
        /// The chain that a new one is to stand below.
        public var parent: Placement?
        package var options: SettingValues = .init()
        /// Whether an existing network gets further nodes if more validators or rangers are asked for.
        package var addsNodes: Bool = false
        /// Whether the nodes are to run in a cluster, whose other pods can reach them.
        package var isForCluster: Bool = false

        public init() {}

        public subscript<Scope, Value>(dynamicMember property: KeyPath<SettingTable, Setting<Scope, Value>>) -> Value? {
            get { options[given: property] }
            set { options[given: property] = newValue }
        }

        /// For a setting that is optional itself, nil also means that no value is requested.
        public subscript<Scope, Value>(dynamicMember property: KeyPath<SettingTable, Setting<Scope, Value?>>) -> Value?
        {
            get { options[given: property].flatMap { $0 } }
            set { options[given: property] = newValue.map { .some($0) } }
        }

        /// The manifest of a new network.
        public var merged: TestnetManifest {
            var merged = manifest ?? TestnetManifest()
            if let tool = self.tool { merged.emulate(tool) }
            if let parent { merged.stand(below: parent) }
            merged.apply(options)
            // The option only enables an economy. Its rules come from the manifest, if that has any.
            if let rules = manifest?.economy { merged.economy = rules }
            merged.takeToolGasLimit()
            merged.emptyBlockPeriod = merged.emptyBlockPeriod.map { max($0, merged.blockTime) }
            return merged
        }
    }

    public enum Outcome: Sendable {
        case alreadyRunning
        /// All nodes have block 1. `startToBlock` runs from the start of the first process; `height` is the
        /// block awaited: 1 on a new network, else the one after the highest head found.
        case started(resumed: Bool, height: Height, startToBlock: Duration)
    }

    /// - Parameter report: Is given one line for each step.
    /// - Throws: `.interrupted` where the task was cancelled. Whatever is thrown, what was started is stopped again,
    ///   but for `.silentCouncil` and a shard without a new block, which recover only while nodes run.
    public func run(
        _ wishes: Wishes, report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> (network: LocalNetwork, outcome: Outcome) {
        let (network, outcome, prefix) = try await startUnderLock(wishes, report)
        if let prefix, let hash = wishes.merged.fork?.transactionHash {
            try await network.replay(prefix, upTo: hash, report)
        }
        guard case .started(let resumed, let height, let elapsed) = outcome, try network.isShard() else {
            return (network, outcome)
        }
        // The next block may need the reserve committee. The router starts that, and takes the folder's lock for it.
        let (begin, deadline): (ContinuousClock.Instant, Duration) = (.now, try timeout(for: network))
        try await network.reportingDiagnosis(to: report) { () throws(TestnetError) in
            for ranger in network.reachable(network.record.rangers) {
                guard let identity = network.process(ranger).identity else { continue }
                try await Readiness(network: network, report: report)
                    .wait(for: ranger, identity, height: height, within: deadline)
            }
        }
        let current: LocalNetwork = try await requireRunning(network.record.nodes, within: deadline)
        guard !Task.isCancelled else {
            throw .interrupted(running: current.runningNodes.map(\.name), directory: folder.path)
        }
        return (current, .started(resumed: resumed, height: height, startToBlock: elapsed + (.now - begin)))
    }

    /// Throws if one of a shard's nodes has died, unless the reserve has replaced it.
    ///
    /// - Returns: The shard with its present validators.
    private func requireRunning(_ nodes: [NodeRecord], within deadline: Duration) async throws(TestnetError)
        -> LocalNetwork
    {
        let lock = try await FolderLock.waiting(for: folder, within: deadline)
        defer { _ = lock }
        let current: LocalNetwork = try LocalNetwork(folder)
        for node in current.record.nodes where nodes.contains(node) && current.process(node).state == .stopped {
            throw .died(node: node.name, log: current.process(node).log)
        }
        return current
    }

    private func timeout(for network: LocalNetwork) throws(TestnetError) -> Duration {
        if let deadline { deadline } else { try network.blockIntervalMax() * 2 + Readiness.deadline }
    }

    /// Refuses an existing network that a supervisor runs, before any of its files is changed.
    private func takeOver(_ wishes: Wishes, _ report: (String) -> Void) async throws(TestnetError) {
        var network: LocalNetwork = try .init(folder)
        if try await network.hasStoppedContainers(checksPorts: wishes.basePort == nil) {
            try network.requireNodeDirectories()
            try network.leaveContainers()
            report("this starts the nodes on this machine; repeat `prepare` before you start them in containers again")
            network = try .init(folder)
        }
        // Nodes on other hosts may have taken their directories along.
        if network.record.hosts == nil { try network.requireNodeDirectories() }
        var record: NetworkRecord = network.record
        // A manifest may move the nodes back to this machine.
        if record.hosts != nil, wishes.manifest == nil || wishes.merged.hosts != nil {
            try network.requireOwnProcesses(to: "start the nodes")
        }
        try folder.requireNoUnmanaged(among: record.nodes.map(\.name), to: "start the nodes", instead: "up")
        // On other ports, a copy of a network may run beside the original.
        if wishes.manifest == nil, wishes.basePort == nil, network.runningNodes.isEmpty, await network.runsOnCopies() {
            throw try await network.observed().location.refusal(to: "start the nodes", instead: "up")
        }
        try await folder.endStrays(report)
        guard record.hosts == nil, let supervisor = record.supervisor else { return }
        report("this starts the nodes on this machine, independently of any that \(supervisor.kind) runs")
        record.supervisor = nil
        try configured { () throws(ConfigurationError) in try record.write(to: folder) }
    }

    /// For a shard, it returns as soon as the nodes respond.
    private func startUnderLock(
        _ wishes: Wishes, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> (network: LocalNetwork, outcome: Outcome, prefix: BlockPrefix?) {
        var wishes = wishes
        if wishes.basePort == 0 {
            wishes.basePort =
                try folder.holdsNetwork()
                ? nil : folder.freeBasePort(nodes: wishes.merged.council + wishes.merged.rangers)
        }
        if try folder.holdsNetwork() {
            // Before the lock, which a migration takes itself.
            _ = try folder.record()
        } else {
            if let stranded = folder.strandedChain { throw stranded }
            guard wishes.merged.hosts == nil else {
                throw .operation(
                    "cannot start the nodes",
                    reason: "the manifest assigns them to separate hosts; see `prepare --help`")
            }
            _ = try Provision.mnemonic(of: folder.decidingAccess(wishes).merged)
            try Provision.checkFees(of: wishes.merged)
            try Provision.checkEmulation(of: wishes.merged)
            try Provision.checkShards(of: wishes.merged)
            try Provision.checkCombinations(in: wishes.merged)
            try await makeRoom(for: wishes.merged, report)
        }
        try folder.make()
        let lock = try FolderLock(folder)
        defer { _ = lock }
        // Asked again: another launcher may have made it before the lock was ours.
        let isThere = try folder.holdsNetwork()
        try folder.ignoreInGit()
        if isThere { try await takeOver(wishes, report) }
        if isThere, let fork = wishes.merged.fork { try await LocalNetwork(folder).requireOrigin(at: fork) }
        let (network, prefix): (LocalNetwork, BlockPrefix?) =
            try isThere ? (LocalNetwork(folder).changed(to: wishes, report), nil) : await pinAndCreate(wishes, report)
        try network.requireOwnProcesses(to: "start the nodes")
        let (stopped, moved): ([NodeRecord], [String]) = await network.nodesToStart(report)
        // A launcher that was killed leaves this file, and nodes that run but may not be ready.
        let marker: String = "\(folder.directory(of: network.record.nodes[0].name))/starting"
        let starting: [NodeRecord] =
            System.exists(marker) ? network.record.nodes.filter { !moved.contains($0.name) } : stopped
        if starting.isEmpty { return (network, .alreadyRunning, nil) }
        let isWhole = stopped.count == network.record.nodes.count
        if isThere {
            try MachineRequirements.check(nodes: network.record.nodes.count)
            try await PortClaim.check(PortClaim.all(of: stopped, in: folder), canMove: isWhole, isNew: false, report)
        }
        if isWhole {
            try await network.removeTwins()
            try folder.removeTransientState()
        } else if !stopped.isEmpty {
            report("starting the stopped nodes: \(stopped.map(\.name).listing)")
        }
        try configured { () throws(ConfigurationError) in try SettingsFile.write([], to: marker) }
        defer { for file in [marker, folder.replayMarkerPath] { System.removeFile(file) } }
        try folder.holdFirstBlock(for: prefix)
        do throws(TestnetError) {
            let outcome = try await network.reportingDiagnosis(to: report) { () throws(TestnetError) in
                try await start(starting, of: network, resumed: isThere, report)
            }
            return (network, outcome, prefix)
        } catch {
            if case .silentCouncil = error { throw error }
            await network.stopAfterFailure(stopped, report)
            guard case .interrupted = error else { throw error }
            throw .interrupted(running: network.runningNodes.map(\.name), directory: folder.path)
        }
    }

    /// Makes the network's folder with keys, genesis and configurations, and starts nothing.
    public func prepare(_ wishes: Wishes, report: (String) -> Void) throws(TestnetError) -> LocalNetwork {
        if try folder.holdsNetwork() { _ = try folder.record() }
        try folder.make()
        let lock = try FolderLock(folder)
        defer { _ = lock }
        try folder.ignoreInGit()
        if try folder.holdsNetwork() { return try LocalNetwork(folder).changed(to: wishes, report) }
        try folder.removeRemains()
        return try create(folder.decidingAccess(wishes).merged, report)
    }

    /// Sees to it that a new network can have its ports, before anything of it is written.
    private func makeRoom(
        for manifest: TestnetManifest, _ report: @Sendable (String) -> Void
    ) async throws(TestnetError) {
        try MachineRequirements.check(nodes: manifest.council + manifest.rangers)
        try await folder.endStrays(onlyDeleted: true, report)
        try await PortClaim.check(PortClaim.all(of: manifest), canMove: true, isNew: true, report)
        let nodes = manifest.council + manifest.rangers
        if let warning = Ports(base: manifest.basePort).warning(nodes: nodes) { report(warning) }
    }

    private func pinAndCreate(_ wishes: Wishes, _ report: (String) -> Void) async throws(TestnetError) -> (
        LocalNetwork, BlockPrefix?
    ) {
        // A fork that was pinned before may have its cache in this directory, and a state file its archive.
        if wishes.merged.pinned == nil, wishes.merged.continuation.start.stateFile == nil { try folder.removeRemains() }
        let manifest: TestnetManifest = try await OriginPinning.pin(folder.decidingAccess(wishes).merged, in: folder)
        for line in manifest.pinned.map({ $0.notes + $0.warnings.map { "Warning: \($0)" } }) ?? [] { report(line) }
        return (try create(manifest, report), manifest.pinned?.prefix)
    }

    private func create(_ manifest: TestnetManifest, _ report: (String) -> Void) throws(TestnetError) -> LocalNetwork {
        let record = try Provision(manifest, in: folder).write(timestampMilliseconds: System.wallMilliseconds())
        report(
            "created \(folder.path): \(manifest.council.counted("validator")), \(manifest.rangers.counted("ranger")), "
                + (manifest.shards.map { "\($0) shards, " } ?? "") + "block time \(manifest.blockTime.text)"
                + (manifest.tool.map { ", like \($0)" } ?? ""))
        return LocalNetwork(folder: folder, record: record)
    }

    private func start(
        _ nodes: [NodeRecord], of network: LocalNetwork, resumed: Bool, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Outcome {
        let clock = ContinuousClock()
        let begin = clock.now
        var identities: [String: ProcessIdentity] = [:]
        let shared: StartProgress? = .init(nodes: nodes.count)
        let reporting: Task<Void, Never>? = shared?.reporting(to: report)
        defer { reporting?.cancel() }
        for node in nodes {
            identities[node.name] = try network.process(node).start(executable: executable)
        }
        report("started \(nodes.map { $0.name + (shared == nil ? " (\(identities[$0.name]?.id ?? 0))" : "") }.listing)")
        let syncProgress: Task<Void, Never> = network.showSyncProgress()
        defer { syncProgress.cancel() }
        let processes = identities
        let readiness = Readiness(network: network, sharing: shared, report: report)
        let deadline = try timeout(for: network)
        let waitFor = { @Sendable (node: NodeRecord, height: Height) async throws(TestnetError) in
            guard let identity = processes[node.name] else { return }
            try await readiness.wait(for: node, identity, height: height, within: deadline)
            guard !Task.isCancelled else { throw .interrupted(running: [], directory: network.folder.path) }
        }
        // A resumed network has block 1 on disk: it is up once it seals another block, or waits for somebody to want one.
        let (isIdle, hasNoInterval) = (try network.sealsOnlyTransactions(), try network.startsWithoutInterval())
        let newBlocks: Height = isIdle || hasNoInterval ? 0 : 1
        var target = try network.genesis().height + newBlocks
        let awaited: [NodeRecord] = try network.isShard() ? [] : nodes
        let requestsBlock: Bool = try newBlocks > 0 && !awaited.isEmpty ? network.canSkipIdlePeriod() : false
        if resumed || requestsBlock {
            _ = try await together(nodes) { node throws(TestnetError) in try await waitFor(node, 0) }
        }
        if resumed { target = await network.heightToAwait(afterStarting: nodes, newBlocks: newBlocks) }
        if requestsBlock {
            // The barrier makes the nodes connect at once. The one at the end reports a failure.
            _ = try? await network.barrier(timeout: network.blockIntervalMax())
            try await network.requestBlock(target, through: nodes[0])
        }
        let height = target
        _ = try await together(awaited) { node throws(TestnetError) in
            try await waitFor(node, height)
            let progress = try await network.progress(of: node, at: height)
            shared?.noteReady(node.name)
            guard shared == nil || !progress.hasBlock else { return }
            report("\(progress.text) after \((clock.now - begin).seconds(digits: 2)) s")
        }
        let elapsed: Duration = clock.now - begin
        do throws(TestnetError) {
            if !awaited.isEmpty { try await network.barrier(awaiting: awaited, timeout: self.deadline) }
        } catch {
            throw Task.isCancelled ? .interrupted(running: [], directory: network.folder.path) : error
        }
        return .started(resumed: resumed, height: height, startToBlock: elapsed)
    }
}

extension LocalNetwork {
    /// Stops the nodes of a failed start, also when this task was cancelled. The folder and its logs stay.
    func stopAfterFailure(_ nodes: [NodeRecord], _ report: (String) -> Void) async {
        let failure = await Task.detached { () -> TestnetError? in
            do throws(TestnetError) { _ = try await stopAll(nodes) } catch { return error }
            return nil
        }.value
        if let failure { report("could not stop all nodes that this command started: \(failure)") }
    }
}
