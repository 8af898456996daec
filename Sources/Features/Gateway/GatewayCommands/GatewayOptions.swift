import ArgumentParser
import ChainClient
import Commands
import Configuration
import GatewayAgents
import GatewayService
import JSON
import Launcher
import Primitives
import RPCServer

/// The options that choose faults.
struct ProviderFaultOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "flaky, rate-limited, lagging, reorgs, or a file with one fault per line. Repeatable.", valueName: "name"))
    var profile: [String] = []
    @Option(
        help: ArgumentHelp(
            "A fault, such as 'lag blocks=5 rate=30%'. `gateway faults` lists them. Repeatable.", valueName: "line"))
    var fault: [String] = []
    @Option(
        help: ArgumentHelp(
            "Fixes the decisions for a given sequence of requests (default: random).", valueName: "number"))
    var seed: UInt64?

    func rules() throws -> [GatewayRule] {
        var rules: [GatewayRule] = []
        for name in profile {
            rules += try GatewayProfile.text(ofProfile: name).map(GatewayProfile.rules) ?? Self.rules(inFile: name)
        }
        for line in fault {
            do { rules.append(try GatewayRule(line)) } catch { throw ValidationError("--fault: \(error)") }
        }
        guard rules.count <= GatewayProfile.rulesMax else {
            throw ValidationError("more than \(GatewayProfile.rulesMax) faults")
        }
        return rules
    }

    private static func rules(inFile path: String) throws -> [GatewayRule] {
        guard System.exists(path) else {
            let names: String = GatewayProfile.builtIn.map(\.key).joined(separator: ", ")
            throw ValidationError("--profile: expected \(names) or a file, found \(path)")
        }
        let text = String(
            decoding: TextEncoding.utf8(try SettingsFile.read(path, bytesMax: GatewayProfile.fileBytesMax)),
            as: UTF8.self)
        do { return try GatewayProfile.rules(in: text) } catch { throw ValidationError("\(path): \(error)") }
    }

    /// Short, so that people can type it.
    func chosenSeed() -> UInt64 { seed ?? .random(in: 1...999_999) }
}

/// The options of a command for a gateway that is running.
struct RunningGatewayOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The gateway's URL (default: that of the network in --dir).", valueName: "url"))
    var url: String?
    @OptionGroup var service: ServiceOptions

    /// A reorganization rolls back a whole network.
    private static let timeout: Duration = .seconds(120)

    func ask<Value>(_ request: RPCRequest<Value>) async throws -> Value {
        let found: String? =
            if let url { url } else { try await GatewayFile(in: service.folder.folder.path).status()?.url }
        guard let found else {
            throw TestnetError.operation(
                "no gateway is running for \(service.folder.folder.path)",
                reason: "start one with `firetower gateway`, or give its --url")
        }
        var options = RPCClientOptions()
        options.timeout = Self.timeout
        let token: Secret<String>? = url == nil ? service.folder.folder.rpcToken : try RPCToken.fromEnvironment()
        return try await RPCClient(RPCAddress(parsing: found).authorized(by: token), options).call(request)
    }
}

/// Whether a gateway serves a root chain or its entry point.
struct EntryPointOptions: ParsableArguments {
    @Flag(help: "With shards: serve their router instead of the root chain.")
    var router: Bool = false

    func chosen(in network: LocalNetwork) throws -> EntryPoint? {
        let entry: EntryPoint? = try network.entryPoint()
        guard router else {
            if entry != nil { Console.complain("note: the gateway serves the shards' router only with --router\n") }
            return nil
        }
        guard let entry else {
            throw TestnetError.operation("cannot use --router", reason: "the network has no shards")
        }
        return entry
    }
}

/// Whether a gateway waits for rangers.
struct ValidatedByOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Serve only blocks that this many rangers have validated with the same hash.", valueName: "count"))
    var validatedBy: Int?

    private static let thresholdMax: Int = 256

    func threshold(with entry: EntryPointOptions) throws -> Int? {
        try checkOption(validatedBy, 1...Self.thresholdMax, "validated-by")
        guard validatedBy == nil || !entry.router else {
            throw ValidationError("--router conflicts with --validated-by")
        }
        return validatedBy
    }
}

extension Gateway.Settings {
    /// - Parameter entry: The upstream to use in place of the network's nodes.
    init(for network: LocalNetwork, through entry: EntryPoint?, listen: Endpoint) throws {
        let token: Secret<String>? = network.folder.rpcToken
        var upstreams: [Upstream] = (network.record.rangers + network.record.council).map {
            Upstream(name: $0.name, address: RPCAddress($0.rpc).authorized(by: token), isPreferred: $0.role == .ranger)
        }
        if let entry {
            upstreams = [
                Upstream(name: entry.name, address: RPCAddress(entry.endpoint).authorized(by: token), isPreferred: true)
            ]
        }
        self.init(upstreams: upstreams, listen: listen)
        let node: NodeConfiguration = try NodeConfiguration(
            file: network.folder.configPath(of: network.record.nodes[0].name))
        (hostNames, origins) = (node.rpcHostNames, node.rpcOrigins)
        self.token = token
        rangers = entry == nil ? Array(0..<network.record.rangers.count) : []
        self.network = System.absolute(network.folder.path)
    }
}

extension Gateway {
    /// Serves while `body` runs, which gets the URL.
    func serving<Value: Sendable>(for network: String?, _ body: @Sendable (String) async throws -> Value) async throws
        -> Value
    {
        let url: String
        do { url = try await listen() } catch let error as RPCError {
            throw TestnetError.operation("cannot start the gateway", reason: error.message)
        }
        let file: GatewayFile? = network.map(GatewayFile.init)
        try file?.write(url: url)
        defer { if let file { System.removeFile(file.path) } }
        async let _ = run()
        return try await body(url)
    }
}
