import ArgumentParser
import ChainClient
import Commands
import Configuration
import GatewayAgents
import GatewayService
import JSON
import Launcher
import Primitives
import Waiting

struct GatewayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gateway",
        abstract: "Serve one JSON-RPC address that fails over, or that has a provider's faults.",
        subcommands: [
            GatewayRunCommand.self, GatewayStatusCommand.self, GatewaySetCommand.self, GatewayLogCommand.self,
            GatewayReorgCommand.self, GatewayFeeSpikeCommand.self, GatewayFaultsCommand.self,
        ], defaultSubcommand: GatewayRunCommand.self)
}

struct GatewayRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a gateway in the foreground, and print each request that it disturbs.")

    @OptionGroup var faults: ProviderFaultOptions
    @Option(
        help: ArgumentHelp("A node or provider to use in place of the network in --dir. Repeatable.", valueName: "url"))
    var upstream: [String] = []
    @Option(
        help: ArgumentHelp(
            "An HTTP header for all upstreams, such as 'Authorization: Bearer TOKEN'. With 2= before it, for the second only. Repeatable.",
            valueName: "header"))
    var header: [String] = []
    @Option(help: "The port for HTTP and WebSocket. 0 takes a free one.")
    var port: Int = 8540
    @Option(help: "The address to listen on. Anybody who reaches it can set faults.")
    var host: String = "127.0.0.1"
    @Option(
        help: ArgumentHelp(
            "A host name by which clients may reach it, besides localhost. Repeatable.", valueName: "name"))
    var allowHost: [String] = []
    @Option(
        help: ArgumentHelp("A web origin that may call it, besides those on loopback. Repeatable.", valueName: "origin")
    )
    var allowOrigin: [String] = []
    @Option(
        help: ArgumentHelp(
            "How often to look for new blocks (default: 50ms, and 1s for an https upstream).", valueName: "time"))
    var poll: String?
    @OptionGroup var validation: ValidatedByOptions
    @OptionGroup var entry: EntryPointOptions
    @OptionGroup var folder: FolderOptions

    private static let upstreamsMax: Int = 256
    private static let (remotePollInterval, pollIntervalMin): (Duration, Duration) = (.seconds(1), .milliseconds(5))

    func run() async throws {
        let (rules, seed, settings) = (try faults.rules(), faults.chosenSeed(), try settings())
        if let network = settings.network, let url = try await GatewayFile(in: network).status()?.url {
            throw TestnetError.operation(
                "this network has a gateway at \(url)",
                reason: "change its faults with `firetower gateway set`, or use --upstream")
        }
        let gateway = Gateway(settings, rules: rules, seed: seed) { say($0) }
        try await interruptible {
            try await gateway.serving(for: settings.network) { url in
                say(
                    "gateway: \(url), for HTTP and WebSocket, in front of \(settings.upstreams.map(\.name).joined(separator: ", "))"
                )
                say(
                    rules.isEmpty
                        ? "no faults"
                        : (["faults, with seed \(seed):"] + rules.map { "  \($0)" }).joined(separator: "\n"))
                // Until Ctrl-C.
                await ChangeSignal().wait(beyond: 0, atMost: nil)
            }
        }
    }

    private func settings() throws -> Gateway.Settings {
        try checkOption(port, 0...65_535, "port")
        let threshold: Int? = try validation.threshold(with: entry)
        guard upstream.count <= Self.upstreamsMax else {
            throw ValidationError("--upstream: expected at most \(Self.upstreamsMax)")
        }
        guard upstream.isEmpty || !entry.router else { throw ValidationError("--router conflicts with --upstream") }
        // An alias may stand for several URLs, which all get the headers of its position.
        var (addresses, positions): ([RPCAddress], [Int]) = ([], [])
        for (position, text) in zip(1..., upstream) {
            do { addresses += try FoundryAliases().urls(for: text).map { try RPCAddress(provider: $0) } } catch {
                throw ValidationError("--upstream: \(error)")
            }
            positions += repeatElement(position, count: addresses.count - positions.count)
        }
        for line in header {
            let number: Int? = line.firstIndex(of: "=").flatMap { Int(line[..<$0]) }
            let chosen: [Int] = addresses.indices.filter { number == nil || number == positions[$0] }
            guard !chosen.isEmpty else { throw ValidationError("--header: there is no such --upstream") }
            let text: Substring = number == nil ? line[...] : line.drop { $0 != "=" }.dropFirst()
            do { for index in chosen { addresses[index] = try addresses[index].sending(String(text)) } } catch {
                throw ValidationError("--header: \(error)")
            }
        }
        let (listen, given) = (
            Endpoint(host: host, port: port),
            addresses.map { Upstream(address: $0) }
        )
        var settings: Gateway.Settings =
            given.isEmpty
            ? try Gateway.Settings(
                for: folder.network(), through: entry.chosen(in: folder.network()), listen: listen)
            : Gateway.Settings(upstreams: given, listen: listen)
        (settings.hostNames, settings.origins) = (settings.hostNames + allowHost, settings.origins + allowOrigin)
        settings.validatedBy = threshold
        // It guards the gateway only: an upstream may be a third party.
        if !given.isEmpty { settings.token = try RPCToken.fromEnvironment() }
        if addresses.contains(where: \.isSecure) { settings.pollInterval = Self.remotePollInterval }
        guard let poll else { return settings }
        guard let interval = Duration(text: poll), interval >= Self.pollIntervalMin else {
            throw ValidationError("--poll: expected a time from \(Self.pollIntervalMin.text), found \(poll)")
        }
        settings.pollInterval = interval
        return settings
    }
}

