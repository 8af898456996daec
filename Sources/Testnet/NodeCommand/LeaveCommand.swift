import ArgumentParser
import Client
import Configuration
import Crypto
import Primitives
import Testnet

struct LeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave", abstract: "Takes home what people had on a chain that its parent has frozen.",
        discussion: """
            A chain is frozen where its whole council has sealed something wrong, or shown nobody its blocks. Its parent \
            pays everybody what they had by its last good commitment. \
            Anybody can ask for that, for any account; letters that were under way come back too.
            """)

    @Option(help: ArgumentHelp("JSON-RPC of a node of the parent.", valueName: "url"))
    var parent: String
    @Option(help: ArgumentHelp("JSON-RPC of a node of the frozen chain, best a ranger.", valueName: "url"))
    var child: String
    @Option(help: ArgumentHelp("The file that holds the secret of the account that pays for gas.", valueName: "file"))
    var key: String
    @Argument(help: ArgumentHelp("Who is to be paid (default: the account that pays).", valueName: "address"))
    var accounts: [String] = []

    func run() async throws {
        let payer = try NodeKeyFile.readAccount(key)
        let owners = try accounts.map { text in
            guard let address = try? Address(hex: text) else {
                throw ValidationError("expected an address, 0x and 40 hex digits, found \(text)")
            }
            return address
        }
        let relay = try await Relay(
            parent: try await ChainEnd(try RPCAddress(option: "parent", parent), key: payer),
            child: try await ChainEnd(try RPCAddress(option: "child", child)), period: 1)
        let lines = try await relay.leave(owners.isEmpty ? [payer.address] : owners)
        for line in lines { say(line) }
        if lines.isEmpty { say("nobody of them has anything left there") }
    }
}
