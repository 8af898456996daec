import ArgumentParser
import Chain
import ChainAccess
import ChannelAgents
import ChannelService
import Commands
import JSON
import Launcher
import Primitives
import ServiceHost

/// A node and the partner of one of its channels.
struct ChannelEnds: ParsableArguments {
    @Argument(help: "The name of a channel node.")
    var node: String
    @Argument(help: "Its partner: the name of a channel node, or an address.")
    var partner: String

    func validate() throws {
        guard PlainName.isOne(partner) else { throw ValidationError("expected a name or an address as the partner") }
    }

    /// Makes a request about the channel, and returns the partner as the node names it.
    func request(_ call: RouteCall<ChannelReport?>, in fleet: ChannelFleet) async throws -> String {
        try await fleet.requireSoundChain()
        return try await fleet.client(node).request(call)?.partner ?? partner
    }
}

extension ServiceOptions {
    fileprivate func printFunded(_ ends: ChannelEnds, after call: RouteCall<ChannelReport?>) async throws {
        let fleet = try await fleet()
        let partner = try await ends.request(call, in: fleet)
        let channel = try await fleet.waitUntilFunded(ends.node, partner)
        try await fleet.requireSoundChain()
        guard channel.state == .open else {
            throw TestnetError.operation(
                "the channel is \(channel.state.rawValue)", reason: "see its deposit in `channel status`")
        }
        print(
            channel.json,
            or: "\(ends.node) can send \(channel.spendable.formattedKLAY) to \(partner), and receive "
                + channel.receivable.formattedKLAY)
    }
}

struct ChannelOpenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "open", abstract: "Open a channel, with a deposit.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The node's deposit.", valueName: "KLAY"))
    var deposit = KLAYArgument(0)
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        try await options.printFunded(ends, after: ChannelAPI.open((partner: ends.partner, deposit: deposit.peb)))
    }
}

struct ChannelDepositCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "deposit", abstract: "Add KLAY to a channel.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.printFunded(ends, after: ChannelAPI.deposit(ends.partner, amount.peb)) }
}

struct ChannelWithdrawCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "withdraw", abstract: "Take KLAY out of a channel that stays open. The partner must be online.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let fleet = try await options.fleet()
        let before = try await fleet.client(ends.node).request(ChannelAPI.status())
        let partner = try await ends.request(ChannelAPI.withdraw(ends.partner, amount.peb), in: fleet)
        let channel = try await fleet.waitUntilFunded(ends.node, partner)
        guard channel.withdrawn >= (before.channel(with: partner)?.withdrawn ?? 0) + amount.peb
        else {
            throw TestnetError.operation(
                "nothing was withdrawn", reason: "the request has expired, or the channel was closed")
        }
        try await fleet.waitUntilUnwrapped(ends.node)
        try await fleet.requireSoundChain()
        options.print(channel.json, or: "\(ends.node) withdrew \(amount.peb.formattedKLAY)")
    }
}

struct ChannelCloseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "close", abstract: "Close a channel, and wait until it is paid out.",
        discussion: """
            If both sides agree and no lock is open, one transaction settles the channel. Otherwise it is closed on \
            chain, and paid out after the settlement timeout.
            """)

    @OptionGroup var ends: ChannelEnds
    @Flag(help: "Close on chain at once, even if the partner is offline.")
    var force = false
    @Flag(help: "Return as soon as the channel is closed on chain.")
    var noWait = false
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let fleet = try await options.fleet()
        let partner = try await ends.request(ChannelAPI.close(ends.partner, force), in: fleet)
        var channel = try await fleet.waitForChannel(of: ends.node, with: partner, "to be closed") {
            [.closed, .unlocking, .settled].contains($0.state)
        }
        if channel.state != .settled {
            let text =
                "the channel is closed, and is paid out after \(try fleet.settlementTimeout() ?? 0) blocks and seconds"
            guard !noWait else { return options.print(channel.json, or: text) }
            Console.complain("\(text)\n")
            channel = try await fleet.waitUntilSettled(ends.node, partner)
        }
        try await fleet.waitUntilUnwrapped(ends.node)
        try await fleet.requireSoundChain()
        options.print(
            channel.json,
            or:
                "the channel is settled: \(ends.node) got its deposit of \(channel.deposit.formattedKLAY) back, "
                + "with a result of \(channel.net.formattedKLAY)")
        if case let shortfall = channel.shortfall, !shortfall.isZero {
            Console.complain("warning: that is \(shortfall.formattedKLAY) less than \(ends.node) was owed\n")
        }
    }
}

struct ChannelInvoiceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invoice", abstract: "Create an invoice, and print it.")

    @Argument(help: "The channel node that is to be paid.")
    var node: String
    @Argument(help: ArgumentHelp("The amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @Option(help: "A note that stays at the node.")
    var memo = ""
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let invoice = try await options.fleet().client(node).request(
            ChannelAPI.createInvoice((amount: amount.peb, memo: memo)))
        options.print(invoice.json, or: invoice.code)
    }
}

struct ChannelPayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pay", abstract: "Pay a node or an invoice, directly or over hubs.",
        discussion: """
            Exits with 0 if the payment has succeeded, with 1 if it has failed, and with 2 if its result is not known. \
            In the last case, repeat the command with the same --id.
            """)

    @Argument(help: "The channel node that pays.")
    var node: String
    @Argument(help: "The name of a channel node, an address, or an invoice.")
    var target: String
    @Argument(help: ArgumentHelp("The amount, unless the target is an invoice.", valueName: "KLAY"))
    var amount: KLAYArgument?
    @Option(
        help: ArgumentHelp("A payment with this id is never made twice (default: a random one).", valueName: "number"))
    var id: UInt64?
    @OptionGroup var options: ServiceOptions

    private var isInvoice: Bool { target.lowercased().hasPrefix(InvoiceCode.scheme) }

    func validate() throws {
        guard isInvoice ? amount == nil && id == nil : amount != nil else {
            throw ValidationError("expected a target and an amount, or an invoice without an amount and --id")
        }
        try checkOption(id, InvoiceCode.identifiers, "id")
    }

    func run() async throws {
        let (client, id) = (try await options.fleet().client(node), id ?? InvoiceCode.randomIdentifier)
        let request: PaymentRequest = amount.map { .amount($0.peb, to: target, id: id) } ?? .invoice(target)
        let advice = "repeat the command\(isInvoice ? "" : " with --id \(id)") to learn the result"
        let payment: PaymentReport
        do { payment = try await client.request(ChannelAPI.pay(request)) } catch {
            if case .failed = error { throw error }
            Console.complain("Error: \(error); \(advice)\n")
            throw ExitCode(2)
        }
        options.print(payment.json, or: payment.text + (payment.status == .pending ? "; \(advice)" : ""))
        guard payment.status == .succeeded else { throw ExitCode(payment.status == .failed ? 1 : 2) }
    }
}

struct ChannelStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the channel nodes and their channels.")

    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.printStatus(of: options.fleet()) }
}
