import ArgumentParser
import Chain
import Client
import Configuration
import Primitives
import Testnet

struct RegisterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "register", abstract: "Makes a chain the child of another one, which then judges it.",
        discussion: """
            The child's genesis names the parent in its rules. `relay` carries its commitments and letters from then on.
            """)

    @Option(help: ArgumentHelp("JSON-RPC of a node of the parent.", valueName: "url"))
    var parent: String
    @Option(help: ArgumentHelp("The genesis of the child.", valueName: "file"))
    var genesis: String
    @Option(help: ArgumentHelp("The file that holds the secret of the account that pays.", valueName: "file"))
    var key: String
    @Option(help: ArgumentHelp("KLAY that the child's council has at stake.", valueName: "amount"))
    var bond = "400"
    @Option(help: ArgumentHelp("Blocks of the parent after which a commitment is final.", valueName: "blocks"))
    var window: UInt64 = 2

    func validate() throws {
        guard peb != nil else { throw ValidationError("--bond: expected an amount in KLAY, found \(bond)") }
    }

    private var peb: UInt256? { UInt256(inKLAY: "\(bond) KLAY") ?? UInt256(inKLAY: bond) }

    func run() async throws {
        let (chain, account) = (try GenesisFile(file: genesis).genesis, try NodeKeyFile.readAccount(key))
        let end = try await ChainEnd(try RPCAddress(option: "parent", parent), key: account)
        try await end.register(chain, window: window, bond: peb ?? 0)
        say("chain \(chain.rules.chainID) stands below that of \(parent)")
    }
}

extension RPCAddress {
    /// The address that an option holds.
    init(option: String, _ text: String) throws {
        do throws(RPCAddressError) {
            try self.init(parsing: text)
        } catch {
            throw ValidationError("--\(option): \(error)")
        }
    }
}
