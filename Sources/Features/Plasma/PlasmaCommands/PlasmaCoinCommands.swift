import ArgumentParser
import Chain
import ChainClient
import Commands
import JSON
import Launcher
import PlasmaAgents
import PlasmaService
import Primitives
import ServiceHost

struct PlasmaDepositCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "deposit", abstract: "Turn KLAY of a wallet's account into coins.")

    @Argument(help: "The name of a wallet.")
    var wallet: String
    @Argument(help: ArgumentHelp("The total amount.", valueName: "KLAY"))
    var amount: KLAYArgument
    @Option(
        help: ArgumentHelp("Split it into this many equal coins. A coin cannot be split later.", valueName: "number"))
    var coins = 1
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func validate() throws { try checkOption(coins, 1...PlasmaLimits.coinsMax, "coins") }

    func run() async throws {
        let id: UInt64 = request.begin()
        let made = try await options.plasma().deposit(amount.peb, coins: coins, into: wallet, id: id)
        options.print(
            .array(made.map(\.json)),
            or: "\(wallet) deposited \(made.summary)" + (made.count == 1 ? ": \(made[0].id.coinText)" : ""))
    }
}

struct PlasmaPayCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "pay", abstract: "Transfer coins, and wait until the recipient has verified them.",
        discussion: """
            It exits with 0 if the coins are the recipient's, with 1 if the payment was refused or has failed, and with 2 \
            if it is signed and its result is not known yet. Repeating it with the same --id or --coin never pays twice.
            """)

    @Argument(help: "The wallet that pays.")
    var wallet: String
    @Argument(help: "The wallet that is paid, by name or address.")
    var target: String
    @Argument(help: ArgumentHelp("An amount that some of the wallet's coins add up to.", valueName: "KLAY"))
    var amount: KLAYArgument?
    @Option(
        help: ArgumentHelp("A coin to transfer, instead of an amount. The start of its id suffices.", valueName: "id"))
    var coin: [String] = []
    @OptionGroup var request: RequestOptions
    @OptionGroup var options: ServiceOptions

    func validate() throws {
        guard (amount == nil) != coin.isEmpty else { throw ValidationError("expected either an amount or --coin") }
        guard request.id == nil || coin.isEmpty else { throw ValidationError("--id requires an amount") }
        guard amount?.peb.isZero != true else { throw ValidationError("expected an amount above 0") }
    }

    func run() async throws {
        let id: UInt64? = amount == nil ? nil : request.begin()
        let fleet = try await options.plasma()
        let chosen: [CoinReport]? = amount == nil ? try await fleet.coins(coin, of: wallet) : nil
        if let chosen { fleet.labelSubmissions(about: chosen, of: wallet) }
        let coins = try await fleet.startPayment(chosen, amount: amount?.peb, from: wallet, to: target, id: id)
        if let id { Submissions.label("\(id)", advice: "\(RequestID.advice(for: "\(id)")) It pays with \(coins.ids).") }
        let isAccepted: Bool = try await fleet.finishPayment(coins, from: wallet, to: target)
        options.print(
            coins.receipt.setting(["accepted": .bool(isAccepted)]),
            or: isAccepted
                ? "\(wallet) paid \(coins.summary), and \(target) has verified the history"
                : "\(wallet) paid \(coins.summary). \(target) is not running: it gets the history when both wallets are"
        )
    }
}

struct PlasmaCoinsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "coins", abstract: "List the coins of a wallet, or of all.")

    @Argument(help: "The name of a wallet (default: all that are running).")
    var wallet: String?
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let fleet = try await options.plasma()
        _ = try fleet.node(PlasmaFleet.operatorName)
        var (table, all): (Table, [JSONValue]) = (Table("wallet", "coin", "amount", "status", "history", "note"), [])
        for node in try wallet.map({ [try fleet.node($0)] })
            ?? fleet.nodes.filter({ $0.name != PlasmaFleet.operatorName })
        {
            guard wallet != nil || fleet.state(of: node) == .running else {
                Console.complain("warning: \(node.name) is not running\n")
                continue
            }
            for coin in try await fleet.coins(of: node.name) {
                all.append(coin.json.setting(["wallet": .string(node.name)]))
                table.add(
                    node.name, coin.id.coinText, coin.amount.formattedKLAY, coin.status.rawValue,
                    coin.historyBlocks.counted("block"), coin.notes.joined(separator: "; "))
            }
        }
        options.print(.array(all), or: all.isEmpty ? "no coins" : table.lines.joined(separator: "\n"))
    }
}

struct PlasmaHistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Show the owners of a coin since its proven owner, as the wallet has verified them.")

    @Argument(help: "The name of a wallet.")
    var wallet: String
    @Argument(help: "The coin. The start of its id suffices.")
    var coin: String
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let fleet = try await options.plasma()
        let history = try await fleet.wallet(wallet).request(WalletAPI.coin(fleet.coins([coin], of: wallet)[0].id))
        options.print(history.json, or: history.lines.joined(separator: "\n"))
    }
}

/// A wallet and some of its coins.
struct CoinSelection: ParsableArguments {
    @Argument(help: "The name of a wallet.")
    var wallet: String
    @Argument(help: "The coins. The start of an id suffices.")
    var coins: [String] = []
    @Flag(help: "All coins that the wallet owns.")
    var all = false

