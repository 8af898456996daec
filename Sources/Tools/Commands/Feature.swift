package import ArgumentParser
import Configuration
package import Crypto
import EmbeddedFiles
package import EthRPC
package import Health
package import JSON
package import LabRunner
package import Launcher
package import Load
package import NativeCalls
package import NodeHost
import Page
package import Primitives
package import RPCServer
import Scenarios
package import Simulator
import Synchronization

/// Everything that one feature adds to the program, as plain values.
package struct Feature: Sendable {
    /// The rules entry, contracts and genesis accounts. Nil for the features of rules versions 2 to 10, which are built
    /// in.
    package var chain: ChainFeature?
    package var node: NodeFeature?
    /// The JSON-RPC methods that `follow` and `import` serve, which run no node.
    package var methodsWithoutNode: (@Sendable (RPCContext) -> [RPCMethod])?
    package var commands: [FeatureCommand]
    package var demos: [Demo]
    /// A command that also runs if the program is started under its name, and its line among the daily commands.
    package var replacedTool: (command: any (ParsableCommand & SendableMetatype).Type, summary: String)?
    /// Completes the options of a new child chain before `up` creates it. It also gets the chain ids that are in use.
    package var beforeCreate:
        (
            @Sendable (Up.Wishes, _ takenChainIDs: [UInt64], _ supervisedParent: (any NetworkView)?) async throws ->
                Up.Wishes
        )?
    /// Does the on-chain part of `afterUp` for a child chain that a supervisor is going to start.
    package var afterPrepareChild: (@Sendable (LocalNetwork) async throws -> Void)?
    /// For the feature that forks other chains: it asks the origin before a network is created, and opens it in a node.
    package var pinOrigin: OriginPinning.Pin?
    package var connectOrigin: OriginConnector?
    /// The account that its health check reads, given the first development account. A fork fetches it at the start, so
    /// that health needs no origin.
    package var checkedAccount: (@Sendable (Address) throws -> Address)?
    /// The files that it creates in a network's directory. `reset` deletes no others.
    package var files: FeatureEntries = .init()
    /// Adds its files to the directory of a snapshot that is being saved.
    package var addToSnapshot: (@Sendable (NetworkFolder, _ snapshot: String) throws -> Void)?
    /// Runs in `up` before the nodes of an existing network start.
    package var beforeUp: (@Sendable (LocalNetwork) async throws -> Void)?
    /// The processes that it runs beside a network's nodes.
    package var services: (@Sendable (LocalNetwork) throws -> [NetworkProcess])?
    /// The address through which clients use this chain together with others, if the feature gives it one.
    package var entryPoint: EntryPoint.Source?
    /// Mints KLAY on the root, and sends it to a development account behind that entry point.
    package var deposit: (@Sendable (any NetworkView, UInt256, AccountKey) async throws -> Void)?
    /// Runs in `up` once the network produces blocks.
    package var afterUp: (@Sendable (LocalNetwork, _ isNew: Bool) async throws -> Void)?
    /// Runs before `reset --child` deletes a chain, unless that is forced. If it throws, the chain is kept. Later
    /// features run first, because they may build on earlier ones.
    package var beforeChildReset: (@Sendable (NetworkFolder) async throws -> Void)?
    /// Health checks that need a view of the whole network. Those that a node can run belong in its `NodeExtension`.
    package var healthChecks: (@Sendable (any NetworkView) async -> [HealthCheck])?
    /// Lines for the end of `status`.
    package var statusLines: (@Sendable (any NetworkView) async -> [String])?
    /// Fields for each node's object in `status --json`.
    package var statusFields: (@Sendable (any NetworkView) async -> [String: JSONValue])?
    /// Runs `load` on a network that the feature routes for. It returns nil for any other.
    package var load: (@Sendable (any NetworkView, LoadOptions) async throws -> LoadSummary?)?
    /// By name, what `simulate --feature` runs. Each loads its contracts, and returns the run of one seed.
    package var simulations: [String: @Sendable () throws -> SimulationRun] = [:]
    /// What `add` does for a new node.
    package var membership: MembershipHooks?
    /// The steps and expectations that it adds to scenario files.
    package var scenarioActions: [any ScenarioAction.Type] = []
    package var scenarioConditions: [any ScenarioCondition.Type] = []
    /// The JavaScript modules and style sheets that it adds to the dashboard.
    package var dashboardFiles: [(path: String, text: String)] = []
    /// The commands that the dashboard may run through `testnet_command`, such as "channel inject FAULT". A word in
    /// capitals is any name. Every client of a node can run them, so they must not take a path or print a key.
    package var dashboardCommands: [String] = []

    package init(
        chain: ChainFeature? = nil, node: NodeFeature? = nil,
        methodsWithoutNode: (@Sendable (RPCContext) -> [RPCMethod])? = nil, commands: [FeatureCommand] = [],
        demos: [Demo] = []
    ) {
        (self.chain, self.node, self.commands, self.demos) = (chain, node, commands, demos)
        self.methodsWithoutNode = methodsWithoutNode
    }

    /// The features of this program. The argument parser reads its commands from static properties, so the list is global.
    static var installed: [Feature] { list.withLock { $0 } }
    private static let list = Mutex<[Feature]>([])

    /// Must be called before the first command is parsed.
    static func install(_ features: [Feature]) {
        list.withLock { $0 = features }
        InstalledFeatures.install(features.compactMap(\.chain))
        ServiceRecord.install { network in
            try network.services().map { ServiceRecord(name: $0.name, url: $0.url, isDisabled: $0.isDisabled) }
        }
        FeatureEntries.install(features.map(\.files))
        EntryPoint.install(features.compactMap(\.entryPoint))
        if let pin = features.compactMap(\.pinOrigin).first {
            OriginPinning.install { manifest, accounts, folder in
                try await pin(manifest, accounts + features.compactMap { try $0.checkedAccount?(accounts[0]) }, folder)
            }
        }
        PageFile.install(features.flatMap { $0.dashboardFiles })
    }

    static var replacedTools: [(command: any ParsableCommand.Type, summary: String)] {
        installed.compactMap { $0.replacedTool }.map { ($0.command, $0.summary) }
    }

    /// What the installed features add to scenario files.
    static var scenarioVocabulary: ScenarioVocabulary {
        ScenarioVocabulary(
            actions: installed.flatMap { $0.scenarioActions }, conditions: installed.flatMap { $0.scenarioConditions })
    }

    /// The installed features' commands in one section of `--help`.
    static func commands(in section: String) -> [any ParsableCommand.Type] {
        installed.flatMap(\.commands).filter { $0.section == section }.map(\.command)
    }
}

