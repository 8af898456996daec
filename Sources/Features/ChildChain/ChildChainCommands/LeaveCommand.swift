import ArgumentParser
import ChainClient
import Commands
import Configuration
import Crypto
import JSON
import Launcher
import Primitives

struct LeaveCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "exit", abstract: "Withdraw KLAY and bridged tokens from a frozen child chain (forced exit).",
        discussion: """
            A child chain is frozen if its whole council has signed an invalid block or withheld blocks. The parent \
            chain then pays out each account's balance as of the last valid checkpoint. Anyone can request this for \
            any account. Withdrawals in that checkpoint are delivered, and other undelivered cross-chain messages are \
            returned to their senders. For a descendant of a frozen chain, the frozen chain's parent pays, and the \
            account of --key pays for gas there. The funds of a contract go to the beneficiary that it has named, or \
            else to the account that created it. The frozen chain's reward token is paid like a bridged token.
            """)

    @Option(help: ArgumentHelp("The JSON-RPC URL of a parent chain node.", valueName: "url"))
    var parent: String
    @Option(
        name: .customLong("child-url"),
        help: ArgumentHelp("The JSON-RPC URL of a node of the frozen chain, preferably a ranger.", valueName: "url"))
    var child: String
    @Option(help: ArgumentHelp("A file with the private key of the account that pays for gas.", valueName: "file"))
    var key: String
    @Argument(help: ArgumentHelp("The accounts to withdraw for (default: the account of --key).", valueName: "address"))
    var accounts: [String] = []
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let payer = try NodeKeyFile.readAccount(key)
        let owners = try accounts.map(Address.init(argument:))
        let exit = try await ForcedExit(
            parent: .forCommand(at: [RPCAddress(option: "parent", parent)]),
            child: ChainClient([RPCAddress(option: "child-url", child)]))
        // The parent chain never pays twice.
        let result = try await Submissions.preparing {
            try await exit.withdraw(owners.isEmpty ? [payer.address] : owners, paidBy: payer)
        }
        for line in result.lines { say(line) }
        if let warning = try await exit.rewardWarning() { Console.complain("warning: \(warning)\n") }
        try result.requireNoFailures()
        if result.lines.isEmpty {
            say("nothing to withdraw: the given accounts have no funds left on the frozen chain")
        }
        return ["withdrawals": .texts(result.lines)]
    }
}

extension Address {
    init(argument text: String) throws {
        guard let address = try? Address(hex: text) else {
            throw ValidationError("expected an address (0x and 40 hex digits), found \(text)")
        }
        self = address
    }
}
