import Chain
import Configuration
import JSON
import NodeHost
import OffChain
import PlasmaAgents
import Primitives
import ServiceHost

/// What a wallet says about itself in JSON, and its latest events.
struct WalletReports {
    let name: String
    var names: [Address: String] = [:]
    /// By coin: why its recipient has not accepted it.
    var objections: [CoinID: String] = [:]
    private var latest: [(id: UInt64, json: JSONValue)] = []
    private var notable: [JSONValue] = []

    private static let eventsMax = 4_096
    private static let notableMax = 32
    private static let coinsListedMax = 50
    private static let routine: [WalletEvent.Kind] = [.received, .delivered, .exitPaid]

    init(name: String) { self.name = name }

    private func name(of account: Address) -> String { names[account] ?? account.hex }
    private func party(_ account: Address?) -> JSONValue { account.map { .string(name(of: $0)) } ?? .null }

    // MARK: Events

    /// - Returns: A line for the log, unless the event is routine.
    mutating func record(_ event: WalletEvent) -> String? {
        let time: UInt64 = WallClock.milliseconds
        // Identifiers start at the time, so that they also rise across a restart.
        let id: UInt64 = max((latest.last?.id ?? 0) + 1, time * 1_000)
        let json: JSONValue = [
            "id": .integer(id), "time": .integer(time), "wallet": .string(name), "kind": .string(event.kind.rawValue),
            "coin": .string(event.coin.coinText), "peer": party(event.peer),
            "message": .string("\(name) \(text(of: event))"),
            "reason": (event.objection?.code ?? event.challenge?.code).map(JSONValue.string) ?? .null,
        ]
        latest.append((id, json))
        if latest.count == 2 * Self.eventsMax { latest.removeFirst(Self.eventsMax) }
        if event.kind == .delivered { objections[event.coin] = nil }
        guard !Self.routine.contains(event.kind) else { return nil }
        notable = notable.suffix(Self.notableMax - 1) + [json]
        return text(of: event)
    }

    func events(after id: UInt64) -> [JSONValue] { latest.filter { $0.id > id }.map(\.json) }

    private func text(of event: WalletEvent) -> String {
        let (coin, peer) = ("coin \(event.coin.coinText)", event.peer.map(name(of:)) ?? "its previous owner")
        let objection: String = event.objection?.description ?? ""
        return switch event.kind {
        case .received: "has verified and accepted \(coin) from \(peer)"
        case .delivered: "has handed \(coin) to \(peer)"
        case .offerRefused: "refuses \(coin): \(objection)"
        case .blockWithheld: "cannot get block \(event.block ?? 0) from the operator, although its root is on chain"
        case .invalidEntry: "rejects an entry of \(coin) from the operator: \(objection)"
        case .falseExit: "challenges the exit of \(coin) by \(peer): \(event.challenge?.reason(claimant: peer) ?? "")"
        case .exitRefuted: "sees the exit of \(coin) by \(peer) refuted"
        case .challengeAnswered: "sees a challenge to the exit of \(coin) answered"
        case .bondLost: "has lost a bond of \(PlasmaContract.bond.formattedKLAY) on \(coin)"
        case .exitPaid: "was paid for \(coin)"
        case .coinLost: "has lost \(coin), which was paid out to \(peer)"
        }
    }

    // MARK: Coins

    func json(_ coin: WalletCoin, of wallet: PlasmaWallet) -> JSONValue { .object(fields(coin, of: wallet)) }

    private func fields(_ coin: WalletCoin, of wallet: PlasmaWallet) -> [String: JSONValue] {
        let (history, status) = (wallet.book.histories[coin.id], wallet.book.status(of: coin))
        let exit: JSONValue? = wallet.book.ledger.states[coin.id]?.exit.map {
            [
                "claimant": party($0.claim.owner), "block": .integer($0.claim.block),
                "challenger": party($0.challenger),
                "deadlineBlock": .integer($0.deadline.block), "deadlineTime": .integer($0.deadline.second),
            ]
        }
        let obstacle: String? =
            status == .sending
            ? wallet.responses[coin.id].map { "the operator responds \($0.rawValue)" }
            : status == .sent ? objections[coin.id] : nil
        return [
            "id": .string(coin.id.coinText), "amount": .peb(coin.amount), "status": .string(status.rawValue),
            "receivedAt": .integer(coin.receivedAt), "checkpoint": history.map { .integer($0.start) } ?? .null,
            "historyBlocks": .integer(history.map { $0.end - $0.start } ?? 0),
            "missingBlock": history?.gap.map { .integer($0) } ?? .null, "target": party(coin.outgoing?.owner),
            "exit": exit ?? .null, "obstacle": obstacle.map(JSONValue.string) ?? .null,
        ]
    }

