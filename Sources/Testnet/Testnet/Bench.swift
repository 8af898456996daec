internal import Configuration
internal import Primitives

/// Measures whole networks on this machine, one figure after another, from one run.
public struct Bench: Sendable {
    /// Two networks are made below it, and removed at the end.
    public let folder: NetworkFolder
    public let executable: String
    public let basePort: Int
    /// How long to send as many transfers as blocks take.
    public let loadDuration: Duration
    /// Transfers sent one by one for the latency.
    public let probes: Int

    public init(
        _ folder: NetworkFolder, executable: String, basePort: Int, loadDuration: Duration, probes: Int
    ) {
        self.folder = folder
        self.executable = executable
        self.basePort = basePort
        self.loadDuration = loadDuration
        self.probes = probes
    }

    /// The default of tests would meet a network that runs already.
    public static let basePortDefault = 18_545
    /// Idle time before memory is read.
    private static let rest = Duration.seconds(5)
    /// The usual 60,000,000 hold 2,857 transfers: that would be measured, and not the nodes.
    private static let gasLimit: Gas = 600_000_000
    private static let syncDeadline = Duration.seconds(600)

    /// - Parameter report: Is given each figure when it is known, and a line for each step.
    public func run(report: @Sendable @escaping (String) -> Void) async throws(TestnetError) {
        guard !System.exists(folder.path) else {
            throw .operation("cannot use \(folder.path)", reason: "it exists: remove it or pass --dir")
        }
        try System.makeDirectory(folder.path)
        let machine = MeasuredMachine(directory: folder.path)
        for line in machine.lines { report(line) }
        do throws(TestnetError) {
            try await measureThroughput(on: machine, report)
            try await measureLatency(report)
        } catch {
            // The logs stay for a look.
            report("left for a look: \(folder.path)")
            throw error
        }
        try System.removeTree(folder.path)
    }

