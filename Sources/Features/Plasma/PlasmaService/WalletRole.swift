import ChainAccess
import ChainClient
import Configuration
import JSON
import OffChain
import PlasmaAgents
import Primitives
import ServiceHost
import Synchronization

/// A wallet's API, and its requests to the operator and to other wallets.
struct WalletRole: PlasmaRole {
    /// Offers are sent beside the steps, because two wallets that waited for each other would both stall.
    private final class Outbox: Sendable {
        let state = Mutex<(isSending: Bool, results: [(offer: CoinOffer, objection: String?)])>((false, []))
    }

    private var wallet: PlasmaWallet
    private var reports: WalletReports
    private let folder: ServiceFolder
    private let link: OperatorClient
    private let log: @Sendable (String) -> Void
    private let outbox = Outbox()
    private var peers: [Address: ServiceFolder] = [:]
    private var steps = 0
    private var nextOffers = ContinuousClock.now

    private static let requestTimeout = Duration.seconds(3)
    /// After a round of offers in which some were not accepted.
    private static let offerInterval = Duration.milliseconds(100)
    private static let stepsPerScan = 10

    init(_ wallet: PlasmaWallet, in folder: ServiceFolder, log: @escaping @Sendable (String) -> Void) {
        (self.wallet, self.folder, self.log, reports) = (wallet, folder, log, WalletReports(name: folder.name))
        let operatorFolder = ServiceFolder(.plasma, PlasmaNodeConfiguration.operatorName, in: folder.network)
        link = OperatorClient(client: ServiceClient(operatorFolder, timeout: Self.requestTimeout))
    }

    var isReady: Bool { wallet.hasReadChain && !wallet.hasLostStore && !wallet.awaitsRegistration }
    var work: PlasmaWork { (wallet.isSending, wallet.awaitsPeers, wallet.blocksAllowed) }
    var details: WalletStatus { reports.status(of: wallet) }
    var findings: [ServiceFinding] {
        reports.findings(of: wallet)
            + ServiceKind.plasma.findings(blockedBy: wallet.problems)
    }

    mutating func step(on chain: ChainClient) async throws -> [String] {
        var warnings: [String] = []
        do { if steps.isMultiple(of: Self.stepsPerScan) || !wallet.awaitsPeers { try scanFolders() } } catch {
            warnings.append("cannot find the other wallets: \(error.readableDescription)")
        }
        steps += 1
        defer { publishEvents() }
        // A node that is behind may lack the registration of an earlier store.
        if wallet.awaitsRegistration { await chain.catchUp() }
        warnings += try await wallet.step(on: chain, operator: link)
        try exchangeOffers()
        return warnings
    }

    private mutating func scanFolders() throws {
        for other in try folder.kind.folders(in: folder.network).prefix(ServiceFolder.countMax)
        where !reports.names.values.contains(other.name) {
            let configuration = try PlasmaNodeConfiguration(of: other)
            reports.names[configuration.account] = other.name
            if !configuration.isOperator { peers[configuration.account] = other }
        }
    }

    mutating func publishEvents() {
        for event in wallet.takeEvents() {
            if let line = reports.record(event) { log(line) }
        }
    }

    private mutating func exchangeOffers() throws {
        let (isSending, results) = outbox.state.withLock { state in
            defer { state.results = [] }
            return state
        }
        for (offer, objection) in results {
            reports.objections[offer.coin] = objection
            if objection == nil { try wallet.noteDelivery(of: offer) } else { nextOffers = .now + Self.offerInterval }
        }
        guard !isSending, .now >= nextOffers else { return }
        let (peers, outbox) = (peers, outbox)
        let offers = try wallet.dueOffers { peers[$0] != nil }
        guard !offers.isEmpty else { return }
        outbox.state.withLock { $0.isSending = true }
        Task {
            var silent: [Address: String] = [:]
            for offer in offers {
                guard let peer = peers[offer.recipient.owner] else { continue }
                var objection: String? = silent[offer.recipient.owner]
                do throws(ChainError) {
                    if objection == nil { objection = try await Self.send(offer, to: peer) }
                } catch {
                    objection = "\(peer.name) does not respond"
                    silent[offer.recipient.owner] = objection
                }
                outbox.state.withLock { $0.results.append((offer, objection)) }
            }
            outbox.state.withLock { $0.isSending = false }
        }
    }

