import Chain
import ChainClient
import Configuration
import EthRPC
import Health
import Incidents
import Launcher
import LinkModel
import NodeAPI
import NodeHost
import Primitives
import RPCServer

/// The test network that a node was launched in, as JSON-RPC asks for it.
final class HostNeighbours: LaunchedNetwork {
    private let own: OwnNetwork
    private let service: RosterService
    private let dataDirectory: String
    private let hosted: HostedCommands
    private let commands: CommandRun?
    private let verdicts: VerdictService
    private let savepointMethods: [RPCMethod]

    init(_ own: OwnNetwork, _ settings: NodeConfiguration) {
        (self.own, service, dataDirectory) = (own, RosterService(own, settings), settings.dataDirectory)
        (hosted, verdicts) = (HostedCommands(own), VerdictService(own))
        commands = own.members.local.map { CommandRun($0, askedOf: own.name) }
        savepointMethods =
            settings.allowFaultInjection && settings.parentNode == nil ? [Savepoints.method(of: own)] : []
    }

    private var network: any NetworkView { own.members }
    private var name: String { own.name }

    var methods: [RPCMethod] { service.methods + [verdicts.method] + savepointMethods }
    var directory: String? { own.folder?.path }
    var serviceDirectory: String { own.serviceFolder.path }
    var roster: [RosterEntry] { network.entries(of: Links(network).nodes(seenBy: name)) }
    var hasOwnProcesses: Bool { own.isLaunched }

    func lists(_ address: Address) -> Bool { network.record.nodes.contains { $0.address == address } }

    func address(ofMember path: String) throws -> RPCAddress {
        let names: [Substring] = path.split(separator: "/")
        let parent: String? = names.count > 1 ? names.dropLast().joined(separator: "/") : nil
        let network: any NetworkView = network
        if parent == network.location.child, names.last == name[...] { return RPCAddress(own.endpoint) }
        if let parent, parent != network.location.child, try !network.chain(at: nil).descendantNames.contains(parent) {
            throw TestnetError.operation("cannot find the member", reason: "the network has no such chain")
        }
        let chain: any NetworkView = parent == network.location.child ? network : try network.chain(at: parent)
        if path == NetworkFolder.routerName, try chain.rules().shards != nil { return chain.routerAddress }
        return chain.address(of: try chain.record.node(String(names.last ?? "")))
    }

    func followLinkFaults(_ apply: ([LinkOrder]) async -> Void, onError report: (String) -> Void) async {
        await service.followLinkFaults(apply, onError: report)
    }

    func absence(of process: LaunchedProcess) -> ProcessAbsence? {
        guard hasOwnProcesses else { return .unknown }
        return switch NodeProcess(process.name, in: NetworkFolder(process.network)).state {
        case .running: nil
        case .paused: .paused
        case .stopped: .stopped
        }
    }

    var linkOrders: [LinkOrder] { network.launched.map { Links($0).orders(for: name) } ?? [] }

    var impersonationPath: String? { network.launched?.folder.impersonationPath }
    var voteLogsPath: String? { network.launched?.folder.voteLogsPath }

    var descendants: [LaunchedChain] {
        let network: any NetworkView = network
        // A chain whose files cannot be read cannot run either.
        return network.descendantNames.compactMap { name in
            guard let chain = try? network.descendant(name), let rules = try? chain.rules() else { return nil }
            let directory: String? = (try? own.serviceFolder.child(name).path).flatMap { System.exists($0) ? $0 : nil }
            return LaunchedChain(
                name: name, directory: directory, rules: rules, roster: chain.entries(of: chain.record.nodes))
        }
    }

    var routerEndpoint: Endpoint { network.routerEndpoint }

    var deletedChainsPath: String { (own.folder?.top ?? NetworkFolder(dataDirectory)).deletedChainsPath }

    var featureCommands: [String] { Feature.installed.flatMap { $0.dashboardCommands } }

    func absentNode(pastEra era: UInt64) -> String? {
        guard let local = network.local else { return nil }
        return local.record.nodes.first {
            absence(of: LaunchedProcess($0.name, in: local.folder.path)) != nil
                && local.era(inDatabaseOf: $0) ?? 0 > era
        }?.name
    }

    func databasePath(of process: LaunchedProcess) -> String? {
        let file: String = NetworkFolder(process.network).configPath(of: process.name)
        return (try? NodeConfiguration(file: file)).map { "\($0.dataDirectory)/chain.sqlite" }
    }

    func surveyor() async throws -> Surveyor { try await own.refreshedView().surveyor() }

    func health(_ age: VerdictAge) async -> NetworkVerdict? { await verdicts.verdict(age) }

    func nodes() async -> [NetworkNode] {
        let areProcesses = hasOwnProcesses
        let network = network
        return network.record.nodes.map { node in
            NetworkNode(
                name: node.name, role: node.role.rawValue, address: node.address, account: node.rewardAddress,
                url: node.url,
                process: areProcesses ? network.presence(of: node).rawValue : nil)
        }
    }

    func links() async -> [NetworkLink] {
        Links(network).inForce.entries.map { edge, disturbance in
            NetworkLink(
                one: edge.low, other: edge.high, isCut: disturbance.isCut,
                delayMilliseconds: UInt64(disturbance.delay.inMilliseconds), lossPercent: disturbance.lossPercent)
        }
    }

    func children() async -> [NetworkChild] {
        let network: any NetworkView = network
        return network.descendantNames.filter { !$0.contains("/") }.compactMap { name in
            guard let record = try? network.descendant(name).record, let first = record.nodes.first else { return nil }
            return NetworkChild(name: name, chainID: record.chainID, url: first.url)
        }
    }

    func canRun() async -> Bool { true }

    func supports(command: String) -> Bool { hasOwnProcesses || HostedCommands.includes(command) }

    /// Clients wait for their answers no longer than 30 s.
    private static let deadline = Duration.seconds(20)

    func run(_ words: [String]) async -> Result<NetworkOutcome, FaultRefusal> {
        guard hasOwnProcesses, let commands else { return await hosted.run(words, timeout: Self.deadline) }
        do throws(TestnetError) {
            let outcome = try await commands.run(words, within: Self.deadline)
            return .success(NetworkOutcome(exitCode: outcome.exitCode, text: outcome.text))
        } catch {
            return .failure(FaultRefusal("\(error.readableDescription)"))
        }
    }
}

extension NetworkView {
    fileprivate func entries(of nodes: [NodeRecord]) -> [RosterEntry] {
        nodes.map {
            RosterEntry(
                LaunchedProcess($0.name, in: local?.folder.path ?? ""), address: $0.address,
                isRanger: $0.role == .ranger,
                rpc: $0.rpc, listen: $0.listen)
        }
    }
}
