import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Crypto
import JSON
import Launcher
import Primitives

struct FundCommand: ActionCommand, ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "fund", abstract: "Send KLAY to an account (the faucet).",
        discussion: """
            Example: fund 0x00000000000000000000000000000000000a11ce 500

            With shards, the account gets the amount both at the router, from a development account, and on the root chain.
            """)

    @Argument(help: "An address, or the number of a development account.")
    var account: AccountArgument
    @Argument(help: ArgumentHelp("The amount, such as 500, 0.25, 1ether or '5 peb'.", valueName: "KLAY"))
    var amount: KLAYArgument
    @Flag(help: "With shards: fund the account only on the root chain.")
    var rootOnly: Bool = false
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard !rootOnly || options.place.child == nil else {
            throw ValidationError("--root-only conflicts with --child")
        }
    }

    func result() async throws -> JSONValue {
        let opened: any NetworkView = try await options.open()
        let network: any NetworkView = rootOnly && opened.local == nil ? try opened.chain(at: nil) : opened
        let (address, peb): (Address, UInt256) = (try account.address(in: network), amount.peb)
        var fields: [String: JSONValue] = ["address": .string(address.hex)]
        let entry: EntryPoint? = rootOnly ? nil : try network.entryPoint()
        if let entry {
            let balance: UInt256 = try await interruptible { try await pay(address, through: entry, of: network) }
            say("\(address) has \(balance.formattedKLAY) at the \(entry.name)")
            for key in ["balance", "\(entry.name)Balance"] { fields[key] = .string(balance.description) }
            if entry.chains.contains(network.record.chainID) { return .object(fields) }
        }
        try network.requireReachableNodes()
        try await labelSubmissions(for: address, on: network.chainClient())
        let balance = try await interruptible { () throws(TestnetError) in try await network.fund(address, with: peb) }
        say("\(address) has \(balance.formattedKLAY)\(entry == nil ? "" : " on the root chain")")
        fields["balance"] = .string(balance.description)
        return .object(fields)
    }

    private func labelSubmissions(for address: Address, on chain: ChainClient) async throws(ChainError) {
        let expected: UInt256 = try await chain.balance(of: address) &+ amount.peb
        Submissions.label(
            "\(address.checksummed):\(expected)",
            advice: "If it takes effect, \(address) will have \(expected.formattedKLAY) on chain \(chain.chainID).")
    }

    private func pay(_ address: Address, through entry: EntryPoint, of network: any NetworkView) async throws -> UInt256
    {
        let chain: ChainClient = entry.client
        do {
            try await labelSubmissions(for: address, on: chain)
            try await Submissions.preparing { try await refill(chain, of: network, toPay: address) }
            try await Faucet(network, on: chain).pay([(address, amount.peb)])
        } catch {
            guard !Task.isCancelled else { throw error }
            throw TestnetError.operation(
                "cannot pay through the \(entry.name) (--root-only leaves it out)", reason: error.readableDescription)
        }
        return try await chain.balance(of: address)
    }

    private static let depositTimeout: Duration = .seconds(60)

    /// Deposits the amount for a development account if none has that much, and the root can mint.
    private func refill(_ chain: ChainClient, of network: any NetworkView, toPay address: Address) async throws {
        let root: any NetworkView = try network.chain(at: nil)
        let payers: [AccountKey] = try root.developmentKeys().filter { $0.address != address }
        func canPay() async throws(ChainError) -> Bool {
            try await chain.balances(of: payers.map(\.address)).contains { $0 >= amount.peb }
        }
        guard let payer = payers.first, try root.rules().isForDevelopment, try await !canPay() else { return }
        for hook in Feature.installed.compactMap(\.deposit) { try await hook(root, amount.peb, payer) }
        guard try await root.chainClient().wait(atMost: Self.depositTimeout, until: canPay) else {
            throw TestnetError.operation("a deposit has not arrived", reason: "see \(root.command("status"))")
        }
    }
}
