import ArgumentParser
import Chain
import ChainAccess
import ChainClient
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
        try await fleet.client(node).request(call)?.partner ?? partner
    }
}

extension ServiceOptions {
    fileprivate func printFunded(_ ends: ChannelEnds, after call: RouteCall<ChannelReport?>) async throws {
        let fleet = try await fleet()
        let partner = try await ends.request(call, in: fleet)
        let channel = try await fleet.waitUntilFunded(ends.node, partner)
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

struct ChannelOpenCommand: ActionCommand {
    static let configuration = CommandConfiguration(commandName: "open", abstract: "Open a channel, with a deposit.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The node's deposit.", valueName: "KLAY"))
    var deposit = KLAYArgument(0)
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        try await options.printFunded(
            ends, after: ChannelAPI.open((partner: ends.partner, deposit: deposit.peb, id: request.begin())))
    }
}

struct ChannelDepositCommand: ActionCommand {
    static let configuration = CommandConfiguration(commandName: "deposit", abstract: "Add KLAY to a channel.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        try await options.printFunded(ends, after: ChannelAPI.deposit(ends.partner, (amount.peb, request.begin())))
    }
}

struct ChannelWithdrawCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "withdraw", abstract: "Take KLAY out of a channel that stays open. The partner must be online.")

    @OptionGroup var ends: ChannelEnds
    @Argument(help: ArgumentHelp("The amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let id: UInt64 = request.begin()
        let fleet = try await options.fleet()
        let partner = try await ends.request(ChannelAPI.withdraw(ends.partner, (amount.peb, id)), in: fleet)
        let status: WithdrawalStatus = try await fleet.wait(
            for: "the withdrawal of \(ends.node)", at: fleet.node(ends.node), ChannelAPI.withdrawal(id)
        ) { $0 != .pending }
        guard status != .unknown else {
            throw TestnetError.operation("the channel is settled", reason: "the chain no longer shows its withdrawals")
        }
        guard status == .paidOut else {
            Submissions.retractAll()
            throw TestnetError.operation(
                "nothing was withdrawn", reason: "the request has expired, or the channel was closed")
        }
        let channel = try await fleet.waitUntilFunded(ends.node, partner)
        try await fleet.waitUntilUnwrapped(ends.node)
        options.print(channel.json, or: "\(ends.node) withdrew \(amount.peb.formattedKLAY)")
    }
}

struct ChannelCloseCommand: ActionCommand {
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
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let id: UInt64 = request.begin()
        let fleet = try await options.fleet()
        let partner = try await ends.request(ChannelAPI.close(ends.partner, (force, id)), in: fleet)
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

struct ChannelPayCommand: ActionCommand, VerdictCommand {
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
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    private var isInvoice: Bool { target.lowercased().hasPrefix(InvoiceCode.scheme) }

    func validate() throws {
        guard isInvoice ? amount == nil && request.id == nil : amount != nil else {
            throw ValidationError("expected a target and an amount, or an invoice without an amount and --id")
        }
    }

    func verdict() async throws -> Verdict {
        let id: UInt64 = request.begin()
        if isInvoice { Submissions.label(target, advice: "Repeat the command to learn it.") }
        let fleet: ChannelFleet = try await options.fleet()
        let payment: PaymentReport = try await fleet.client(node).request(
            ChannelAPI.pay(amount.map { .amount($0.peb, to: target, id: id) } ?? .invoice(target)))
        guard payment.status != .pending else {
            if !options.json { say(payment.text) }
            return Verdict(.unknown, document: payment.json)
        }
        options.print(payment.json, or: payment.text)
        return Verdict(isTrue: payment.status == .succeeded)
    }
}

struct ChannelStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the channel nodes and their channels.")

    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.printStatus(of: options.fleet()) }
}
