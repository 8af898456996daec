import Chain
import ChainAccess
import ChannelAgents
import JSON
import NIOHTTP1
import OffChain
import Primitives
package import ServiceHost

/// What a channel node says about itself, and its latest events.
struct ChannelReports {
    struct Record {
        let id: UInt64
        /// In milliseconds since 1970.
        let time: UInt64
        let event: ChannelEvent
        /// Whether it is logged, and kept apart from the routine events.
        let isNotable: Bool
    }

    let name: String
    var names: [Address: String] = [:]
    private var counts: [ChannelEvent.Kind: UInt64] = [:]
    private var notable: [Record] = []
    private var latest: [Record] = []
    private var lastID: UInt64 = 0

    private static let notableMax = 64
    private static let latestMax = 1_024
    private static let paymentsShown = 16
    private static let routine: [ChannelEvent.Kind] = [.paymentSucceeded, .paymentReceived, .paymentForwarded]
    /// A peer can cause any number of these. Only the first, second, fourth and so on are notable.
    private static let frequent: [ChannelEvent.Kind] = [.messageRejected, .lockExpired]
    /// In milliseconds: how long one report of a used-up quota stands for the following ones.
    private static let quotaReportGap: UInt64 = 1_000

    init(name: String) { self.name = name }

    func name(of account: Address) -> String { names[account] ?? account.hex }

    // MARK: Events

    mutating func record(_ event: ChannelEvent, at time: UInt64) -> Record {
        counts[event.kind, default: 0] += 1
        // Identifiers start at the time, so that they also rise across a restart.
        lastID = max(lastID + 1, time * 1_000)
        var isNotable = !Self.routine.contains(event.kind)
        if Self.frequent.contains(event.kind) { isNotable = counts[event.kind]?.nonzeroBitCount == 1 }
        if event.kind == .quotaReached, let last = notable.last(where: { $0.event == event }) {
            isNotable = time > last.time + Self.quotaReportGap
        }
        let record = Record(id: lastID, time: time, event: event, isNotable: isNotable)
        if isNotable { notable = notable.suffix(Self.notableMax - 1) + [record] }
        latest.append(record)
        if latest.count == 2 * Self.latestMax { latest.removeFirst(Self.latestMax) }
        return record
    }

    private func report(_ record: Record) -> ChannelEventReport {
        let event = record.event
        return ChannelEventReport(
            id: record.id, time: record.time, kind: event.kind, message: "\(name) \(event.text(naming: name(of:)))",
            peer: event.peer.map(name(of:)), client: event.client.map(name(of:)), amount: event.amount, fee: event.fee,
            // A peer chooses the identifiers of its payments, and may choose one that is no JSON integer.
            payment: event.payment.flatMap { RequestID.range.contains($0) ? $0 : nil },
            hop: event.failure.map { name(of: $0.hop) },
            reason: event.failure.map { "\($0.reason)" } ?? event.rejection?.rawValue)
    }

    func streamText(of record: Record) -> String {
        let data = String(decoding: report(record).json.json(), as: UTF8.self)
        return "id: \(record.id)\nevent: \(record.event.kind.rawValue)\ndata: \(data)\n\n"
    }

    func streamText(after id: UInt64) -> String { ":\n\n" + latest.filter { $0.id > id }.map(streamText(of:)).joined() }

    // MARK: Objects

    func payment(_ payment: ChannelPayment) -> PaymentReport {
        PaymentReport(
            id: payment.id, status: payment.status, target: name(of: payment.target), amount: payment.amount,
            fee: payment.fee, route: payment.route.map(name(of:)),
            failures: payment.failures.map {
                HopFailureReport(hop: name(of: $0.hop), reason: "\($0.reason)", message: $0.text(naming: name(of:)))
            })
    }

    func invoice(_ invoice: ChannelInvoice, of node: ChannelNode) -> InvoiceReport {
        let code = InvoiceCode(target: node.book.settings.account, amount: invoice.amount, id: invoice.id)
        return InvoiceReport(
            id: invoice.id, code: code.description, amount: invoice.amount, memo: invoice.memo,
            isPaid: invoice.payer != nil, payer: invoice.payer.map(name(of:)))
    }

