import ArgumentParser
import Chain
import Crypto
import Launcher
import Primitives

struct FundCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fund", abstract: "Send KLAY to an account (the faucet).",
        discussion: "Example: fund 0x00000000000000000000000000000000000a11ce 500", aliases: ["faucet"])

    @Argument(help: "The address of the account.")
    var address: String
    @Argument(help: "The amount in KLAY, such as 500, 0.25 or 10,000.")
    var amount: String
    @OptionGroup var options: FolderOptions

    private var account: Address? { try? Address(hex: address) }
    private var peb: UInt256? { UInt256(typedKLAY: amount) }

    func validate() throws {
        guard account != nil else {
            throw ValidationError("expected an address (0x followed by 40 hex digits), found \"\(address)\"")
        }
        guard peb != nil else { throw ValidationError("expected an amount in KLAY, such as 500, found \"\(amount)\"") }
    }

    func run() async throws {
        guard let account, let peb else { return }
        let network = try options.network()
        let balance = try await interruptible { () throws(TestnetError) in try await network.fund(account, with: peb) }
        say("\(account.checksummed) has \(balance.formattedKLAY)")
    }
}
