import ArgumentParser
import Configuration
import FoundationEssentials
import Testnet

struct DemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Tells a story on a network of its own, and explains each step.",
        discussion: """
            economy: members have something to lose, rangers something to win, and whoever contributes is paid. Takes \
            less than two minutes.

            service-chain: four chains, one below the other. One forges money, is judged by its parent, and nobody else \
            loses any. Takes less than two minutes.

            truebit: a computation too large for a block is solved, lied about, and judged: in one transaction, and by \
            the long game of halving. Takes about a minute.
            """)

    enum Story: String, ExpressibleByArgument, CaseIterable {
        case economy
        case serviceChain = "service-chain"
        case truebit
    }

    @Argument(help: "economy, service-chain or truebit.")
    var story: Story
    @Flag(help: "Leave the network running afterwards, to look around.")
    var keep = false
    @Option(help: ArgumentHelp("Where the first node answers; 0 finds free ports.", valueName: "port"))
    var basePort = 0
    @OptionGroup var program: ExecutableOptions

    func run() async throws {
        let folder = NetworkFolder(
            "\(FileManager.default.temporaryDirectory.path)/firetower-demo-\(UUID().uuidString.prefix(8))")
        let executable = try program.path()
        let (story, port) = (story, basePort)
        do {
            try await interruptible { () throws(TestnetError) in
                switch story {
                case .economy: try await Self.economy(folder, executable, port)
                case .serviceChain:
                    try await ServiceChainDemo(folder, executable: executable) { say("\($0)\n") }.run(basePort: port)
                case .truebit:
                    try await TruebitDemo(folder, executable: executable, basePort: port) { say("\($0)\n") }.run()
                }
            }
        } catch {
            try await end(folder)
            throw error
        }
        try await end(folder)
    }

    private static func economy(
        _ folder: NetworkFolder, _ executable: String, _ port: Int
    ) async throws(TestnetError) {
        var wishes = Up.Wishes()
        (wishes.manifest, wishes.basePort) = (EconomyDemo.manifest, port)
        let (network, _) = try await Up(folder, executable: executable).run(wishes) { _ in }
        if let first = network.record.nodes.first { say("watch it in a browser: \(first.url)\n") }
        try await EconomyDemo(network) { say("\($0)\n") }.run()
    }

    private func end(_ folder: NetworkFolder) async throws {
        guard keep else { return try await folder.reset() }
        say("the network goes on; to end it: \(Invocation.testnet("reset", in: folder.path))")
    }
}
