import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Configuration
import JSON
import Launcher
import NodeAPI
import Primitives
import Validation

struct MineCommand: ActionCommand, ResultCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "mine", abstract: "Mine blocks now, one second of chain time apart.",
        discussion: """
            With automine or manual mining, challenge periods pass only if blocks are mined. `status` says how many \
            are needed. A child chain cannot mine on request, so the command mines on its root chain. A URL \
            must be that of a node of the root chain.
            """)

    /// Each call must end within a request's timeout, even if services act after every block.
    private static let blocksPerCall: UInt64 = 16
    private static let blocksPerReport: UInt64 = 128
    private static let blocksMax: UInt64 = 1 << 20

    @Argument(help: "The number of blocks.")
    var blocks: UInt64 = 1
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard (1...Self.blocksMax).contains(blocks) else {
            throw ValidationError("expected 1 to \(Self.blocksMax.grouped) blocks, found \(blocks)")
        }
    }

    func result() async throws -> JSONValue {
        let network: any NetworkView = try await options.open().chain(at: nil)
        let rules: ChainRules = try network.rules()
        guard rules.isForDevelopment else {
            throw TestnetError.operation("cannot mine on request", reason: "the chain has no cheat codes")
        }
        try network.requireReachableNodes()
        let chain: ChainClient = network.chainClient()
        let batch: UInt64 = try await batchSize(on: chain, under: rules)
        let goal: Height = try await chain.height() + blocks
        Submissions.label(
            "\(goal)", advice: "See in \(network.command("status")) whether the chain reaches block \(goal).")
        let height: Height = try await interruptible { [blocks] in
            try await chain.reportingStalls {
                for mined in stride(from: 0, to: blocks, by: Int(batch)) {
                    guard !Task.isCancelled else { throw TestnetError.waitGivenUp }
                    if mined > 0, mined.isMultiple(of: Self.blocksPerReport) {
                        Console.complain("mined \(mined.grouped) of \(blocks.grouped) blocks\n")
                    }
                    let count: UInt64 = min(batch, blocks - mined)
                    try await chain.requestOnce(CheatCodeAPI.mineBlocks(count, 1))
                }
                return try await chain.height()
            }
        }
        say("mined \(blocks.counted("block")); chain \(chain.chainID) is at block \(height)")
        return ["blocks": .integer(blocks), "height": .integer(height)]
    }

    private func batchSize(on chain: ChainClient, under rules: ChainRules) async throws(ChainError) -> UInt64 {
        // The nodes' staking agents act between two blocks, and take no part in time jumps.
        guard rules.economy == nil else { return 1 }
        // Nodes derive most of the blocks, unless slot 0 of these contracts counts a child chain or a claim.
        for contract in [SystemAddress.chainRegistry, SystemAddress.court]
        where try await chain.storage(of: contract, [0], at: .latest) != [0] {
            return Self.blocksPerCall
        }
        return rules.allowsEmptyRuns ? blocks : Self.blocksPerCall
    }
}
