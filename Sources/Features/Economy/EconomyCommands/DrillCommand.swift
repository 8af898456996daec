import ArgumentParser
import ChainClient
import Commands
import JSON
import Launcher

struct DrillCommand: CheckCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Make a validator send an invalid block to the rangers, and report which of them flag it.",
        discussion: """
            Requires a network with an economy (`up --economy`). No node adopts the block, and the validator is not \
            slashed, because it announces the drill on chain beforehand. Exits with 0 if a ranger flagged the block, \
            with 1 if none did, and with 2 if the drill could not be run.
            """)

    @Argument(help: "The name of the validator (default: the first running validator).")
    var node: String?
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        let network: any NetworkView = try await options.open()
        let name = node
        let result = try await interruptible { () throws(TestnetError) in
            try await network.chainClient().mining { () throws(TestnetError) in
                try await FireDrill(network).run(by: name) { say($0) }
            }
        }
        say(result.text)
        return Verdict(isTrue: result.isFlagged, ["flaggedBy": .texts(result.rangers)])
    }
}