    private func state(of index: Int, in book: ChannelBook) -> ChannelReport.State {
        let channel = book.channels[index]
        guard let chain = book.onChain(index) else {
            return channel.sent.deposit.isZero && channel.received.deposit.isZero ? .opening : .restoring
        }
        let isShort =
            chain[book.settings.account].deposit < channel.sent.deposit
            || chain[channel.partner].deposit < channel.received.deposit
        return switch chain.state {
        case .open: isShort ? .restoring : channel.closure == .none ? .open : .closing
        case .closed: .closed
        case .settled: chain.isFinished ? .settled : .unlocking
        }
    }

    func channel(_ index: Int, of node: ChannelNode) -> ChannelReport {
        let book = node.book
        let (channel, chain, result) = (book.channels[index], book.onChain(index), book.result(of: index))
        let (own, isOpen) = (
            chain?[book.settings.account], chain?.state == .open && channel.closure == .none && !channel.hasLostLog
        )
        let isFinished: Bool = chain?.isFinished == true
        let isPending =
            own?.deposit ?? 0 < channel.dueDeposit || book.isWithdrawing(from: index) || !channel.outbox.isEmpty
        return ChannelReport(
            id: channel.id.hash.hex, partner: name(of: channel.partner), state: state(of: index, in: book),
            isUsable: book.isUsable(index), deposit: own?.deposit ?? 0,
            partnerDeposit: chain?[channel.partner].deposit ?? 0, withdrawn: own?.withdrawn ?? 0,
            spendable: isOpen ? book.spendable(in: index) : 0,
            receivable: isOpen ? book.spendable(in: index, byPartner: true) : 0,
            locked: isFinished ? 0 : channel.sent.proof.balance.locked,
            net: NetAmount(gained: result.gained, lost: result.lost),
            locks: isFinished ? 0 : channel.sent.locks.count + channel.received.locks.count,
            nonce: channel.sent.proof.nonce, partnerNonce: channel.received.proof.nonce,
            isPending: isPending && (chain?.state ?? .open) == .open, hasLostLog: channel.hasLostLog,
            shortfall: book.shortfall(of: index), isSynced: book.isSynced(index),
            isProtected: node.isProtected(channel).map { $0 || chain?.state == .settled })
    }

    func status(of node: ChannelNode, gasSpent: UInt256, problems: [InclusionObstacle]) -> ChannelStatus {
        let (book, settings) = (node.book, node.book.settings)
        let payments = latest.reversed().lazy.filter { $0.event.kind == .paymentSucceeded }.prefix(Self.paymentsShown)
        return ChannelStatus(
            identity: settings.identity(named: name), tokenNetwork: settings.contracts.network,
            block: book.facts.now.block, balance: book.facts.balance, wrapped: book.facts.wrapped, gasSpent: gasSpent,
            watched: node.watchCount, peers: names.filter { book.isLinked($0.key) }.values.sorted(),
            pendingPayments: node.pendingPaymentCount, counts: counts,
            channels: book.channels.indices.map { channel($0, of: node) }, events: notable.map(report),
            payments: payments.reversed().map(report),
            health: ServiceHealth(isReady: book.isCurrent, findings: findings(of: book, blockedBy: problems)),
            blocksNeeded: blocksNeeded(by: book))
    }

    /// Until its closed channels can be settled.
    private func blocksNeeded(by book: ChannelBook) -> UInt64 {
        let closed: [ChannelFacts] = book.channels.indices.compactMap(book.onChain).filter { $0.state == .closed }
        return closed.map { book.facts.now.blocks(until: $0.settleableAt) }.max() ?? 0
    }

    private func findings(of book: ChannelBook, blockedBy problems: [InclusionObstacle]) -> [ServiceFinding] {
        let found: [ServiceFinding] = findings(of: book)
        // That finding names the cause more precisely.
        if found.contains(where: { $0.code == "channel.depositUnfunded" }) { return found }
        return found + ServiceKind.channel.findings(blockedBy: problems)
    }

