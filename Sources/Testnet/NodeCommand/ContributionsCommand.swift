import ArgumentParser
import Chain
import Configuration
import FoundationEssentials
import Primitives
import Stewardship
import Storage
import SystemContracts
import Testnet
import Validation

struct ContributionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "contributions", abstract: "Shows whom an epoch has paid, by the database of a node.",
        discussion: """
            For networks with an economy (`up --economy`). It reads the node's file, which also works while the node is \
            stopped, and counts seals, users, fees, answers and finds again from the blocks themselves. Exits with 1 \
            where that gives other figures than the chain has paid by.
            """)

    @Option(help: "The number of the epoch; the first is 0 (default: the last one that is over).")
    var epoch: UInt64?
    @Option(help: ArgumentHelp("Whose database (default: the first node's).", valueName: "name"))
    var node: String?
    @OptionGroup var options: FolderOptions

    func run() throws {
        let network = try options.network()
        let record = try node.map { try network.record.node($0) } ?? network.record.nodes[0]
        let settings = try NodeConfiguration(file: network.folder.configPath(of: record.name))
        let chain = try GenesisFile(file: settings.genesisPath).genesis.spec
        guard let economy = chain.rules.economy else {
            throw TestnetError.operation(
                "this chain pays no contributions", reason: "it was made without an economy (`up --economy`)")
        }
        let reader = try StoreReader(path: settings.dataDirectory + "/chain.sqlite")
        let wanted = epoch
        let account = try reader.read { (view) throws(StorageError) -> Result<EpochAccount, EpochAccount.Gap> in
            let over = view.headHeight / economy.epochLength
            let number = wanted ?? (over == 0 ? 0 : over - 1)
            return try EpochAccount.read(number, in: view, chain, economy)
        }
        switch account {
        case .failure(let gap):
            throw TestnetError.operation("\(record.name) cannot tell whom the epoch has paid", reason: gap.text)
        case .success(let account):
            for line in account.lines(naming: network.record) { say(line) }
            guard account.isConfirmed else { throw ExitCode.failure }
        }
    }
}