    private func up(
        _ name: String, rangers: Int, blockTime: Duration, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> LocalNetwork {
        var wishes = Up.Wishes()
        var manifest = TestnetManifest()
        manifest.rangers = rangers
        manifest.blockTime = blockTime
        manifest.basePort = basePort
        manifest.gasLimit = Self.gasLimit
        manifest.logLevel = .warning
        manifest.allowFaultInjection = false
        wishes.manifest = manifest
        let place = NetworkFolder("\(folder.path)/\(name)")
        let (network, outcome) = try await Up(place, executable: executable).run(wishes) { _ in }
        if case .started(_, let height, let duration) = outcome {
            report("start to block \(height) on \(network.record.nodes.count) nodes: \(duration.seconds(digits: 2)) s")
        }
        return network
    }

    /// Runs `work` and stops the network whatever comes of it.
    private func using(
        _ network: LocalNetwork, _ work: () async throws(TestnetError) -> Void
    ) async throws(TestnetError) {
        do throws(TestnetError) {
            try await work()
        } catch {
            _ = try? await network.down()
            throw error
        }
        _ = try await network.down()
    }

    /// Four council nodes and a ranger with the default block time: start, memory at rest, transfers a second, disk, sync.
    private func measureThroughput(
        on machine: MeasuredMachine, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) {
        let network = try await up("load", rangers: 1, blockTime: .seconds(1), report)
        func load(_ title: String, _ kind: LoadOptions.Kind, at rate: Double? = nil) async throws(TestnetError)
            -> LoadReport
        {
            let load = try await Load(
                network, LoadOptions(transfersPerSecond: rate, duration: loadDuration, kind: kind)
            )
            .run { _ in }
            report("\(title):")
            for line in load.lines { report("  \(line)") }
            return load
        }
        func share(_ rate: Double, nodes: Int) -> String {
            let limit = machine.recoveries / Double(nodes)
            return "\(Int(100 * rate / limit)) % of the \(Int(limit)) that recovering senders alone allows"
        }
        try await using(network) { () throws(TestnetError) in
            await pause(Self.rest)
            for line in Self.memory(network) { report(line) }
            let before = try await Snapshot(network)
            let full = try await load("transfers at 4 council nodes and a ranger, block time 1s", .transfer)
            report("  that is   \(share(full.transfersPerSecond, nodes: network.record.nodes.count))")
            for line in try await Snapshot(network).growth(since: before) { report(line) }
            let rate = try await Double(full.included) / sync(network).seconds
            report("sync of these blocks, start included: \(Int(rate)) transfers/s, \(share(rate, nodes: 1))")
            _ = try await load("at 70 % of that load", .transfer, at: 0.7 * full.transfersPerSecond)
            _ = try await load("transfers of a token", .erc20)
        }
    }

    /// The ranger loses its data, and catches up with all that was sealed.
    private func sync(_ network: LocalNetwork) async throws(TestnetError) -> (height: Height, seconds: Double) {
        let (ranger, height) = (try network.record.node("rn1"), try await Snapshot(network).height)
        if network.isRunning(ranger) { _ = try await network.stop(ranger) }
        let data = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: network.folder.configPath(of: ranger.name)).dataDirectory
        }
        try System.removeTree(data)
        let clock = ContinuousClock()
        let start = clock.now
        let identity = try network.process(ranger).start(executable: executable)
        try await Readiness(network: network).wait(for: ranger, identity, height: height, within: Self.syncDeadline)
        return (height, (clock.now - start).inSeconds)
    }

    /// Four council nodes as fast as they go, hardly any load: latency, and sync of small blocks.
    private func measureLatency(_ report: @Sendable @escaping (String) -> Void) async throws(TestnetError) {
        let network = try await up("latency", rangers: 1, blockTime: .zero, report)
        try await using(network) { () throws(TestnetError) in
            _ = try await network.stop(network.record.node("rn1"))
            let probe = LatencyProbe(
                network: network, from: try network.record.node("cn1"), to: try network.record.node("cn3"))
            let latencies = try await probe.run(count: probes)
            report("send to receipt at another node, block time 0: \(latencies.summary) (\(latencies.count) transfers)")
            let load = try await Load(network, LoadOptions(transfersPerSecond: 200, duration: loadDuration)).run { _ in
            }
            let (height, seconds) = try await sync(network)
            report(
                "sync of \(height) blocks with \(load.included + probes) transfers, start included: "
                    + "\(Int(Double(height) / seconds)) blocks/s")
        }
    }

    private static func memory(_ network: LocalNetwork) -> [String] {
        network.record.nodes.map { node in
            guard let id = network.process(node).identity?.id, let memory = ProcessMemory(of: id) else {
                return "memory of \(node.name) at rest: not measured"
            }
            let proportional = memory.proportional.map { ", proportional \(megabytes($0))" } ?? ""
            return "memory of \(node.name) at rest: resident \(megabytes(memory.resident))\(proportional)"
        }
    }

    private static func megabytes(_ bytes: UInt64) -> String {
        "\(Duration.decimal(Double(bytes) / 1_048_576, digits: 1)) MiB"
    }
}

/// How long the chain is and what it takes on disk.
private struct Snapshot {
    let height: Height
    let diskBytes: UInt64
    /// Of the latest block: its encoded size and number of transactions.
    let blockBytes: UInt64

    init(_ network: LocalNetwork) async throws(TestnetError) {
        let node = try network.record.node("cn1")
        let client = network.client(node)
        defer { client.close() }
        do throws(RPCClientError) {
            let head = try await client.call("eth_getBlockByNumber", "latest", false)
            height = head["number"]?.unsigned ?? 0
            blockBytes = head["size"]?.unsigned ?? 0
        } catch {
            throw .unanswered(node: node.name, error)
        }
        let data = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: network.folder.configPath(of: node.name)).dataDirectory
        }
        diskBytes = System.names(in: data).reduce(0) { $0 + (LogReader.size("\(data)/\($1)") ?? 0) }
    }

    func growth(since before: Snapshot) -> [String] {
        let blocks = height - before.height
        guard blocks > 0, diskBytes > before.diskBytes else { return ["bytes per block: not measured"] }
        return [
            "bytes of an empty block: \(before.blockBytes)",
            "bytes on cn1's disk per block of this load: \((diskBytes - before.diskBytes) / blocks) (\(blocks) blocks)",
        ]
    }
}
