import Chain
import Configuration
import NodeHost
import OffChain
import PlasmaAgents
import Primitives
import ServiceHost

/// What a wallet says about itself, and its latest events.
struct WalletReports {
    let name: String
    var names: [Address: String] = [:]
    /// By coin: why its recipient has not accepted it.
    var objections: [CoinID: String] = [:]
    private var latest: [WalletEventReport] = []
    private var notable: [WalletEventReport] = []

    private static let eventsMax = 4_096
    private static let notableMax = 32
    private static let coinsListedMax = 50
    private static let routine: [WalletEvent.Kind] = [.received, .delivered, .exitPaid]

    init(name: String) { self.name = name }

    private func name(of account: Address) -> String { names[account] ?? account.hex }

    // MARK: Events

    /// - Returns: A line for the log, unless the event is routine.
    mutating func record(_ event: WalletEvent) -> String? {
        let time: UInt64 = WallClock.milliseconds
        // Identifiers start at the time, so that they also rise across a restart.
        let id: UInt64 = max((latest.last?.id ?? 0) + 1, time * 1_000)
        let report: WalletEventReport = .init(
            id: id, time: time, wallet: name, kind: event.kind, coin: event.coin, peer: event.peer.map(name(of:)),
            message: "\(name) \(text(of: event))", reason: event.objection?.code ?? event.challenge?.code)
        latest.append(report)
        if latest.count == 2 * Self.eventsMax { latest.removeFirst(Self.eventsMax) }
        if event.kind == .delivered { objections[event.coin] = nil }
        guard !Self.routine.contains(event.kind) else { return nil }
        notable = notable.suffix(Self.notableMax - 1) + [report]
        return text(of: event)
    }

    func events(after id: UInt64) -> [WalletEventReport] { latest.filter { $0.id > id } }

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

    func coin(_ coin: WalletCoin, of wallet: PlasmaWallet) -> CoinReport {
        let (history, status) = (wallet.book.histories[coin.id], wallet.book.status(of: coin))
        let exit: CoinExitReport? = wallet.book.ledger.states[coin.id]?.exit.map {
            CoinExitReport(
                claimant: name(of: $0.claim.owner), block: $0.claim.block, challenger: $0.challenger.map(name(of:)),
                deadlineBlock: $0.deadline.block, deadlineTime: $0.deadline.second)
        }
        let obstacle: String? =
            status == .sending
            ? wallet.responses[coin.id].map { "the operator responds \($0.rawValue)" }
            : status == .sent ? objections[coin.id] : nil
        return CoinReport(
            id: coin.id, amount: coin.amount, status: status, receivedAt: coin.receivedAt, checkpoint: history?.start,
            historyBlocks: history.map { $0.end - $0.start } ?? 0, missingBlock: history?.gap,
            target: coin.outgoing.map { name(of: $0.owner) }, exit: exit, obstacle: obstacle)
    }

    func history(of coin: WalletCoin, in wallet: PlasmaWallet) throws -> CoinHistoryReport {
        var report: CoinHistoryReport = .init(coin: self.coin(coin, of: wallet))
        guard let history = wallet.book.histories[coin.id] else { return report }
        report.owners = history.holdings.map { (name(of: $0.owner), $0.block, $0.block <= history.completeThrough) }
        let valid = Set(history.holdings.map(\.block))
        for block in stride(from: history.start + 1, through: history.end, by: 1) {
            guard let entry = try wallet.book.entry(of: coin.id, in: block) else { continue }
            report.proofBytes += entry.bytes.count
            if let transfer = entry.transfer, !valid.contains(block) {
                report.skipped.append((name(of: transfer.owner), block, nil))
            }
        }
        return report
    }

    func status(of wallet: PlasmaWallet) -> WalletStatus {
        let book = wallet.book
        let held: [WalletCoin] = book.coins.values.filter { book.ledger.states[$0.id]?.isPaidOut != true }
        let owned: [WalletCoin] = held.filter { book.status(of: $0) == .owned }
        func rank(_ coin: WalletCoin) -> (Int, CoinID) { (book.ledger.states[coin.id]?.exit == nil ? 1 : 0, coin.id) }
        let listed = held.sorted { rank($0) < rank($1) }.prefix(Self.coinsListedMax)
        let deadlines: [ChainInstant] = held.compactMap { book.ledger.states[$0.id]?.exit?.deadline }
        return WalletStatus(
            blocksNeeded: deadlines.map(book.ledger.now.blocks(until:)).max() ?? 0, balance: book.ledger.balance,
            owned: owned.reduce(0) { $0 + $1.amount }, coinCount: held.count,
            coins: listed.map { coin($0, of: wallet) },
            blocks: book.ledger.blockCount, downloadedBytes: wallet.downloadedBytes, events: notable,
            lastEvent: latest.last?.id ?? 0)
    }

    func findings(of wallet: PlasmaWallet) -> [ServiceFinding] {
        let book = wallet.book
        var findings: [ServiceFinding] = []
        func report(_ code: String, _ advice: String, where holds: (WalletCoin) -> Bool, _ text: (String) -> String) {
            let count: Int = book.coins.values.count(where: holds)
            if count > 0 { findings.append(ServiceFinding("plasma.\(code)", text(count.counted("coin")), advice)) }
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
                ServiceFinding(
                    "plasma.depositUnfunded",
                    "the wallet must deposit \(book.pendingDeposits.formattedKLAY), and has \(book.ledger.balance.formattedKLAY)",
                    "Add KLAY with `firetower fund \(book.account) AMOUNT`."))
        }
        if wallet.hasLostStore {
            findings.append(
                ServiceFinding(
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
