import ArgumentParser
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainService
import Commands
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
    @Option(
        name: .customLong("child-url"),
        help: ArgumentHelp("The JSON-RPC URL of a child chain node.", valueName: "url"))
    var child: String
    @Option(help: ArgumentHelp("A file with the relayer's private key: 0x and 64 hex digits.", valueName: "file"))
    var key: String
    @Option(
        name: .customLong("checkpoint-interval"),
        help: ArgumentHelp("The number of child chain blocks between checkpoints.", valueName: "blocks"))
    var period: UInt64 = 10

    func validate() throws {
        guard period > 0 else { throw ValidationError("--checkpoint-interval: expected at least 1 block, found 0") }
    }

    func run() async throws {
        let (account, period) = (try NodeKeyFile.readAccount(key), period)
        // The child is read from the given node only, because its nodes may disagree about it.
        let chains = try await ChainLineage(
            ancestors: ChainClient.ofNetwork(at: [RPCAddress(option: "parent", parent)]).withAncestors(),
            child: ChainClient([RPCAddress(option: "child-url", child)]))
        let genesis = try await LineageGenesis(of: chains)
        try await interruptible {
            // The key may be one that its owner also uses otherwise, so the relayer cancels no other transaction.
            var relayer = Relayer(key: account, genesis: genesis, checkpointInterval: period)
            let start = ContinuousClock.now
            let follower: ChainFollower = ChainFollower(spacing: Relayer.stepSpacing)
            follower.follow(chains.ancestors + [chains.child])
            await follower.run { _ in
                let known = relayer.problems
                let outcome: StepOutcome = await relayer.step(on: chains, since: start) { say($0) }
                for problem in relayer.problems where !known.contains(problem) && !Task.isCancelled {
                    Console.complain("\(problem)\n")
                }
                return outcome
            }
        }
    }
}