/// A top-level command, and the section of `--help` that lists it.
package struct FeatureCommand: Sendable {
    let command: any (ParsableCommand & SendableMetatype).Type
    let section: String

    /// - Parameter section: A new name starts a new section. The commands in "Network", "Node", "Fault" and "Lab" also
    ///   exist in the long form, such as `testnet drill`.
    package init(_ command: any (ParsableCommand & SendableMetatype).Type, in section: String) {
        (self.command, self.section) = (command, section)
    }
}

/// A guided demo, run by `firetower demo NAME`.
package struct Demo: Sendable {
    /// Where and how a demo starts its network. The command removes the network afterwards.
    package struct Stage: Sendable {
        package let network: TemporaryNetwork
        package let executable: String
        package let basePort: Int
        package let narrator: DemoNarrator

        package var folder: NetworkFolder { network.folder }
    }

    let name: String
    let summary: String
    let run: @Sendable (Stage) async throws -> Void

    package init(_ name: String, summary: String, run: @escaping @Sendable (Stage) async throws -> Void) {
        (self.name, self.summary, self.run) = (name, summary, run)
    }
}

extension Feature {
    /// Adds the files in the folder `Dashboard` of the calling module, which is that of the feature's commands.
    package mutating func addDashboardFiles(caller: String = #fileID) {
        let module: Substring = caller.prefix { $0 != "/" }
        dashboardFiles += embeddedFiles(in: "Sources/Features/\(module.dropLast("Commands".count))/\(module)/Dashboard")
    }
}
