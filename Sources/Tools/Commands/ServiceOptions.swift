package import ArgumentParser
import Chain
package import ChainClient
import Configuration
package import JSON
package import Launcher
import Platform
package import ServiceHost

/// The options of every command about a feature's services, and the commands that are the same for all features.
package struct ServiceOptions: ParsableArguments {
    @Flag(help: "Print JSON.")
    package var json = false
    @OptionGroup package var folder: FolderOptions

    package init() {}

    package func print(_ document: JSONValue, or text: @autoclosure () -> String) {
        if json { sayJSON(document) } else { say(text()) }
    }

    /// The services of the selected network, under any supervisor.
    package func open<Fleet: ServiceFleet>() async throws -> Fleet {
        let network: LocalNetwork = try folder.network()
        let view: any NetworkView = try await network.observed()
        try await Submissions.involve(view.chainClient().addresses)
        return Fleet(
            network: network, executable: try ThisProgram.path(), supervised: view.launched == nil ? view : nil)
    }

    /// Stops all services until the feature's next `up`.
    package func disable<Fleet: ServiceFleet>(_ fleet: Fleet) async throws {
        let names: [String] = try fleet.nodes.map(\.directoryName)
        if !names.isEmpty { try fleet.requireLauncher(to: "stop \(names.joined(separator: " "))") }
        for node in try fleet.nodes { try node.setDisabled(true) }
        let lines: [String] = try await together(try fleet.nodes.map { ($0.name, fleet.process($0)) }) {
            service throws(TestnetError) in try await service.1.stop().text(service.0)
        }
        print(
            ["stopped": .array(try fleet.nodes.map { .string($0.name) })],
            or: lines.isEmpty ? "there are no \(Fleet.kind.noun)s" : lines.joined(separator: "\n"))
    }

    /// Starts a service, or ends its injected fault.
    package func start(_ node: String, in fleet: some ServiceFleet) async throws {
        try await fleet.start([fleet.node(node)])
        try await fleet.client(node).request(ServiceAPI.namedFault(ServiceAPI.noFault))
        print(try await fleet.client(node).status(), or: "\(node) is running")
    }

    package func kill(_ node: String, in fleet: some ServiceFleet) async throws {
        try fleet.requireLauncher(to: "kill \(fleet.node(node).directoryName)")
        let wasRunning = try await fleet.process(fleet.node(node)).kill() == .killed
        print(["killed": .bool(wasRunning)], or: wasRunning ? "\(node) was killed" : "\(node) was not running")
    }
}

/// What a service needs to run in the foreground.
package struct ServiceLaunch: Sendable {
    package let folder: ServiceFolder
    package let network: LocalNetwork
    package let allowsFaults: Bool
    package let contractChainID: UInt64

    package static var dataDirectoryHelp: ArgumentHelp {
        ArgumentHelp(
            "Where to keep its records (default: beside the configuration).",
            valueName: "directory")
    }

    /// A node that takes longer is replaced by another, because a deadline may be near.
    private static let requestTimeout = Duration.seconds(2)

    package init(_ kind: ServiceKind, config: String, dataDirectory: String? = nil) throws {
        guard var folder = ServiceFolder(kind, configPath: System.absolute(config)) else {
            throw ValidationError("--config: expected the config.json in a directory named \(kind.name)-NAME")
        }
        folder.dataDirectory = dataDirectory
        let network = try LocalNetwork(NetworkFolder(folder.network))
        (self.folder, self.network) = (folder, network)
        contractChainID = try network.genesis().rules.contractChainID
        allowsFaults = try network.record.nodes.allSatisfy {
            try NodeConfiguration(file: network.folder.configPath(of: $0.name)).allowFaultInjection
        }
    }

    package var chain: ChainClient { network.chainClient(timeout: Self.requestTimeout) }

    package func log(_ line: String) { say("\(Date().formatted(.iso8601)) \(folder.name): \(line)") }
}
