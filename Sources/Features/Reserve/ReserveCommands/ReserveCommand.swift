import ABI
import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Crypto
import JSON
import Launcher
import Primitives

struct ReserveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reserve", abstract: "Use a stablecoin that is backed by a basket of tokens, as Libra's was.",
        subcommands: [
            ReserveUpCommand.self, ReserveStatusCommand.self, ReserveMintCommand.self, ReservePayCommand.self,
            ReserveBurnCommand.self, ReserveCheckCommand.self, ReserveConfiscateCommand.self, ReserveRefillCommand.self,
        ])
}

extension ChainCommandOptions {
    /// Does something with the reserve, and prints its backing afterwards.
    @discardableResult
    fileprivate func withReserve(_ work: (ReserveClient) async throws -> Void = { _ in }) async throws -> ReserveBacking
    {
        let reserve = try await ReserveClient(network.open())
        try await reserve.requireDeployment()
        try await work(reserve)
        let backing = try await reserve.backing()
        print(backing.json, or: backing.text)
        return backing
    }
}

/// An amount of a token with 18 decimals.
struct ReserveAmount: ExpressibleByArgument {
    let units: UInt256

    init?(argument: String) {
        guard argument.last?.isNumber == true, let units = UInt256(typedKLAY: argument), !units.isZero else {
            return nil
        }
        self.units = units
    }
}

struct ReserveUpCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Deploy the stablecoin RSV and three sample tokens, with account 0 as the dealer.")

    @OptionGroup var options: ChainCommandOptions

    func run() async throws {
        try await ReserveClient(options.network.open()).deploy()
        try await options.withReserve()
    }
}

struct ReserveStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "status", abstract: "Show what backs the coin.")

    @OptionGroup var options: ChainCommandOptions

    func run() async throws { try await options.withReserve() }
}

struct ReserveMintCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "mint", abstract: "Have the dealer mint coins against the basket.")

    @Argument(help: ArgumentHelp("The amount.", valueName: "RSV"))
    var amount: ReserveAmount
    @OptionGroup var options: ChainCommandOptions

    func run() async throws { try await options.withReserve { try await $0.mint(amount.units) } }
}

struct ReserveBurnCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "burn", abstract: "Have the dealer burn coins for their share of the basket.")

    @Argument(help: ArgumentHelp("The amount.", valueName: "RSV"))
    var amount: ReserveAmount
    @OptionGroup var options: ChainCommandOptions

    func run() async throws {
        try await options.withReserve {
            try await $0.require(amount.units, of: $0.address, "RSV", at: $0.dealer.address, "the dealer")
            try await $0.send(ContractCall(ReserveABI.burn, (amount.units, []), to: $0.address))
        }
    }
}

struct ReservePayCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "pay", abstract: "Transfer coins. If the sender has no KLAY, a fee payer pays the fee.")

    @Argument(
        help: ArgumentHelp(
            "The recipient: an address, or the number of a development account. Those from 10 on have no KLAY.",
            valueName: "account"))
    var recipient: AccountArgument
    @Argument(help: ArgumentHelp("The amount.", valueName: "RSV"))
    var amount: ReserveAmount
    @Option(help: ArgumentHelp("The development account that sends (default: 0).", valueName: "number"))
    var account: UInt16?
    @Option(
        help: ArgumentHelp("A file with the private key of another sender: 0x and 64 hex digits.", valueName: "file"))
    var key: String?
    @Option(
        help: ArgumentHelp(
            "The development account that pays the fee (default: 0, if the sender has no KLAY).", valueName: "number"))
    var feePayer: UInt16?
    @OptionGroup var options: ChainCommandOptions

    func validate() throws {
        guard account == nil || key == nil else { throw ValidationError("expected --account or --key, found both") }
    }

    func run() async throws {
        let network: any NetworkView = try await options.network.open()
        let (reserve, sender) = (try ReserveClient(network), try network.signer(account: account ?? 0, keyFile: key))
        let receiver: Address = try recipient.address(in: network)
        try await reserve.requireDeployment()
        let needsPayer: Bool = try await reserve.chain.balance(of: sender.address).isZero
        let payer: AccountKey? = try (feePayer ?? (needsPayer ? 0 : nil)).map {
            try network.signer(account: $0, keyFile: nil)
        }
        try await reserve.pay(amount.units, from: sender, to: receiver, feePayer: payer)
        let (left, has) = (try await reserve.balance(of: sender.address), try await reserve.balance(of: receiver))
        options.print(
            [
                "senderBalance": .string(left.description), "recipientBalance": .string(has.description),
                "feePayer": payer.map { .string($0.address.hex) } ?? .null,
            ],
            or: "\(sender.address.short) has \(left.inTokens) RSV, and \(receiver.short) has \(has.inTokens) RSV"
                + (payer.map { "; \($0.address.short) paid the fee" } ?? ""))
    }
}

struct ReserveCheckCommand: ActionCommand, CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Check the backing on chain, which stops minting if it is short.",
        discussion: "It exits with 0 if the coin is fully backed, with 1 if it is not, and with 2 if that is not known."
    )

    @OptionGroup var options: ChainCommandOptions

    func verdict() async throws -> Verdict {
        let backing = try await options.withReserve {
            try await $0.send(ContractCall(ReserveABI.check, (), to: $0.address))
        }
        return Verdict(isTrue: backing.shortfalls.isEmpty)
    }
}

struct ReserveConfiscateCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "confiscate", abstract: "Have a token's issuer take some of it from the reserve.")

    @Argument(help: "USD, EUR or JPY.")
    var token: String
    @Argument(help: "The amount of that token.")
    var amount: ReserveAmount
    @OptionGroup var options: ChainCommandOptions

    func run() async throws {
        try await options.withReserve {
            try await $0.require(amount.units, of: $0.token(token), token.uppercased(), at: $0.address, "the reserve")
            try await $0.send(ContractCall(ReserveABI.confiscate, ($0.address, amount.units), to: $0.token(token)))
        }
    }
}

struct ReserveRefillCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "refill", abstract: "Have the dealer send the reserve what it lacks, and resume minting.")

    @OptionGroup var options: ChainCommandOptions

    func run() async throws { try await options.withReserve { try await $0.refill() } }
}

extension ReserveClient {
    func refill() async throws {
        for asset in try await backing().shortfalls {
            try await send(ContractCall(ReserveABI.transfer, (address, asset.required - asset.held), to: asset.token))
        }
        try await send(ContractCall(ReserveABI.resume, (), to: address))
    }
}
