internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import JSON
public import Launcher
internal import Load
internal import NodeAPI
internal import Platform
internal import Primitives
internal import Waiting

/// Measures whole networks on this machine, one figure after another, from one run.
public struct Bench: Sendable {
    /// Holds one network after the other, and is removed at the end.
    public let folder: NetworkFolder
    public let executable: String
    public let basePort: Int
    /// How long to send as many transfers as blocks take.
    public let loadDuration: Duration
    /// Transfers sent one by one for the latency.
    public let probes: Int
    /// Measures nothing but how a network does with 10,000 accounts, ten times as many, and so on up to this.
    public var accountsMax: Int?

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
    public static let accountsMin: Int = 10_000
    /// Idle time in which the processor's is counted, and after which memory is read.
    private static let rest = Duration.seconds(10)
    /// The usual 60,000,000 hold 2,857 transfers: that would be measured, and not the nodes.
    private static let gasLimit: Gas = 600_000_000
    private static let syncDeadline = Duration.seconds(600)

    /// - Parameter report: Is given each figure when it is known, and a line for each step.
    public func run(report: @Sendable @escaping (String) -> Void) async throws(TestnetError) {
        guard !System.exists(folder.path) else {
            throw .operation("cannot use \(folder.path)", reason: "it already exists; remove it or pass --dir")
        }
        guard System.exists(executable) else {
            throw .operation("cannot run \(executable)", reason: "there is no such file")
        }
        let temporary: TemporaryNetwork = try await .init(watching: folder, ending: .remove)
        try System.makeDirectory(folder.path)
        let machine = MeasuredMachine(directory: folder.path)
        for line in machine.lines { report(line) }
        do throws(TestnetError) {
            if let accountsMax {
                try await measureGrowth(to: accountsMax, on: machine, report)
            } else {
                try await measureLatency(on: machine, report)
                try await temporary.remove()
                try await measureThroughput(on: machine, report)
            }
        } catch {
            // The logs stay for a look.
            do { try await temporary.finish(.stop) } catch { Console.complain("warning: \(error)\n") }
            report("kept \(folder.path) for inspection")
            throw error
        }
        try await temporary.finish(.remove)
    }

