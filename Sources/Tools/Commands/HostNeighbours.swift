import Chain
import ChainClient
import Configuration
import EthRPC
import Health
import Launcher
import NodeAPI
import NodeHost
import Primitives
import Synchronization
import Waiting

/// The test network that a node was launched in, as JSON-RPC asks for it.
final class HostNeighbours: LaunchedNetwork {
    private let begun: LocalNetwork
    private let name: String
    private let commands: CommandRun
    /// Every cheat code needs the record, and parsing it takes far longer than reading it.
    private let parsed: Mutex<(file: Bytes, network: LocalNetwork)?> = Mutex(nil)
    private let wasStartedByLauncher: Atomic<Bool> = Atomic(false)
    private let healthChecks: SharedWork<HealthReport?> = SharedWork()

    /// nil where the node belongs to no network of a launcher.
    init?(name: String, keyPath: String) {
        guard let network = LocalNetwork(ofKey: keyPath, named: name) else { return nil }
        (begun, self.name) = (network, name)
        commands = CommandRun(network, askedOf: name)
    }

    /// As it is now: nodes come and go.
    private var network: LocalNetwork {
        guard let file = try? SettingsFile.read(begun.folder.recordPath) else { return begun }
        return parsed.withLock { known in
            if known?.file != file, let network = try? LocalNetwork(begun.folder) { known = (file, network) }
            return known?.network ?? begun
        }
    }

    /// Started or not.
    var roster: [RosterEntry] { network.roster }

    /// A supervisor or a container leaves no process id.
    var hasOwnProcesses: Bool {
        if wasStartedByLauncher.load(ordering: .relaxed) { return true }
        guard NodeProcess(name, in: begun.folder).state == .running else { return false }
        wasStartedByLauncher.store(true, ordering: .relaxed)
        return true
    }

    func absence(of process: LaunchedProcess) -> ProcessAbsence? {
        guard hasOwnProcesses else { return .unknown }
        return switch NodeProcess(process.name, in: NetworkFolder(process.network)).state {
        case .running: nil
        case .paused: .paused
        case .stopped: .stopped
        }
    }

    var linkOrders: [LinkOrder] {
        Links(network).faults(of: name).map { peer, fault in
            LinkOrder(
                node: peer, isCut: fault.isCut, delayMilliseconds: UInt64(fault.delay.inMilliseconds),
                jitterMilliseconds: UInt64(fault.jitter.inMilliseconds), lossPercent: fault.lossPercent)
        }
    }

    var impersonationPath: String? { begun.record.hosts == nil ? begun.folder.impersonationPath : nil }

    var descendants: [LaunchedChain] {
        // A chain whose files cannot be read cannot run either.
        begun.folder.descendants.compactMap { name, folder in
            guard let network = try? LocalNetwork(folder), let genesis = try? network.genesis() else { return nil }
            return LaunchedChain(
                name: name, directory: folder.path, rules: genesis.rules, roster: network.roster)
        }
    }

    var routerEndpoint: Endpoint { network.routerEndpoint }

    var deletedChainsPath: String { begun.folder.top.deletedChainsPath }

    var featureCommands: [String] { Feature.installed.flatMap { $0.dashboardCommands } }

    /// Longer than for `status`, because dashboards and metrics also ask while the machine is overloaded.
    private static let silenceMax: Duration = .seconds(4)

    func health() async -> HealthReport? {
        await healthChecks.result { [self] in
            let health: NetworkHealth = await NetworkHealth(
                of: hasOwnProcesses ? network : network.supervised, silenceMax: Self.silenceMax)
            return health.statuses.contains { $0.node.name == name && $0.height != nil } ? health.report : nil
        }
    }

    func nodes() async -> [NetworkNode] {
        let areProcesses = await canRun()
        let network = network
        return network.record.nodes.map { node in
            NetworkNode(
                name: node.name, role: node.role.rawValue, address: node.address, account: node.rewardAddress,
                url: node.url,
                process: areProcesses ? network.process(node).state.rawValue : nil)
        }
    }

    func links() async -> [NetworkLink] {
        network.disturbedLinks.map { edge, disturbance in
            NetworkLink(
                one: edge.low, other: edge.high, isCut: disturbance.isCut,
                delayMilliseconds: UInt64(disturbance.delay.inMilliseconds), lossPercent: disturbance.lossPercent)
        }
    }

    func children() async -> [NetworkChild] {
        begun.folder.children.compactMap { name, folder in
            guard let record = try? folder.record(), let first = record.nodes.first else { return nil }
            return NetworkChild(name: name, chainID: record.chainID, url: first.url)
        }
    }

    func canRun() async -> Bool { hasOwnProcesses }

    /// Clients wait for their answers no longer than 30 s.
    private static let deadline = Duration.seconds(20)

    func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal> {
        guard await canRun() else {
            return .failure(
                FaultRefusal("this node was not started by `firetower up`, so it cannot control other nodes"))
        }
        do throws(TestnetError) {
            let outcome = try await commands.run(words, within: Self.deadline)
            return .success(NetworkOutcome(exitCode: outcome.exitCode, text: outcome.text))
        } catch {
            return .failure(FaultRefusal("\(error.readableDescription)"))
        }
    }
}

extension LocalNetwork {
    fileprivate var roster: [RosterEntry] {
        record.nodes.map {
            RosterEntry(
                LaunchedProcess($0.name, in: folder.path), address: $0.address, isRanger: $0.role == .ranger,
                rpc: $0.rpc, listen: $0.listen)
        }
    }
}
