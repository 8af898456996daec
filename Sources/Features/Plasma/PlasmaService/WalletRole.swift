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

    var isReady: Bool { wallet.hasReadChain && !wallet.hasLostStore }
    var work: PlasmaWork { (wallet.isSending, wallet.awaitsPeers, wallet.blocksAllowed) }
    var status: [String: JSONValue] { reports.status(of: wallet) }
    var findings: [JSONValue] {
        reports.findings(of: wallet)
            + ServiceKind.plasma.findings(blockedBy: wallet.problems, account: wallet.book.account)
    }

    mutating func step(on chain: ChainClient) async throws -> [String] {
        var warnings: [String] = []
        do { if steps.isMultiple(of: Self.stepsPerScan) || !wallet.awaitsPeers { try scanFolders() } } catch {
            warnings.append("cannot find the other wallets: \(error.readableDescription)")
        }
        steps += 1
        defer { publishEvents() }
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

    private mutating func publishEvents() {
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
        let answer = try await ServiceClient(peer, timeout: requestTimeout).request("/v1/offers", offer.json)
        return answer["accepted"] == true ? nil : "\(peer.name) objects: \(answer["message"]?.string ?? "no reason")"
    }

    mutating func answer(_ route: [String], _ body: JSONField, on chain: ChainClient) async throws -> JSONValue? {
        defer { publishEvents() }
        func coins(besides fields: String...) throws -> [CoinID] {
            try body.object(fields + ["coins"])
            return try body["coins"].array(max: PlasmaLimits.coinsMax).map { try $0.coin() }
        }
        switch route {
        case ["GET", "coins"]: return ["coins": .array(wallet.book.sortedCoins.map { reports.json($0, of: wallet) })]
        case ["POST", "deposits"]:
            try body.object(["amount", "coins"])
            let count: Int = try body["coins"].present?.integer(1...PlasmaLimits.coinsMax) ?? 1
            try await refreshBalance(on: chain)
            let new = try wallet.deposit(body["amount"].amount(), coins: count, salt: .random(in: 0 ... .max))
            return ["coins": .array(new.map { .string($0.coinText) })]
        case ["POST", "payments"]:
            let (target, paid): (Address, [CoinID])
            target = try body["target"].address()
            if let amount = body["amount"].present {
                try body.object(["target", "amount"])
                paid = try wallet.pay(amount: amount.amount(), to: target)
            } else {
                paid = try coins(besides: "target")
                try wallet.pay(paid, to: target)
            }
            // The recipient's wallet may be new.
            steps = 0
            return ["coins": .array(paid.compactMap { wallet.book.coins[$0] }.map { reports.json($0, of: wallet) })]
        case ["POST", "exits"]:
            if wallet.book.ledger.balance <= PlasmaContract.bond { try await refreshBalance(on: chain) }
            try wallet.exit(coins(besides: "force"), force: body["force"].present?.bool() ?? false)
        case ["POST", "truncations"]: try wallet.truncate(coins())
        case ["POST", "offers"]:
            guard let objection = try await wallet.receive(CoinOffer(body), on: chain) else {
                return ["accepted": true]
            }
            return ["accepted": false, "reason": .string(objection.code), "message": .string(objection.description)]
        // A wallet has no fault of its own to end.
        case ["POST", "faults"] where try body["fault"].string() == "none": break
        default: return try lookUp(route)
        }
        return [:]
    }

    /// The account may have been funded since the last step, and through another node.
    private mutating func refreshBalance(on chain: ChainClient) async throws {
        await chain.catchUp()
        _ = try await step(on: chain)
    }

    private func lookUp(_ route: [String]) throws -> JSONValue? {
        guard route.count == 3, route[0] == "GET" else { return nil }
        let field = JSONField(.string(route[2]), file: "the path")
        switch route[1] {
        case "events": return UInt64(route[2]).map { ["events": .array(reports.events(after: $0))] }
        case "coins":
            let id: CoinID = try field.coin()
            if let coin = wallet.book.coins[id] { return try reports.history(of: coin, in: wallet) }
            guard try wallet.book.delivery(of: id) != nil else { throw WalletRefusal.unknownCoin(id) }
            return ["id": .string(id.coinText), "status": .string(CoinStatus.delivered.rawValue)]
        default: return nil
        }
    }
}
