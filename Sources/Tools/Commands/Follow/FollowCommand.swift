import ArgumentParser
import ChainClient
import Configuration
import Crypto
import Follower
import Launcher
import Logging
import Primitives

/// `node follow URL… --genesis FILE`: checks a network that others run, from outside.
struct FollowCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow",
        abstract: "Audit a Besu, GoQuorum, geth, Klaytn, Kaia or Firetower network through its JSON-RPC.",
        discussion: """
            Fetches every block, re-executes it, verifies its seals, and reports each mismatch. QBFT, IBFT 2.0, \
            Istanbul, Clique and Firetower's own networks are supported. The client's rules are chosen from the \
            genesis and web3_clientVersion. The verified chain is stored and served by JSON-RPC.
            Klaytn and Kaia blocks are not executed or served. Their hashes, seals, votes, transactions, receipts and \
            base fees are verified, but not their state roots.
            Exits with 0 if everything agrees, 1 if there is a finding, and 2 if not everything could be verified.
            """)

    @Argument(
        help: ArgumentHelp("The JSON-RPC URL of a node. Several nodes are compared with each other.", valueName: "url"))
    var urls: [String]

    @Option(help: ArgumentHelp("The genesis file that the network's nodes run with.", valueName: "file"))
    var genesis: String

    @OptionGroup var client: ClientOption

    @Option(
        help: ArgumentHelp(
            "All accounts after some block, as `geth dump` prints them. Of earlier blocks, only headers and seals are "
                + "verified.",
            valueName: "file"))
    var state: String?

    @Option(
        name: .customLong("from"),
        help: ArgumentHelp(
            "Klaytn and Kaia only: trust this block, and audit those after it. HEIGHT:HASH also pins its hash, and "
                + "latest is a node's highest block.",
            valueName: "height"))
    var start: TrustedBlock?

    @Option(
        name: .customLong("dir"),
        help: ArgumentHelp("Where to store the chain (default: follow-CHAINID).", valueName: "directory"))
    var folder: String?

    @Option(
        name: .customLong("until"),
        help: ArgumentHelp("Stop after this block and print a report.", valueName: "height"))
    var last: UInt64?

    @Option(
        name: .customLong("listen"),
        help: ArgumentHelp("Where to serve the verified chain by JSON-RPC, or none.", valueName: "host:port"))
    var rpc = "127.0.0.1:8645"

    @Option(
        help:
            "For which blocks to compare the nodes' accounts with the results: newest (default) or all. The receipts of all blocks are compared, unless it is none.",
        transform: { text in
            guard let kind = FollowOptions.Comparison(rawValue: text) else {
                throw ValidationError("expected none, newest or all, found \(text)")
            }
            return kind
        })
    var compare = FollowOptions.Comparison.newest

    @Option(
        name: .customLong("header"),
        help: ArgumentHelp("An HTTP header for every request: 'Authorization: Bearer TOKEN'.", valueName: "header"))
    var headers: [String] = []

    @Option(
        name: .customLong("timeout"),
        help: ArgumentHelp(
            "How long to wait for a node before trying the next one; with --until, the audit ends after the last.",
            valueName: "time"))
    var patience = DurationArgument(.seconds(60))

    @Option(
        name: .customLong("requests"), help: ArgumentHelp("The number of concurrent requests.", valueName: "number"))
    var requestsMax = 4

    @Option(help: ArgumentHelp("A URL that receives each finding as JSON by HTTP POST.", valueName: "url"))
    var webhook: String?

    @Option(
        name: .customLong("run"),
        help: ArgumentHelp(
            "A shell command to run for each finding, with the finding as JSON in $1.", valueName: "command"))
    var command: String?

    func validate() throws {
        guard !urls.isEmpty else { throw ValidationError("give the URL of at least one node") }
        if let height = start?.height, let last, last <= height {
            throw ValidationError("--until must be above --from")
        }
        guard (1...64).contains(requestsMax) else { throw ValidationError("--requests must be from 1 to 64") }
        guard rpc == "none" || (try? Endpoint(parsing: rpc)) != nil else {
            throw ValidationError("--listen: expected host:port or none, found \(rpc)")
        }
        for (number, url) in urls.enumerated() {
            do { _ = try addresses(url, headers: []) } catch { throw ValidationError("URL \(number + 1): \(error)") }
        }
        if let webhook { try check(webhook, named: "--webhook") }
        for header in headers {
            do { _ = try RPCAddress(parsing: "127.0.0.1:1").sending(header) } catch {
                throw ValidationError("--header: \(error)")
            }
        }
    }

    private func check(_ url: String, named name: String) throws {
        do { _ = try RPCAddress(parsing: url) } catch { throw ValidationError("\(name): \(error)") }
    }

    /// Each URL of an alias counts as a node of its own.
    private func addresses(_ text: String, headers: [String]) throws -> [RPCAddress] {
        try FoundryAliases().urls(for: text).map { try RPCAddress(provider: $0, headers: headers) }
    }

    /// A name omits the URL's path, so nodes behind one host are told apart by their position.
    private func upstreams() throws -> [Upstream] {
        let all: [RPCAddress] = try urls.flatMap { try addresses($0, headers: headers) }
        return zip(1..., all).map { position, address in
            let isAmbiguous: Bool = all.contains { $0 != address && $0.description == address.description }
            return Upstream(name: isAmbiguous ? "\(address) (URL \(position))" : nil, address: address)
        }
    }

    func verdict() async throws -> Verdict {
        LoggingSystem.bootstrap { StreamLogHandler(label: $0, stream: ErrorStream()) }
        let log = Logger(label: "follow")
        let signals = StopSignals()
        let timeout = min(patience.duration, .seconds(30))
        let nodes = try upstreams().map { RemoteNode($0, timeout: timeout, requestsMax: requestsMax) }
        let auditing = Task { try await audit(nodes, log) }
        let stopping = Task {
            let signal = await signals.first()
            guard !Task.isCancelled else { return }
            log.info("stopping: \(signal)")
            auditing.cancel()
            for node in nodes { node.close() }
        }
        defer { stopping.cancel() }
        let report: AuditReport
        do {
            report = try await auditing.value
        } catch let doubt as Doubt {
            log.critical("\(doubt)")
            return .unknown
        } catch {
            log.critical("cannot follow: \(error.readableDescription)")
            return .unknown
        }
        for line in report.lines { say(line) }
        guard report.findings.isEmpty else { return .no }
        return report.unverified == nil ? .yes : .unknown
    }

    private func audit(_ nodes: [RemoteNode], _ log: Logger) async throws -> AuditReport {
        try requireDigests()
        var options = FollowOptions()
        (options.last, options.compares) = (last, compare)
        (options.patience, options.batchesMax) = (patience.duration, 2 * requestsMax)
        var nodes: [RemoteNode] = nodes
        let subject: AuditSubject = try await .init(
            genesis: genesis, as: client.profile, after: start, in: folder, asking: &nodes, patience: patience.duration)
        if let profile = subject.profile { log.info("client profile: \(profile)") }
        for item in subject.unchecked { log.info("not checked: \(item)") }
        for caveat in subject.caveats { log.warning("\(caveat); a mismatch that this may explain will accuse nobody") }
        let run = try FollowRun(subject, startingFrom: state, from: nodes, in: folder, options, log)
        try await run.notify(webhook: webhook, command: command)
        if rpc != "none" { try await run.serve(at: try Endpoint(parsing: rpc)) }
        let end = try await run.follow()
        await run.stop()
        return try await run.report(end, options)
    }
}
