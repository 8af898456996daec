import ArgumentParser
import ChainClient
import Configuration
import LabRunner
import Launcher
import Load
import Primitives

/// `node bench`: what `scripts/bench` runs.
struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Benchmark a network of four validators on this machine.",
        discussion: """
            Reports throughput, latency from send to receipt, time from start to block 1, sync speed, memory use and \
            bytes per block. Run it on an otherwise idle machine.
            """)

    @Option(help: ArgumentHelp("How long to send transfers.", valueName: "time"))
    var duration: DurationArgument = DurationArgument(.seconds(60))
    @Option(help: "The number of transfers to send one at a time to measure latency.")
    var probes = 300
    @Option(help: ArgumentHelp("The JSON-RPC port of the first node; 0 selects free ports.", valueName: "port"))
    var basePort = Bench.basePortDefault
    @Option(
        name: .customLong("dir"),
        help: ArgumentHelp("A directory on the disk to measure. It must not exist yet.", valueName: "directory"))
    var directory = ".bench"
    @Option(
        help: ArgumentHelp(
            "Measure state growth instead: with 10,000 accounts, then ten times as many, and so on up to this number.",
            valueName: "number"))
    var accounts: Int?
    @OptionGroup var program: ExecutableOptions

    func validate() throws {
        try checkOption(duration.duration, .seconds(1) ... .seconds(3_600), "duration")
        guard (1...100_000).contains(probes) else {
            throw ValidationError("--probes: expected 1 to 100,000, found \(probes)")
        }
        if let accounts, !(Bench.accountsMin...LoadOptions.transactionsMax).contains(accounts) {
            throw ValidationError(
                "--accounts: expected \(Bench.accountsMin.grouped) to \(LoadOptions.transactionsMax.grouped), "
                    + "found \(accounts)")
        }
        guard basePort == 0 || (1024...TestnetManifest.basePortMax).contains(basePort) else {
            throw ValidationError(
                "--base-port: expected 0, or 1024 to \(TestnetManifest.basePortMax), found \(basePort)")
        }
    }

    func run() async throws {
        var bench = Bench(
            NetworkFolder(directory), executable: try program.path(), basePort: basePort,
            loadDuration: duration.duration, probes: probes)
        bench.accountsMax = accounts
        try await bench.run { say($0) }
    }
}