    /// - Returns: Nil if the peer has accepted the coin.
    private static func send(_ offer: CoinOffer, to peer: ServiceFolder) async throws(ChainError) -> String? {
        let answer = try await ServiceClient(peer, timeout: requestTimeout).request(WalletAPI.offer(offer))
        return answer.isAccepted ? nil : "\(peer.name) objects: \(answer.message ?? "no reason")"
    }

    static let statusRoute: Route<Void, PlasmaStatus<WalletStatus>> = WalletAPI.status
    static let handlers: [PlasmaHandler<WalletRole>] = [
        .init(WalletAPI.coins) { role, _, _ in
            role.wallet.book.sortedCoins.map { role.reports.coin($0, of: role.wallet) }
        },
        .init(WalletAPI.coin) { role, id, _ in try role.lookUp(id) },
        .init(WalletAPI.events) { role, id, _ in role.reports.events(after: id) },
        .init(WalletAPI.deposit) { role, deposit, chain in
            let request: WalletRequest? = deposit.id.map {
                .init(id: $0, depositing: deposit.amount, coins: deposit.coins)
            }
            if let earlier = try request?.earlierCoins(in: role.wallet.book) { return earlier.map(\.id) }
            try await role.refreshBalance(on: chain)
            return try role.wallet.deposit(
                deposit.amount, coins: deposit.coins, salt: .random(in: 0 ... .max), for: request)
        },
        .init(WalletAPI.pay) { role, payment, _ in try role.pay(payment) },
        .init(WalletAPI.exit) { role, exit, chain in
            if role.wallet.book.ledger.balance <= PlasmaContract.bond { try await role.refreshBalance(on: chain) }
            try role.wallet.exit(exit.coins, force: exit.force)
        },
        .init(WalletAPI.truncate) { role, coins, _ in try role.wallet.truncate(coins) },
        .init(WalletAPI.offer) { role, offer, chain in
            let objection: OfferObjection? = try await role.wallet.receive(offer, on: chain)
            return (objection == nil, objection?.code, objection?.description)
        },
        // A wallet has no fault of its own to end.
        .init(ServiceAPI.namedFault) { _, fault, _ in
            guard fault == ServiceAPI.noFault else { throw ServiceRefusal.unknownPlasmaOperation }
        },
    ]

    private mutating func pay(_ payment: WalletAPI.Payment) throws -> [CoinReport] {
        let request: WalletRequest? = payment.id.map {
            .init(id: $0, paying: payment.target, amount: payment.amount, coins: payment.coins)
        }
        if let earlier = try request?.earlierCoins(in: wallet.book) {
            return earlier.map { reports.coin($0, of: wallet) }
        }
        let paid: [CoinID]
        switch (payment.amount, payment.coins) {
        case (let amount?, nil): paid = try wallet.pay(amount: amount, to: payment.target, for: request)
        case (nil, let coins?):
            try wallet.pay(coins, to: payment.target, for: request)
            paid = coins
        default: throw JSONMismatch("expected either an amount or coins")
        }
        // The recipient's wallet may be new.
        steps = 0
        return paid.compactMap { wallet.book.coins[$0] }.map { reports.coin($0, of: wallet) }
    }

    /// The account may have been funded since the last step, and through another node.
    private mutating func refreshBalance(on chain: ChainClient) async throws {
        await chain.catchUp()
        _ = try await step(on: chain)
    }

    private func lookUp(_ id: CoinID) throws -> CoinLookup {
        let history: CoinHistoryReport? = try wallet.book.coins[id].map { try reports.history(of: $0, in: wallet) }
        guard try history != nil || wallet.book.delivery(of: id) != nil else { throw WalletRefusal.unknownCoin(id) }
        return CoinLookup(id: id, status: history?.coin.status ?? .delivered, history: history)
    }
}
