import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Commands
import Configuration
import JSON
import Launcher
import Primitives

struct RegisterCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "register", abstract: "Register a chain as a child chain of another chain.",
        discussion: """
            The child chain's genesis must name the parent chain in its rules. After registration, `relay` submits its \
            checkpoints and delivers cross-chain messages, and the parent chain accepts fault proofs against it.
            """)

    @Option(help: ArgumentHelp("The JSON-RPC URL of a parent chain node.", valueName: "url"))
    var parent: String
    @Option(help: ArgumentHelp("The genesis file of the child chain.", valueName: "file"))
    var genesis: String
    @Option(help: ArgumentHelp("A file with the private key of the paying account.", valueName: "file"))
    var key: String
    @Option(
        name: .customLong("stake"),
        help: ArgumentHelp("The stake of the child chain's council.", valueName: "KLAY"))
    var bond: KLAYArgument = KLAYArgument(UInt64(400).klay)
    @Option(
        name: .customLong("challenge-period"),
        help: ArgumentHelp(
            "The number of parent chain blocks after which a checkpoint is finalized.", valueName: "number"))
    var window: UInt64 = 2
    @Option(
        name: .customLong("ranger"),
        help: ArgumentHelp(
            "The relayer account of a ranger. A checkpoint then needs the endorsement of one. Can be repeated.",
            valueName: "address"))
    var rangers: [String] = []
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (chain, account) = (try GenesisFile(file: genesis).genesis, try NodeKeyFile.readAccount(key))
        let data = RegistryCall.register(chain, window: window, rangers: try rangers.map(Address.init(argument:)))
        let address: RPCAddress = try .init(option: "parent", parent)
        let client = try await ChainClient.forCommand(at: [address])
        if !rangers.isEmpty, try await !client.genesis().rules.hasTreeRules {
            throw ChainError.failed(
                "cannot register rangers", reason: "the parent chain was created without the chainTree amendment")
        }
        try await client.send(.registry(data, value: bond.peb), from: account)
        say("registered chain \(chain.rules.chainID) as a child chain of the chain at \(address)")
        return ["chainId": .integer(chain.rules.chainID), "parentChainId": .integer(client.chainID)]
    }
}