    private func up(
        rangers: Int, blockTime: Duration, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> LocalNetwork {
        var wishes = Up.Wishes()
        var manifest = TestnetManifest()
        manifest.rangers = rangers
        manifest.blockTime = blockTime
        manifest.gasLimit = Self.gasLimit
        manifest.logLevel = .warning
        manifest.allowFaultInjection = false
        wishes.manifest = manifest
        wishes.basePort = basePort
        report("")
        report("4 validators and 1 ranger, block time \(blockTime.text), block gas limit \(Self.gasLimit.grouped)")
        let (network, outcome) = try await Up(folder, executable: executable).run(wishes) { _ in }
        if case .started(_, let height, let duration) = outcome {
            report(
                "start to block \(height) on \(network.record.nodes.count.counted("node")): "
                    + "\(duration.seconds(digits: 2)) s")
        }
        return network
    }

    /// Four council nodes and a ranger with the default block time: start, memory at rest, transfers a second, disk, sync.
    private func measureThroughput(
        on machine: MeasuredMachine, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) {
        let network = try await up(rangers: 1, blockTime: .seconds(1), report)
        func load(_ title: String, _ kind: LoadOptions.Kind, at rate: Double? = nil) async throws(TestnetError)
            -> LoadReport
        {
            let load = try await LoadGenerator(
                network, LoadOptions(transfersPerSecond: rate, duration: loadDuration, kind: kind)
            )
            .run { _ in }
            report("\(title):")
            for line in load.lines { report("  \(line)") }
            return load
        }
        for line in await Self.atRest(network) { report(line) }
        let before = try await Snapshot(network)
        var included = 0
        var rate = 0.0
        let full = try await machine.share(nodes: network.record.nodes.count) { () throws(TestnetError) in
            let load = try await load("transfers at the maximum rate", .transfer)
            included = load.included
            rate = load.transfersPerSecond
            return rate
        }
        report("  result    \(full)")
        for line in try await Snapshot(network).growth(since: before) { report(line) }
        let synced = try await machine.share(nodes: 1) { () throws(TestnetError) in
            try await Double(included) / sync(network).seconds
        }
        report("a new ranger syncs these blocks, including startup: \(synced)")
        let latencies = try await load("at 70 % of that load", .transfer, at: 0.7 * rate).latencies
        report(
            "  result    p50 is \(Self.times(latencies.value(at: 50), 0.5)) times half the block time, p99 is "
                + "\(Self.times(latencies.value(at: 99), 1)) times the block time")
        let tokens = try await machine.share(nodes: network.record.nodes.count) { () throws(TestnetError) in
            try await load("token transfers", .erc20).transfersPerSecond
        }
        report("  result    \(tokens)")
    }

    /// The ranger loses its data, and catches up with all that was sealed.
    private func sync(_ network: LocalNetwork) async throws(TestnetError) -> (height: Height, seconds: Double) {
        let (ranger, height) = (try network.record.node("rn1"), try await Snapshot(network).height)
        if network.presence(of: ranger) == .running { _ = try await network.stop(ranger) }
        let data = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: network.folder.configPath(of: ranger.name)).dataDirectory
        }
        try NetworkFolder.chainData.remove(in: data)
        let clock = ContinuousClock()
        let start = clock.now
        let identity = try network.process(ranger).start(executable: executable)
        try await Readiness(network: network).wait(for: ranger, identity, height: height, within: Self.syncDeadline)
        return (height, (clock.now - start).inSeconds)
    }

    /// Four council nodes as fast as they go, hardly any load: latency, and sync of small blocks.
    private func measureLatency(on machine: MeasuredMachine, _ report: @Sendable @escaping (String) -> Void)
        async throws(TestnetError)
    {
        let network = try await up(rangers: 1, blockTime: .zero, report)
        _ = try await network.stop(network.record.node("rn1"))
        try await probe(network, on: machine, report)
        var transfers = 2 * probes
        // Twice, to show whether a longer chain is slower.
        for _ in 0..<2 {
            transfers += try await LoadGenerator(
                network, LoadOptions(transfersPerSecond: 200, duration: loadDuration)
            ).run {
                _ in
            }.included
            let (height, seconds) = try await sync(network)
            let libraries = 1 / (3 / machine.voteChecks + Double(transfers) / Double(height) / machine.recoveries)
            let rate = Double(height) / seconds
            report(
                "a new ranger syncs \(height.counted("block")) with \(transfers.counted("transfer")), including "
                    + "startup: \(Int(rate).grouped) blocks/s, \(Int(100 * rate / libraries)) % of the rate of the "
                    + "signature libraries alone (\(Int(libraries).grouped))")
            _ = try await network.stop(network.record.node("rn1"))
        }
    }

    /// One transfer at a time, in the two ways in which clients wait for it.
    private func probe(
        _ network: LocalNetwork, on machine: MeasuredMachine, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) {
        // Each of four checks a proposal, four prepares, and the three commits of a quorum.
        let least =
            3 * (machine.sync?.value(at: 50)?.inSeconds ?? 0) + 32 / machine.voteChecks + 4 / machine.recoveries
        let ways: [(title: String, receiver: NodeRecord?)] = [
            ("at another node", try network.record.node("cn3")), ("by eth_sendRawTransactionSync", nil),
        ]
        for (title, receiver) in ways {
            let probe = LatencyProbe(network: network, from: try network.record.node("cn1"), to: receiver)
            let latencies = try await probe.run(count: probes)
            report(
                "send to receipt \(title), block time 0: \(latencies.summary) (\(latencies.count.counted("transfer")))")
            let times = Self.times(latencies.value(at: 50), least)
            report(
                "  result    \(times) times the lower bound of \(Duration.decimal(1e3 * least, digits: 1)) ms for "
                    + "verifying signatures and writing three votes to disk")
        }
    }

    /// Transfers make the accounts, and then go to one after another: the worst for every cache.
    private func measureGrowth(
        to accountsMax: Int, on machine: MeasuredMachine, _ report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) {
        let network = try await up(rangers: 1, blockTime: .seconds(1), report)
        var made = 0
        while made < accountsMax {
            let wanted = min(max(Self.accountsMin, 10 * made), accountsMax)
            var making = LoadOptions(transfersPerSecond: nil, duration: .settingMax)
            making.strangers = made..<wanted
            making.countMax = wanted - made
            let first = try await LoadGenerator(network, making).run { _ in }
            guard first.included >= wanted - made else {
                throw .operation(
                    "cannot create \(wanted.counted("account"))", reason: first.lines.joined(separator: "; "))
            }
            made = wanted
            var options = LoadOptions(transfersPerSecond: nil, duration: loadDuration)
            options.strangers = 0..<made
            let share = try await machine.share(nodes: network.record.nodes.count) { () throws(TestnetError) in
                try await LoadGenerator(network, options).run { _ in }.transfersPerSecond
            }
            report("\(made.counted("account")): \(share)")
            report(
                "  memory of cn1: \(Self.memory(of: network.process(try network.record.node("cn1")).identity?.id))")
            report("  disk of cn1: \(Self.megabytes(try await Snapshot(network).diskBytes))")
        }
    }

    private static func atRest(_ network: LocalNetwork) async -> [String] {
        let processes = network.record.nodes.map { network.process($0).identity?.id }
        // Not while they are still finding each other.
        await pause(.seconds(2))
        let before = processes.map { $0.flatMap(ThisMachine.processorTime) }
        await pause(rest)
        return processes.indices.map { index in
            var line = "memory of \(network.record.nodes[index].name) when idle: \(memory(of: processes[index]))"
            if let start = before[index], let end = processes[index].flatMap(ThisMachine.processorTime) {
                line += "; \(Duration.decimal(100 * ((end - start) / rest), digits: 2)) % of a core"
            }
            return line
        }
    }

    private static func memory(of process: Int32?) -> String {
        guard let process, let memory = try? ThisMachine.processes.memory(of: process) else { return "not measured" }
        let proportional = memory.proportional.map { ", proportional \(megabytes($0))" } ?? ""
        return "resident \(megabytes(memory.resident))\(proportional), private \(megabytes(memory.own))"
    }

    /// How often `seconds` go into what was measured.
    private static func times(_ measured: Duration?, _ seconds: Double) -> String {
        measured.map { Duration.decimal($0.inSeconds / seconds, digits: 2) } ?? "?"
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
            guard let head = try await client.call(EthAPI.block(.latest)), let size = head.size else {
                throw .malformed(node.rpc, reason: "it did not return the size of its latest block")
            }
            (height, blockBytes) = (head.summary.height, size)
        } catch {
            throw .unanswered(node: node.name, error)
        }
        let data = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: network.folder.configPath(of: node.name)).dataDirectory
        }
        diskBytes = System.names(in: data).reduce(0) { $0 + (LogFile("\(data)/\($1)")?.size ?? 0) }
    }

    func growth(since before: Snapshot) -> [String] {
        let blocks = height - before.height
        guard blocks > 0, diskBytes > before.diskBytes else { return ["bytes per block: not measured"] }
        return [
            "bytes of an empty block: \(before.blockBytes.grouped)",
            "bytes on cn1's disk per block under this load: \(((diskBytes - before.diskBytes) / blocks).grouped) "
                + "(\(blocks.counted("block")))",
        ]
    }
}
