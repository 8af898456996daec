import ArgumentParser
import Chain
import Commands
import Configuration
import JSON
import Launcher
import Platform
import Primitives
import Storage
import SystemContracts
import Validation

struct ContributionsCommand: CheckCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "contributions", abstract: "Show the contribution rewards of an epoch, from a node's database.",
        discussion: """
            Requires a network with an economy (`up --economy`). It reads the database file, so it also works while \
            the node is stopped. It recounts seals, users, fees, ranger answers and fault reports from the blocks, and \
            exits with 1 if they differ from the counts that the rewards were based on.
            """)

    @Option(help: "The epoch number, starting at 0 (default: the last completed epoch).")
    var epoch: UInt64?
    @Option(help: ArgumentHelp("The node whose database is read (default: the first node).", valueName: "name"))
    var node: String?
    @OptionGroup var options: FolderOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        let network = try options.network()
        let record = try node.map { try network.record.node($0) } ?? network.record.nodes[0]
        let settings = try NodeConfiguration(file: network.folder.configPath(of: record.name))
        let chain = try GenesisSummary.genesis(in: settings.genesisPath).spec(features: InstalledFeatures.all)
        guard let economy = chain.rules.economy else {
            throw TestnetError.operation(
                "this chain pays no contribution rewards", reason: "it was created without an economy (`up --economy`)")
        }
        let reader = try await network.currentDatabase(of: record)
        let wanted = epoch
        let account = try reader.read { (view) throws(StorageError) -> Result<EpochAccount, EpochAccount.Gap> in
            let over = view.headHeight / economy.epochLength
            let number = wanted ?? (over == 0 ? 0 : over - 1)
            return try EpochAccount.read(number, in: view, chain, economy)
        }
        switch account {
        case .failure(let gap):
            throw TestnetError.operation(
                "the database of \(record.name) does not contain the end of that epoch", reason: gap.text)
        case .success(let account):
            for line in account.lines(naming: network.record) { say(line) }
            return Verdict(isTrue: account.isConfirmed, account.fields)
        }
    }
}
