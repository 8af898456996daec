import Chain
import ChainClient
import Configuration
import EthRPC
import Launcher
import NodeHost
import Primitives

/// The test network that a node was launched in, as JSON-RPC asks for it.
struct HostNeighbours: LaunchedNetwork {
    private let begun: LocalNetwork
    private let name: String
    private let commands: CommandRun

    /// nil where the node belongs to no network of a launcher.
    init?(name: String, keyPath: String) {
        guard let network = LocalNetwork(ofKey: keyPath, named: name) else { return nil }
        (begun, self.name) = (network, name)
        commands = CommandRun(network, askedOf: name)
    }

    /// As it is now: nodes come and go.
    private var network: LocalNetwork { (try? LocalNetwork(begun.folder)) ?? begun }

    /// Of the nodes that the launcher keeps, started or not.
    var addresses: [Address] { network.record.nodes.map(\.address) }

    var descendants: [LaunchedChain] {
        // A chain whose files cannot be read cannot run either.
        begun.folder.descendants.compactMap { name, folder in
            guard let network = try? LocalNetwork(folder), let genesis = try? network.genesis() else { return nil }
            return LaunchedChain(
                name: name, directory: folder.path, rules: genesis.rules, nodes: network.record.nodes.map(\.rpc))
        }
    }

    var routerEndpoint: Endpoint { network.routerEndpoint }

    var deletedChainsPath: String { begun.folder.top.deletedChainsPath }

    var featureCommands: [String] { Feature.installed.flatMap { $0.dashboardCommands } }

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

    /// A supervisor or a container keeps no note of the process that we are.
    func canRun() async -> Bool {
        let network = network
        return network.record.nodes.contains { $0.name == name && network.process($0).state == .running }
    }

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