    private func findings(of book: ChannelBook) -> [ServiceFinding] {
        guard book.isCurrent else { return [ServiceKind.channel.chainUnavailable(stopping: "payments")] }
        return book.channels.indices.compactMap { index in
            let (partner, state) = (name(of: book.channels[index].partner), state(of: index, in: book))
            if state == .restoring {
                let deposited: UInt256 = book.onChain(index)?[book.settings.account].deposit ?? 0
                let missing: UInt256 = max(book.channels[index].dueDeposit, deposited) - deposited
                guard missing <= book.facts.balance else {
                    return ServiceFinding(
                        "channel.depositUnfunded",
                        "the node must deposit \(missing.formattedKLAY) in the channel with \(partner) again, and has "
                            + book.facts.balance.formattedKLAY,
                        "Add KLAY with `firetower fund \(book.settings.account) AMOUNT`.")
                }
                return ServiceFinding(
                    "channel.restoring", "a rollback has removed a deposit from the channel with \(partner)",
                    "Keep both nodes running. Each makes its deposit again. A forced close before that forfeits what "
                        + "\(partner) has paid.")
            }
            if state == .closing, book.channels[index].closure == .final, !book.isLinked(book.channels[index].partner) {
                return ServiceFinding(
                    "channel.closeWaiting", "the channel with \(partner) is not closed while \(partner) is offline",
                    "Start \(partner), or run `firetower channel close \(name) \(partner) --force`.")
            }
            if state == .unlocking, book.hasDiscardedEscrow {
                return ServiceFinding(
                    "channel.closeWaiting",
                    "the payout of the channel with \(partner) waits for a lock from before a rollback",
                    "Start all nodes on its route, or advance the chain's clock and height again.")
            }
            let shortfall: UInt256 = book.shortfall(of: index)
            if !shortfall.isZero, shortfall == book.channels[index].forfeited {
                return ServiceFinding(
                    "channel.underpaid",
                    "\(partner) has taken back \(shortfall.formattedKLAY) that the node had counted as received",
                    "The secret was not on chain before the lock expired. Close the channel, because \(partner) has cheated."
                )
            }
            if !shortfall.isZero {
                return ServiceFinding(
                    "channel.underpaid",
                    "the channel with \(partner) has paid out \(shortfall.formattedKLAY) too little",
                    "A balance proof, a secret or a deposit was not on chain in time. To settle again, roll back to before "
                        + "the close, with both nodes running.")
            }
            guard book.channels[index].hasLostLog, state != .settled else { return nil }
            return ServiceFinding(
                "channel.logLost",
                "the node has lost its log of the channel with \(partner), and signs no payments in it",
                "Run `firetower channel close \(name) \(partner)` while \(partner) is online.")
        }
    }
}

extension ChannelSettings {
    func identity(named name: String) -> ServiceIdentity { .init(name: name, role: role.rawValue, account: account) }
}

extension ChannelRefusal: RefusalConvertible {
    package var refusal: ServiceRefusal { .init(status, String("\(self)".prefix { $0 != "(" }), message) }

    private var status: HTTPResponseStatus {
        switch self {
        case .invalidAmount, .invalidPartner: .badRequest
        case .noChannel: .notFound
        case .chainUnavailable, .limitReached: .serviceUnavailable
        default: .conflict
        }
    }

    private var message: String {
        switch self {
        case .invalidAmount: "expected an amount of at least 1 peb, and a total of at most 2^128 peb"
        case .invalidPartner: "expected an account other than the node's own and the zero address"
        case .wrongRole: "a watchtower has no channels"
        case .chainUnavailable: "the node cannot read the chain, or that has a proven fault"
        case .noChannel: "the node has no channel with this partner"
        case .channelExists: "the node already has a channel with this partner that is not settled"
        case .channelNotOpen: "the channel is not open"
        case .partnerUnreachable:
            "the partner is offline. Only a forced close works without it, and it then needs its watchtower"
        case .insufficientFunds(let available): "only \(available.formattedKLAY) is available"
        case .withdrawalPending: "an earlier withdrawal is still pending"
        case .logLost: "the node has lost its log of this channel, so it can only close it"
        case .conflictingPayment: "this id belongs to a payment with another target or amount"
        case .conflictingRequest: "this id belongs to another request"
        case .limitReached(let limit): "the limit of \(limit.grouped) is exceeded"
        }
    }
}