    func history(of coin: WalletCoin, in wallet: PlasmaWallet) throws -> JSONValue {
        var (fields, bytes) = (fields(coin, of: wallet), 0)
        var (owners, skipped): ([JSONValue], [JSONValue]) = ([], [])
        if let history = wallet.book.histories[coin.id] {
            owners = history.holdings.map {
                [
                    "owner": party($0.owner), "block": .integer($0.block),
                    "verified": .bool($0.block <= history.completeThrough),
                ]
            }
            let valid = Set(history.holdings.map(\.block))
            for block in stride(from: history.start + 1, through: history.end, by: 1) {
                guard let entry = try wallet.book.entry(of: coin.id, in: block) else { continue }
                bytes += entry.bytes.count
                if let transfer = entry.transfer, !valid.contains(block) {
                    skipped.append(["owner": party(transfer.owner), "block": .integer(block)])
                }
            }
        }
        (fields["owners"], fields["skipped"], fields["proofBytes"]) = (.array(owners), .array(skipped), .integer(bytes))
        return .object(fields)
    }

    func status(of wallet: PlasmaWallet) -> [String: JSONValue] {
        let book = wallet.book
        let held: [WalletCoin] = book.coins.values.filter { book.ledger.states[$0.id]?.isPaidOut != true }
        let owned: [WalletCoin] = held.filter { book.status(of: $0) == .owned }
        func rank(_ coin: WalletCoin) -> (Int, CoinID) { (book.ledger.states[coin.id]?.exit == nil ? 1 : 0, coin.id) }
        let listed = held.sorted { rank($0) < rank($1) }.prefix(Self.coinsListedMax)
        let deadlines: [ChainInstant] = held.compactMap { book.ledger.states[$0.id]?.exit?.deadline }
        return [
            "blocksNeeded": .integer(deadlines.map(book.ledger.now.blocks(until:)).max() ?? 0),
            "balance": .peb(book.ledger.balance), "owned": .peb(owned.reduce(0) { $0 + $1.amount }),
            "coinCount": .integer(held.count), "coins": .array(listed.map { json($0, of: wallet) }),
            "blocks": .integer(book.ledger.blockCount), "downloadedBytes": .integer(wallet.downloadedBytes),
            "events": .array(notable), "lastEvent": .integer(latest.last?.id ?? 0),
        ]
    }

    func findings(of wallet: PlasmaWallet) -> [JSONValue] {
        let book = wallet.book
        var findings: [JSONValue] = []
        func report(_ code: String, _ advice: String, where holds: (WalletCoin) -> Bool, _ text: (String) -> String) {
            let count: Int = book.coins.values.count(where: holds)
            if count > 0 { findings.append(.finding("plasma.\(code)", text(count.counted("coin")), advice)) }
        }
        if let block = wallet.withheldBlock {
            report(
                "blockWithheld",
                "Run `firetower plasma exit \(name) --all`, or `firetower plasma start operator` after a fault.",
                where: { book.histories[$0.id]?.gap != nil },
                { "the operator withholds block \(block) from the history of \($0)" })
        }
        report(
            "falseExit", "Keep the wallet running: it challenges the exit.",
            where: { coin in
                guard book.status(of: coin) == .owned, let exit = book.ledger.states[coin.id]?.exit else {
                    return false
                }
                return exit.claim.owner != book.account
            }, { "somebody else has started an exit of \($0)" })
        report(
            "restoring", "Keep the operator and all wallets running. They send their roots and deposits again.",
            where: { book.status(of: $0) == .pending && $0.receivedAt > 0 && $0.isAccepted },
            { "the chain no longer shows how the wallet received \($0)" })
        report(
            "coinLost", "A wallet must run during every challenge period.",
            where: { book.status(of: $0) == .gone && $0.isAccepted && $0.outgoing == nil },
            { "another account was paid for \($0) of the wallet" })
        if book.pendingDeposits > book.ledger.balance {
            findings.append(
                .finding(
                    "plasma.depositUnfunded",
                    "the wallet must deposit \(book.pendingDeposits.formattedKLAY), and has \(book.ledger.balance.formattedKLAY)",
                    "Add KLAY with `firetower fund \(book.account) AMOUNT`."))
        }
        if wallet.hasLostStore {
            findings.append(
                .finding(
                    "plasma.storeLost", WalletRefusal.storeLost.description,
                    "Restore a snapshot, or stop the node and put its \(PlasmaNodeConfiguration.recordsFile) back."))
        }
        return findings
    }
}

extension ExitChallenge {
    fileprivate var code: String {
        switch self {
        case .after: "spent"
        case .between: "doubleSpend"
        case .before: "forgedHistory"
        }
    }

    fileprivate func reason(claimant: String) -> String {
        switch self {
        case .after(let block): "\(claimant) spent it in block \(block)"
        case .between(let block):
            "it is a double spend, because the previous owner had spent the coin in block \(block)"
        case .before(let block): "its history is forged, because nobody has spent what block \(block) gave its owner"
        }
    }
}
