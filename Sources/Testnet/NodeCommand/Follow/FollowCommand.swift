import ArgumentParser
import Client
import Configuration
import Crypto
import Follower
import Logging
import Primitives
import RPC
import Testnet

/// `node follow URL… --genesis FILE`: checks a network that others run, from outside.
struct FollowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow", abstract: "Checks a network that others run, with nothing but its JSON-RPC.",
        discussion: """
            Fetches every block of an Ethereum network, executes it again, checks who sealed it, and says in words \
            what does not agree. The genesis names how blocks are sealed: QBFT, IBFT 2.0, Istanbul and Clique are \
            known, and networks of Firetower itself. What was checked is kept, and served by JSON-RPC.
            Exits with 0 where everything agrees, 1 where something does not, 2 where the end was not reached.
            """)

    @Argument(
        help: ArgumentHelp("JSON-RPC of a node of the network; several must tell the same.", valueName: "url"))
    var urls: [String]

    @Option(help: ArgumentHelp("The network's genesis as its nodes have it, JSON.", valueName: "file"))
    var genesis: String

    @Option(
        help: ArgumentHelp(
            "All accounts after some block, JSON: earlier blocks are not executed, only who sealed them is checked.",
            valueName: "file"))
    var state: String?

    @Option(
        name: .customLong("dir"),
        help: ArgumentHelp("Where to keep the chain (default: follow-CHAINID).", valueName: "folder"))
    var folder: String?

    @Option(
        name: .customLong("until"),
        help: ArgumentHelp("Ends with this block, and prints a report.", valueName: "height"))
    var last: UInt64?

    @Option(
        help: ArgumentHelp("Where to serve what was checked by JSON-RPC, or none.", valueName: "host:port"))
    var rpc = "127.0.0.1:8645"

    @Option(
        help: "Of which blocks the nodes' answers about receipts and accounts are compared: none, newest or all.",
        transform: { text in
            guard let kind = FollowOptions.Comparison(rawValue: text) else {
                throw ValidationError("expected none, newest or all, found \(text)")
            }
            return kind
        })
    var compare = FollowOptions.Comparison.newest

    @Option(
        name: .customLong("header"),
        help: ArgumentHelp("Sent with every request: 'Authorization: Bearer TOKEN'.", valueName: "header"))
    var headers: [String] = []

    @Option(help: "How long a node may be silent before the next one is asked, and an audit gives up.")
    var patience = DurationArgument(.seconds(60))

    @Option(name: .customLong("requests"), help: ArgumentHelp("Requests under way at once.", valueName: "number"))
    var requestsMax = 4

    @Option(help: ArgumentHelp("Gets what does not agree as JSON, by HTTP POST.", valueName: "url"))
    var webhook: String?

    @Option(
        name: .customLong("run"),
        help: ArgumentHelp("Runs for each thing that does not agree, with it as JSON in $1.", valueName: "command"))
    var command: String?

    func validate() throws {
        guard !urls.isEmpty else { throw ValidationError("name a node of the network by its URL") }
        guard (1...64).contains(requestsMax) else { throw ValidationError("--requests must be from 1 to 64") }
        guard rpc == "none" || (try? Endpoint(parsing: rpc)) != nil else {
            throw ValidationError("--rpc: \(rpc) is no host:port")
        }
        for (number, url) in urls.enumerated() { try check(url, named: "URL \(number + 1)") }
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

    private func address(_ url: String) throws(RPCAddressError) -> RPCAddress {
        var address = try RPCAddress(parsing: url)
        for header in headers { address = try address.sending(header) }
        return address
    }

    func run() async throws {
        LoggingSystem.bootstrap { StreamLogHandler(label: $0, stream: ErrorStream()) }
        let log = Logger(label: "follow")
        let signals = StopSignals()
        let run: FollowRun
        var options = FollowOptions()
        do {
            try requireDigests()
            (options.last, options.compares) = (last, compare)
            (options.patience, options.batchesMax) = (patience.duration, 2 * requestsMax)
            let timeout = min(patience.duration, .seconds(30))
            let nodes = try urls.map { RemoteEndpoint(try address($0), timeout: timeout, requestsMax: requestsMax) }
            run = try FollowRun(
                try FollowedNetwork(file: genesis), startingFrom: state, from: nodes, in: folder, options, log)
            try await run.notify(webhook: webhook, command: command)
            if rpc != "none" { try await run.serve(at: try Endpoint(parsing: rpc)) }
        } catch {
            log.critical("cannot follow: \(error)")
            throw ExitCode(2)
        }
        let following = Task { try await run.follow() }
        let stopping = Task {
            let signal = await signals.first()
            guard !Task.isCancelled else { return }
            log.info("stopping: \(signal)")
            following.cancel()
            await run.abandon()
        }
        defer { stopping.cancel() }
        do {
            let end = try await following.value
            await run.stop()
            let report = await run.report(end, options)
            for line in report.lines { say(line) }
            guard report.findings.isEmpty else { throw ExitCode(1) }
            guard report.isWhole else { throw ExitCode(2) }
        } catch let code as ExitCode {
            throw code
        } catch {
            log.critical("cannot go on: \(error)")
            throw ExitCode(2)
        }
    }
}
