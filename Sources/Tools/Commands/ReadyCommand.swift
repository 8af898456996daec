import ArgumentParser
import ChainClient
import Configuration
import JSON
import Launcher
import Primitives

/// A health check for whatever supervises containers and services. It is no `CheckCommand`, because Docker reserves 2.
struct ReadyCommand: FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready", abstract: "Check whether a node or a network is ready to serve clients.",
        discussion: """
            Checks one node if it is selected by its configuration or URL, and otherwise every node and service of \
            the network and its child chains. Exits with 0 if all are ready. Otherwise prints the reasons and exits \
            with 1. Use it as a container health check.
            """)

    @Option(help: ConfigurationOption.help)
    var config: String?
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    private typealias Target = (name: String, address: RPCAddress)

    func validate() throws {
        guard config == nil || !options.isGiven else {
            throw ValidationError("--config cannot be combined with --rpc-url, --dir or --child")
        }
    }

    func verdict() async throws -> Verdict {
        let (subject, reasons): (String, [String]) = try await check()
        for reason in reasons { say(reason) }
        if reasons.isEmpty { say("\(subject) is ready") }
        return Verdict(isTrue: reasons.isEmpty, ["reasons": .texts(reasons)])
    }

    private func check() async throws -> (subject: String, reasons: [String]) {
        if !options.isGiven, let file = config ?? ConfigurationOption.fileFromEnvironment {
            let settings: NodeConfiguration = try Release.acceptingAny { try NodeConfiguration(file: file) }
            return (settings.name, await Self.reasons(at: RPCAddress(settings.rpc)))
        }
        if options.place.child == nil, let entry = try options.entry() {
            return ("\(entry)", await Self.reasons(at: entry))
        }
        return ("the network", try await Self.reasons(in: options.open()))
    }

    private static func reasons(in network: any NetworkView) async throws -> [String] {
        var (targets, absent): ([Target], [String]) = ([], [])
        for path in [""] + network.descendantNames {
            let chain: any NetworkView = path.isEmpty ? network : try network.descendant(path)
            let prefix: String = path.isEmpty ? "" : "\(path)/"
            for node in chain.record.nodes {
                // Another network may have the port of a stopped node.
                if chain.presence(of: node) == .running {
                    targets.append((prefix + node.name, chain.address(of: node)))
                } else {
                    absent.append("\(prefix)\(node.name) is \(chain.presence(of: node).rawValue)")
                }
            }
            for service in try chain.launched?.services() ?? []
            where !service.isDisabled && service.process.state != .running {
                absent.append("\(prefix)\(service.name) is \(service.process.state.rawValue)")
            }
        }
        if let entry = try network.launched?.entryPoint() { targets.append((entry.name, RPCAddress(entry.endpoint))) }
        guard targets.allSatisfy({ $0.address.relayTarget == nil }) else {
            throw TestnetError.operation(
                "cannot check the readiness of nodes that are reachable only through another node",
                reason: "pass only --rpc-url to check one node, or run \(network.command("status --check"))")
        }
        let reported: [[String]] = try await together(targets) { target in
            await reasons(at: target.address).map { "\(target.name): \($0)" }
        }
        return absent + reported.joined()
    }

    private static func reasons(at address: RPCAddress) async -> [String] {
        let client: RPCClient = .init(address)
        defer { client.close() }
        do { return try await client.hindrances() } catch { return [error.description] }
    }
}
