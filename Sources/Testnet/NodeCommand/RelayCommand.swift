import ArgumentParser
import Client
import Configuration
import Crypto
import Primitives
import Testnet

struct RelayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "relay", abstract: "Carries letters and commitments between a chain and the one below it.",
        discussion: """
            Anybody can run one, and several may run at once: nobody has to trust it. It may be killed at any time, for all \
            that it knows stands on the two chains. Its account pays for transactions on both.
            """)

    @Option(help: ArgumentHelp("JSON-RPC of a node of the parent.", valueName: "url"))
    var parent: String
    @Option(help: ArgumentHelp("JSON-RPC of a node of the child.", valueName: "url"))
    var child: String
    @Option(help: ArgumentHelp("The file that holds the account's secret: 0x and 64 hex digits.", valueName: "file"))
    var key: String
    @Option(help: ArgumentHelp("Blocks of the child between commitments.", valueName: "blocks"))
    var period: UInt64 = 10

    func validate() throws {
        guard period > 0 else { throw ValidationError("--period: expected 1 block or more, found 0") }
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
