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

    @Option(help: "How long to send transfers, in seconds.")
    var seconds = 60
    @Option(help: "The number of transfers to send one at a time to measure latency.")
    var probes = 300
    @Option(help: "The JSON-RPC port of the first node.")
    var basePort = Bench.basePortDefault
    @Option(name: .customLong("dir"), help: "A directory on the disk to measure. It must not exist yet.")
    var directory = ".bench"
    @Option(
        help: "Measure state growth instead: with 10,000 accounts, then ten times as many, and so on up to this number."
    )
    var accounts: Int?
    @OptionGroup var program: ExecutableOptions

    func validate() throws {
        guard (1...3600).contains(seconds) else {
            throw ValidationError("--seconds: expected 1 to 3,600, found \(seconds)")
        }
        guard (1...100_000).contains(probes) else {
            throw ValidationError("--probes: expected 1 to 100,000, found \(probes)")
        }
        if let accounts, !(Bench.accountsMin...LoadOptions.transactionsMax).contains(accounts) {
            throw ValidationError(
                "--accounts: expected \(Bench.accountsMin.grouped) to \(LoadOptions.transactionsMax.grouped), "
                    + "found \(accounts)")
        }
        guard (1024...TestnetManifest.basePortMax).contains(basePort) else {
            throw ValidationError("--base-port: expected 1024 to \(TestnetManifest.basePortMax), found \(basePort)")
        }
    }

    func run() async throws {
        var bench = Bench(
            NetworkFolder(directory), executable: try program.path(), basePort: basePort,
            loadDuration: .seconds(seconds), probes: probes)
        bench.accountsMax = accounts
        try await bench.run { say($0) }
    }
}
