import ArgumentParser
import ChainClient
import Configuration
import Crypto
import Launcher
import Primitives

struct RelayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "relay",
        abstract: "Relay cross-chain messages and checkpoints between a parent and a child chain.",
        discussion: """
            A relayer does not have to be trusted: anyone can run one, and several can run at once. It keeps no state \
            outside the two chains, so it can be killed at any time. Its account pays for transactions on both chains.
            """)

    @Option(help: ArgumentHelp("The JSON-RPC URL of a parent chain node.", valueName: "url"))
    var parent: String
    @Option(help: ArgumentHelp("The JSON-RPC URL of a child chain node.", valueName: "url"))
    var child: String
    @Option(help: ArgumentHelp("A file with the relayer's private key: 0x and 64 hex digits.", valueName: "file"))
    var key: String
    @Option(
        name: [.long, .customLong("checkpoint-interval")],
        help: ArgumentHelp("The number of child chain blocks between checkpoints.", valueName: "blocks"))
    var period: UInt64 = 10

    func validate() throws {
        guard period > 0 else { throw ValidationError("--period: expected at least 1 block, found 0") }
    }

    /// After a step in which there was nothing to do.
    private static let pause = Duration.milliseconds(250)
    /// After one that failed.
    private static let failurePause = Duration.seconds(2)

    func run() async throws {
        let account = try NodeKeyFile.readAccount(key)
        let relay = try await Relay(
            parent: try await ChainEnd(try RPCAddress(option: "parent", parent), key: account),
            child: try await ChainEnd(try RPCAddress(option: "child", child), key: account), period: period)
        try await interruptible { () throws(TestnetError) in
            while !Task.isCancelled {
                var pause = Self.pause
                do throws(TestnetError) {
                    let done = try await relay.step()
                    for line in done { say(line) }
                    if !done.isEmpty { continue }
                } catch {
                    guard !Task.isCancelled else { return }
                    // A node that restarts, a block that another relay was quicker for: the next look tells.
                    Console.complain("\(error)\n")
                    pause = Self.failurePause
                }
                // It fails only where this task is cancelled, which ends the loop.
                try? await Task.sleep(for: pause)
            }
        }
    }
}
