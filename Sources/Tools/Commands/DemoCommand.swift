import ArgumentParser
import Configuration
import Launcher
import Platform

struct DemoCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo", abstract: "Run a guided demo on a temporary network and explain each step.",
        discussion: Demo.all.map { "\($0.name): \($0.summary)\n\n" }.joined() + """
            On a terminal, the network keeps running after the last step until you press Enter or Ctrl-C. Otherwise it \
            is removed when the demo ends.
            """)

    @Argument(help: ArgumentHelp("The demo to run. Omit it to list the demos.", valueName: "name"))
    var story: Demo?
    @Flag(help: "Wait for Enter before each step.")
    var step = false
    @Flag(help: "Exit after the demo and leave the network running.")
    var keep = false
    @Option(help: ArgumentHelp("The JSON-RPC port of the first node; 0 selects free ports.", valueName: "port"))
    var basePort = 0
    @OptionGroup var program: ExecutableOptions

    func verdict() async throws -> Verdict {
        guard let story else {
            list()
            return .yes
        }
        let folder = NetworkFolder(
            "\(FileManager.default.temporaryDirectory.path)/firetower-demo-\(UUID().uuidString.prefix(8))")
        let (executable, port, keep) = (try program.path(), basePort, keep)
        let narrator = DemoNarrator(waitsBeforeSteps: step)
        let network: TemporaryNetwork = try await .init(watching: folder, ending: keep ? .leave : .remove)
        try await untilInterrupted { () -> Result<Void, any Error> in
            var outcome = Result<Void, any Error>.success(())
            do {
                try await story.run(
                    Demo.Stage(network: network, executable: executable, basePort: port, narrator: narrator))
                if !keep, DemoNarrator.isInteractive {
                    await narrator.waitUntilDismissed(from: try LocalNetwork(folder))
                }
            } catch {
                if Task.isCancelled { say("The demo was interrupted.") }
                outcome = .failure(Task.isCancelled ? Verdict.interrupted : error)
                if !Task.isCancelled, case TestnetError.falseClaim = error {
                    Console.complain("Error: \(error)\n")
                    outcome = .failure(Verdict.no)
                }
            }
            do { try await Self.finish(network, keep: keep) } catch { return .failure(error) }
            return outcome
        }.get()
        return .yes
    }

    private func list() {
        var table = Table("DEMO", "WHAT IT SHOWS")
        for story in Demo.all { table.add(story.name, story.summary) }
        for line in table.lines { say(line) }
        say("\nRun one with `\(Invocation.testnet("demo NAME"))`. Add --step to wait for Enter before each step.")
    }

    private static func finish(_ network: TemporaryNetwork, keep: Bool) async throws {
        let folder: NetworkFolder = network.folder
        // The network may never have started, or the user may have removed it from another terminal.
        let exists: Bool = FileManager.default.fileExists(atPath: folder.path)
        let kept: [String] = try await network.finish(keep ? .leave : .remove)
        guard exists else { return }
        if keep {
            say("The network is still running. To stop and remove it: \(Invocation.testnet("reset", in: folder.path))")
        } else {
            say("The demo network was stopped and removed.")
            if !kept.isEmpty { say("\(folder.path) still has \(kept.joined(separator: ", ")).") }
        }
    }
}

extension Demo: ExpressibleByArgument {
    fileprivate static var all: [Demo] { [ConsensusDemo.demo] + Feature.installed.flatMap(\.demos) }

    package static var allValueStrings: [String] { all.map(\.name) }
    package var defaultValueDescription: String { name }

    package init?(argument: String) {
        guard let demo = Self.all.first(where: { $0.name == argument }) else { return nil }
        self = demo
    }
}
