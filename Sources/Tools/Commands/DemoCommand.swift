import ArgumentParser
import Configuration
import FoundationEssentials
import Launcher

struct DemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Run a guided demo on a temporary network and explain each step.",
        discussion: Story.allCases.map { "\($0.rawValue): \($0.summary)\n\n" }.joined() + """
            On a terminal, the network keeps running after the last step until you press Enter or Ctrl-C. Otherwise it \
            is removed when the demo ends.
            """)

    enum Story: String, ExpressibleByArgument, CaseIterable {
        case economy
        case serviceChain = "service-chain"
        case truebit

        var summary: String {
            switch self {
            case .economy: "Staking, contribution rewards, slashing and a drill for rangers. Under two minutes."
            case .serviceChain: "A child chain forges KLAY and is rolled back; no user loses any. Under two minutes."
            case .truebit: "False off-chain results are refuted by replay and by a bisection game. About a minute."
            }
        }
    }

    @Argument(help: ArgumentHelp("The demo to run. Omit it to list the demos.", valueName: "name"))
    var story: Story?
    @Flag(help: "Wait for Enter before each step.")
    var step = false
    @Flag(help: "Exit after the demo and leave the network running.")
    var keep = false
    @Option(help: ArgumentHelp("The JSON-RPC port of the first node; 0 selects free ports.", valueName: "port"))
    var basePort = 0
    @OptionGroup var program: ExecutableOptions

    func run() async throws {
        guard let story else { return list() }
        let folder = NetworkFolder(
            "\(FileManager.default.temporaryDirectory.path)/firetower-demo-\(UUID().uuidString.prefix(8))")
        let (executable, port, keep) = (try program.path(), basePort, keep)
        let narrator = DemoNarrator(waitsBeforeSteps: step)
        try await untilInterrupted { () -> Result<Void, any Error> in
            var outcome = Result<Void, any Error>.success(())
            do throws(TestnetError) {
                try await Self.play(story, in: folder, executable, port, narrator)
                if !keep, DemoNarrator.isInteractive {
                    await narrator.waitUntilDismissed(from: try LocalNetwork(folder))
                }
            } catch {
                if Task.isCancelled { say("The demo was interrupted.") }
                // 128 plus the number of SIGINT.
                outcome = .failure(Task.isCancelled ? ExitCode(130) : error)
            }
            // Ctrl-C does not cancel a separate task, so the cleanup always completes.
            let cleanup = await Task { try await Self.end(folder, keep: keep) }.result
            return cleanup.flatMap { outcome }
        }.get()
    }

    private func list() {
        var table = Table("DEMO", "WHAT IT SHOWS")
        for story in Story.allCases { table.add(story.rawValue, story.summary) }
        for line in table.lines { say(line) }
        say("\nRun one with `\(Invocation.testnet("demo NAME"))`. Add --step to wait for Enter before each step.")
    }

    private static func play(
        _ story: Story, in folder: NetworkFolder, _ executable: String, _ port: Int, _ narrator: DemoNarrator
    ) async throws(TestnetError) {
        switch story {
        case .economy:
            var wishes = Up.Wishes()
            (wishes.manifest, wishes.basePort) = (EconomyDemo.manifest, port)
            let (network, _) = try await Up(folder, executable: executable).run(wishes) { _ in }
            try await EconomyDemo(network, narrator: narrator).run()
        case .serviceChain:
            try await ServiceChainDemo(folder, executable: executable, narrator: narrator).run(basePort: port)
        case .truebit:
            try await TruebitDemo(folder, executable: executable, basePort: port, narrator: narrator).run()
        }
    }

    private static func end(_ folder: NetworkFolder, keep: Bool) async throws {
        // The network may never have started, or the user may have removed it from another terminal.
        guard FileManager.default.fileExists(atPath: folder.path) else { return }
        if keep {
            say("The network is still running. To stop and remove it: \(Invocation.testnet("reset", in: folder.path))")
        } else {
            try await folder.reset()
            say("The demo network was stopped and removed.")
        }
    }
}