private func faultLines(of status: GatewayStatus) -> [String] {
    status.faults.isEmpty ? ["no faults"] : ["faults, with seed \(status.seed):"] + status.faults.map { "  \($0)" }
}

struct GatewayStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show a gateway's nodes and faults.")

    @OptionGroup var options: RunningGatewayOptions

    func run() async throws {
        let status: GatewayStatus = try await options.ask(GatewayAPI.status())
        var table = Table("UPSTREAM", "HEIGHT", "STATE")
        for node in status.upstreams {
            let use: String =
                node.isOtherChain
                ? "another chain" : node.isServing ? "serving" : node.height == nil ? "not responding" : "standby"
            table.add(node.name, node.height?.description ?? "-", use + (node.hasStopped ? ", stopped at a fault" : ""))
        }
        let counts: String =
            "\(status.requestCount.counted("request")), \(status.disturbanceCount.counted("fault")) injected"
        options.service.print(
            status.json, or: (table.lines + ["", counts] + faultLines(of: status)).joined(separator: "\n"))
    }
}

struct GatewaySetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Replace the faults of a running gateway. Without options it has none afterwards."
    )

    @OptionGroup var faults: ProviderFaultOptions
    @OptionGroup var options: RunningGatewayOptions

    func run() async throws {
        let text: String = try faults.rules().map(\.description).joined(separator: "\n")
        let status: GatewayStatus = try await options.ask(GatewayAPI.setFaults(text, faults.chosenSeed()))
        options.service.print(status.json, or: faultLines(of: status).joined(separator: "\n"))
    }
}

struct GatewayLogCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log", abstract: "Show the latest requests that a gateway has disturbed, and how.")

    @OptionGroup var options: RunningGatewayOptions

    func run() async throws {
        let log: [GatewayDisturbance] = try await options.ask(GatewayAPI.log(nil))
        let text: String = log.isEmpty ? "no request was disturbed" : log.map(\.line).joined(separator: "\n")
        options.service.print(.array(log.map(\.json)), or: text)
    }
}

struct GatewayReorgCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "reorg", abstract: "Replace the latest blocks now.")

    @Option(help: "How many blocks.")
    var depth: UInt64 = 3
    @Option(help: "What happens to their transactions.")
    var transactions: ReorgHandling = .reorder
    @OptionGroup var options: RunningGatewayOptions

    func run() async throws {
        try checkOption(depth, 1...GatewayRule.depthMax, "depth")
        let effect: String = try await options.ask(GatewayAPI.reorg(String(depth), transactions.rawValue))
        options.service.print(["effect": .string(effect)], or: effect)
    }
}

extension ReorgHandling: ExpressibleByArgument {}

struct GatewayFeeSpikeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "fee-spike", abstract: "Raise the base fee now.")

    @Option(help: "By how much.")
    var factor: UInt64 = 100
    @Option(help: ArgumentHelp("When the base fee is restored.", valueName: "time"))
    var delay: String = "5s"
    @OptionGroup var options: RunningGatewayOptions

    func run() async throws {
        let effect: String = try await options.ask(GatewayAPI.feeSpike(String(factor), delay))
        options.service.print(["effect": .string(effect)], or: effect)
    }
}

struct GatewayFaultsCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "faults", abstract: "List the faults, or print a built-in profile as a file to start from.")

    @Argument(help: "A built-in profile.")
    var profile: String?
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let names: String = GatewayProfile.builtIn.map(\.key).joined(separator: ", ")
        if let profile {
            guard let text = GatewayProfile.text(ofProfile: profile) else {
                throw ValidationError("expected \(names), found \(profile)")
            }
            say(text)
            return .texts(try GatewayProfile.rules(in: text))
        }
        var table = Table("FAULT", "DEFAULTS", "EFFECT")
        for fault in GatewayFault.allCases { table.add(fault.rawValue, fault.defaults, fault.summary) }
        let common: String =
            "Further settings: rate=30% methods=eth_call,eth_get* after=5s duration=10s at=3,17 per=request"
        say((table.lines + ["", common, "Profiles: \(names)"]).joined(separator: "\n"))
        return .array(
            GatewayFault.allCases.map {
                ["name": .string($0.rawValue), "defaults": .string($0.defaults), "summary": .string($0.summary)]
            })
    }
}