    func validate() throws {
        guard all == coins.isEmpty else { throw ValidationError("expected either coins or --all") }
    }

    /// - Parameter statuses: What `--all` includes.
    func resolve(in fleet: PlasmaFleet, statuses: [CoinStatus]) async throws -> [CoinReport] {
        guard all else { return try await fleet.coins(coins, of: wallet) }
        let held = try await fleet.coins(of: wallet)
        for coin in held
        where !statuses.contains(coin.status) && ![.exited, .gone, .sent].contains(coin.status) {
            Console.complain(
                "warning: coin \(coin.id.coinText) is left out, because it is \(coin.status.rawValue)\n")
        }
        return held.filter { statuses.contains($0.status) }
    }
}

struct PlasmaTruncateCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "truncate",
        abstract: "Prove the histories of coins on chain, so that later owners and exits need no more of them.")

    @OptionGroup var selection: CoinSelection
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let (fleet, wallet) = (try await options.plasma(), selection.wallet)
        let coins = try await selection.resolve(in: fleet, statuses: [.owned])
        let goal: UInt64 = coins.map { ($0.checkpoint ?? 0) + $0.historyBlocks }.min() ?? 0
        fleet.labelSubmissions(about: coins, of: wallet)
        try await fleet.wallet(wallet).request(WalletAPI.truncate(coins.map(\.id)))
        let done = try await fleet.waitForCoins(coins.map(\.id), of: wallet, "to be truncated") {
            $0.checkpoint.map { $0 >= goal } == true && $0.status != .pending
        }
        options.print(
            .array(done.map(\.json)), or: "the history of \(done.count.counted("coin")) now begins after block \(goal)")
    }
}

struct PlasmaExitCommand: ActionCommand, VerdictCommand {
    static let configuration = CommandConfiguration(
        commandName: "exit", abstract: "Turn coins back into KLAY, and wait until they are paid out.",
        discussion: """
            With a complete history this takes two blocks, and does not need the operator. Otherwise it takes the \
            challenge period. It exits with 1 if a coin is not paid out, and with 2 if that is not known yet.
            """)

    @OptionGroup var selection: CoinSelection
    @Flag(help: "Also exit a coin that is unverified, or whose transfer is signed. That may cost the bond.")
    var force = false
    @Flag(help: "Return at once. The wallet completes the exits.")
    var noWait = false
    @OptionGroup var options: ServiceOptions

    func verdict() async throws -> Verdict {
        let (fleet, wallet) = (try await options.plasma(), selection.wallet)
        let coins = try await selection.resolve(
            in: fleet, statuses: [.owned, .exiting] + (force ? [.sending, .unverified] : []))
        fleet.labelSubmissions(about: coins, of: wallet)
        try await fleet.wallet(wallet).request(WalletAPI.exit((coins: coins.map(\.id), force: force)))
        guard !noWait else {
            options.print(coins.receipt, or: "\(wallet) is exiting \(coins.summary)")
            return .yes
        }
        if let block = coins.lazy.compactMap({ $0.missingBlock }).first {
            Console.complain("the history lacks block \(block), so the exit waits for the challenge period\n")
        }
        let paid = try await fleet.waitForExits(coins, of: wallet)
        options.print(paid.receipt, or: "\(wallet) was paid \(paid.summary)")
        guard paid.count < coins.count else { return .yes }
        let failed: String = (coins.count - paid.count).counted("exit")
        Console.complain("Error: \(failed) did not succeed: see \(fleet.command("coins \(wallet)"))\n")
        return .no
    }
}

extension CoinReport {
    fileprivate var notes: [String] {
        let notes: [String?] = [
            status == .sending || status == .sent ? target.map { "to \($0)" } : nil, obstacle,
            missingBlock.map { "lacks block \($0)" },
            exit.map { "exit by \($0.claimant), open until block \($0.deadlineBlock) of the chain" },
            exit?.challenger.map { "challenged by \($0)" },
        ]
        return notes.compactMap(\.self)
    }
}

extension CoinLookup {
    var lines: [String] {
        guard let history else { return ["coin \(id.coinText): \(status.rawValue)"] }
        var rows: [(block: UInt64, owner: String, how: String)] = history.owners.enumerated().map { index, holding in
            let transfer: String = holding.isVerified == true ? "transfer" : "transfer after a gap"
            return (holding.block, holding.owner, holding.block == 0 ? "deposit" : index == 0 ? "truncation" : transfer)
        }
        rows += history.skipped.map { ($0.block, "(\($0.owner))", "skipped: not a transfer of the owner") }
        var table = Table("block", "owner", "by")
        for row in rows.sorted(by: { $0.block < $1.block }) {
            table.add(row.block == 0 ? "-" : "\(row.block)", row.owner, row.how)
        }
        let title = "coin \(id.coinText): \(history.coin.amount.formattedKLAY), \(status.rawValue)"
        guard !rows.isEmpty, let checkpoint = history.coin.checkpoint else { return [title] }
        let size = "\(history.coin.historyBlocks.counted("block")) after block \(checkpoint)"
        return [title] + table.lines + ["\(size), with \(history.proofBytes.counted("byte")) of proofs"]
            + history.coin.notes
    }
}
