import ArgumentParser
import ChainClient
import Configuration
import Consensus
import Coordination
import Incidents
import JSON
import Launcher
import LinkModel
import NodeAPI
import Primitives

struct PartitionCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "partition", abstract: "Partition the network by cutting the links between groups of nodes.",
        discussion: """
            Example: partition cn1,cn2 / cn3,cn4

            There can be more than two groups. A node that is in no group keeps all its links and can relay blocks, so \
            include the rangers for a complete partition. The new partition replaces the previous one, and `heal` ends \
            it. It outlasts the restart of a node, but not that of the whole network.

            With --colluders, those validators vote on both sides: each stays with the first group, and its twin, a \
            second process with the same key, joins the second. If both sides have a quorum, the chain forks.
            """)

    @Argument(parsing: .remaining, help: "Groups of comma-separated node names, with / between the groups.")
    var sides: [String]
    @Option(help: ArgumentHelp("The validators that run on both of two sides, such as cn3,cn4.", valueName: "nodes"))
    var colluders: String?
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    private var parsed: [[String]] {
        sides.joined(separator: " ").split(separator: "/").map { side in
            side.split { $0 == "," || $0 == " " }.map(String.init)
        }
    }

    private var partition: Partition {
        Partition(parsed, colluders: colluders?.split { $0 == "," || $0 == " " }.map(String.init) ?? [])
    }

    func validate() throws {
        if colluders != nil,
            let problem = partition.colluders.isEmpty ? "expected names such as cn3,cn4" : partition.problem
        {
            throw ValidationError("--colluders: \(problem)")
        }
        guard parsed.count >= 2, parsed.allSatisfy({ !$0.isEmpty }) else {
            throw ValidationError("expected at least two groups, such as cn1,cn2 / cn3,cn4")
        }
    }

    func result() async throws -> JSONValue {
        let network = try await options.open()
        let (partition, executable): (Partition, String?) = (partition, colluders == nil ? nil : try program.path())
        let (cut, twins): ([LinkEdge], [NodeRecord]) = try await interruptible { () throws(TestnetError) in
            try await Links(network).partition(partition, executable: executable)
        }
        if twins.isEmpty {
            say("cut: \(cut.map(\.description).joined(separator: " "))")
        } else {
            say("side 1: \((parsed[0] + partition.colluders).listing)")
            say("side 2: \((parsed[1] + partition.twins).listing)")
        }
        let check: String =
            twins.isEmpty
            ? "\(network.command("status")) shows which nodes can still seal blocks"
            : "\(network.command("conflicts")) compares the two sides"
        say("\(check), and \(network.command("heal")) restores the links")
        return [
            "cut": .texts(cut.map(\.description)),
            "twins": .array(twins.map { ["name": .string($0.name), "url": .string($0.url)] }),
        ]
    }
}

struct DelayCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "delay", abstract: "Add latency to the links between nodes.",
        discussion: """
            Example: delay cn1-cn2 200ms

            A partition and delays on other links stay in effect. A delay of 0 removes the delay from the given links, \
            and `\(Invocation.testnet("heal"))` removes all delays and partitions.
            """)

    @Argument(help: "One link (cn1-cn2), all links of one node (cn1), or all.")
    var links: LinksArgument
    @Argument(help: ArgumentHelp("The delay in each direction, such as 200ms or 1s; at most 60s.", valueName: "time"))
    var delay: DurationArgument
    @Option(help: ArgumentHelp("The maximum extra delay, chosen at random for each message.", valueName: "time"))
    var jitter = DurationArgument(.zero)
    @Option(help: ArgumentHelp("The seed for the jitter. The same seed gives the same delays.", valueName: "number"))
    var seed: UInt64 = 0
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard delay.duration + jitter.duration <= .seconds(60) else {
            throw ValidationError("the delay plus the jitter must be at most 60s")
        }
    }

    func result() async throws -> JSONValue {
        let network = try await options.open()
        let edges = try await Links(network).delay(
            links.choice, by: delay.duration, jitter: jitter.duration, seed: seed)
        let names = edges.map(\.description).joined(separator: " ")
        let result: JSONValue = [
            "links": .texts(edges.map(\.description)), "delay": .string("\(delay)"), "jitter": .string("\(jitter)"),
        ]
        guard delay.duration + jitter.duration > .zero else {
            say("no delay on \(names)")
            return result
        }
        let more = jitter.duration > .zero ? " plus up to \(jitter) of jitter" : ""
        say(
            "messages on \(names) are delayed by \(delay)\(more); \(network.command("heal")) "
                + "removes the delay")
        try warnOfStall(on: edges, in: network)
        return result
    }

    private func warnOfStall(on edges: [LinkEdge], in network: any NetworkView) throws {
        let record: NetworkRecord = network.record
        // Nodes do not report their round timeout.
        let settings: NodeConfiguration? = try network.launched.map {
            try NodeConfiguration(file: $0.folder.configPath(of: record.nodes[0].name))
        }
        let timeouts: TimeoutPolicy = TimeoutPolicy(blockTime: record.blockTime, base: settings?.roundTimeout)
        let validators: [String] = record.council.map(\.name)
        guard delay.duration + jitter.duration >= timeouts.stallingDelay,
            edges.contains(where: { validators.contains($0.low) && validators.contains($0.high) })
        else { return }
        warn(
            "consensus rounds time out after at most \(timeouts.cap.text), so the chain stalls if a quorum of the "
                + "validators depends on links with a delay of \(timeouts.stallingDelay.text) or more")
    }
}

struct HealCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "heal", abstract: "Remove all partitions and delays, and stop the twins of colluders.")

    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let network: any NetworkView = try await options.open()
        try await Links(network).heal()
        let absent: [Absence] =
            try await interruptible { () throws(TestnetError) in try await network.barrier(awaiting: nil).absent }
        say("all links are restored" + (absent.isEmpty ? "" : ", except to \(absent.text)"))
        return ["absent": absent.json]
    }
}

/// "cn1-cn2", "cn1" or "all".
struct LinksArgument: ExpressibleByArgument {
    let choice: LinkChoice

    init?(argument: String) {
        guard let choice = LinkChoice(text: argument) else { return nil }
        self.choice = choice
    }
}
