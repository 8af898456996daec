import Chain
import ChainAccess
import ChainClient
import Commands
import Crypto
import JSON
import Launcher
import PlasmaAgents
import PlasmaService
import Primitives
import ServiceHost

/// The operator and the wallets of a local network.
struct PlasmaFleet: ServiceFleet {
    static let kind = ServiceKind.plasma

    let network: LocalNetwork
    let executable: String
    var supervised: (any NetworkView)?

    /// The challenge period of demos and scenarios.
    static let shortPeriod: UInt64 = 12
    static let operatorName = PlasmaNodeConfiguration.operatorName

    func isReady(_ node: ServiceFolder, status: JSONValue) throws(JSONMismatch) -> Bool {
        let health: ServiceHealth = try .init(json: status)
        return health.isReady || health.findings.first?.code == "plasma.storeLost"
    }

    /// Nil before the first `plasma up`.
    func configuration() throws -> PlasmaNodeConfiguration? { try nodes.first.map(PlasmaNodeConfiguration.init) }

    func contract() throws -> PlasmaContract {
        try PlasmaNodeConfiguration(of: node(Self.operatorName)).contract(
            chainID: network.genesis().rules.contractChainID)
    }

    /// - Parameter period: Only for the operator, which must be the first node.
    func create(_ name: String, account: Int? = nil, period: UInt64 = 0) throws {
        let key: AccountKey = try key(forNew: name, account: account)
        let existing = try configuration()
        try PlasmaNodeConfiguration(
            account: key.address, operator: existing?.operatorAccount ?? key.address,
            challengePeriod: existing?.challengePeriod ?? period
        ).create(
            in: ServiceFolder(.plasma, name, in: network.folder.path), key: key, marker: NetworkFolder.serviceMarker)
    }

    /// Starts all nodes. The first time, it creates the operator, alice and bob, and deploys the contract.
    func up(period: UInt64) async throws {
        try requireRunningNetwork()
        try await creating {
            for name in [Self.operatorName, "alice", "bob"] where try !nodes.contains(where: { $0.name == name }) {
                try create(name, period: period)
            }
        }
        let (contract, key) = (try contract(), try node(Self.operatorName).key())
        try await contract.proxy.deploy([contract.creationCode], on: view.chainClient(), from: key)
        try await start(nodes)
    }

    // MARK: Coins

    func wallet(_ name: String) throws -> ServiceClient {
        guard name.lowercased() != Self.operatorName else {
            throw TestnetError.operation("the operator has no coins", reason: "expected the name of a wallet")
        }
        return try client(name)
    }

    func coins(of name: String) async throws -> [CoinReport] {
        try await wallet(name).request(WalletAPI.coins())
    }

    /// - Parameter prefixes: The start of each coin's identifier.
    func coins(_ prefixes: [String], of name: String) async throws -> [CoinReport] {
        let all = try await coins(of: name)
        var seen: Set<CoinID> = []
        return try prefixes.map { prefix in
            let start: String = prefix.lowercased().hasPrefix("0x") ? prefix.lowercased() : "0x" + prefix.lowercased()
            let matches = all.filter { $0.id.coinText.hasPrefix(start) }
            guard matches.count == 1 else {
                throw TestnetError.operation(
                    "\(name) has \(matches.isEmpty ? "no coin" : "several coins") starting with \(start)",
                    reason: "see \(command("coins \(name)"))")
            }
            return matches[0]
        }.filter { seen.insert($0.id).inserted }
    }

    /// Waits until each of these coins has left the wallet or satisfies the condition.
    ///
    /// - Returns: Those that the wallet still has.
    @discardableResult
    func waitForCoins(
        _ ids: [CoinID], of name: String, _ what: String, through period: Duration? = nil,
        until condition: (CoinReport) -> Bool
    ) async throws -> [CoinReport] {
        var (wanted, found): (Set<CoinID>, [CoinReport]) = (Set(ids), [])
        do {
            try await wait(
                for: "\(ids.count.counted("coin")) of \(name) \(what)", at: node(name), WalletAPI.coins(),
                through: period
            ) {
                found = $0.filter { wanted.contains($0.id) }
                wanted = Set(found.map(\.id))
                return found.allSatisfy(condition)
            }
        } catch {
            if let obstacle = found.lazy.compactMap({ $0.obstacle }).first {
                Console.complain("\(obstacle)\n")
            }
            throw error
        }
        return found
    }

    /// - Returns: The new coins, once the chain has them.
    func deposit(_ amount: UInt256, coins count: Int = 1, into name: String, id: UInt64? = nil) async throws
        -> [CoinReport]
    {
        let ids = try await wallet(name).request(WalletAPI.deposit((amount: amount, coins: count, id: id)))
        return try await waitForCoins(ids, of: name, "to be deposited") { $0.status != .pending }
    }

    /// The account of a wallet, or an address.
    func account(of target: String) throws -> (address: Address, node: ServiceFolder?) {
        guard target.lowercased().hasPrefix("0x") else { return (try node(target).account(), try node(target)) }
        guard let address = try? Address(hex: target) else {
            throw TestnetError.operation("invalid address \(target)", reason: "expected 0x and 40 hex digits")
        }
        return (address, try nodes.first { try $0.account() == address })
    }

    /// Signs the transfers, after checking everything that can be checked before.
    ///
    /// - Parameter coins: Nil if the wallet is to choose coins that add up to `amount`.
    /// - Returns: The coins.
    func startPayment(
        _ coins: [CoinReport]?, amount: UInt256? = nil, from name: String, to target: String, id: UInt64? = nil
    ) async throws
        -> [CoinReport]
    {
        let (address, node) = try account(of: target)
        guard let node, node.name != Self.operatorName else {
            throw TestnetError.operation(
                "\(target) has no wallet, so it could not use the coins",
                reason: "create one with \(command("add NAME"))")
        }
        guard try await client(Self.operatorName).request(OperatorAPI.status()).isReady else {
            throw TestnetError.operation("the operator accepts no transfers", reason: "see \(command("status"))")
        }
        if state(of: node) == .running, try await !client(node.name).request(WalletAPI.status()).isReady {
            throw TestnetError.operation("\(node.name) cannot accept coins", reason: "see \(command("status"))")
        }
        return try await wallet(name).request(WalletAPI.pay((address, amount, coins?.map(\.id), id)))
    }

    /// - Returns: Whether the target has accepted the coins. If it is not running, they are only in a block.
    func finishPayment(_ coins: [CoinReport], from name: String, to target: String) async throws -> Bool {
        let isRunning: Bool = try account(of: target).node.map { state(of: $0) == .running } ?? false
        let before: [CoinID: UInt64] = Dictionary(uniqueKeysWithValues: coins.map { ($0.id, $0.receivedAt) })
        let waiting: [CoinStatus] = isRunning ? [.pending, .sending, .sent] : [.pending, .sending]
        let left = try await waitForCoins(coins.map(\.id), of: name, "to be delivered") {
            !waiting.contains($0.status)
        }
        // A coin that was received again has been delivered and paid back.
        let failed: [CoinReport] = left.filter { $0.status != .sent && $0.receivedAt == before[$0.id] }
        guard let coin = failed.first else { return isRunning }
        // After a partial payment, a repetition would pay too much.
        if failed.count == coins.count { Submissions.retractAll() }
        throw TestnetError.operation(
            "coin \(coin.id.coinText) was not delivered", reason: "it is \(coin.status.rawValue)")
    }

    func pay(_ coins: [CoinReport], from name: String, to target: String) async throws {
        let signed = try await startPayment(coins, from: name, to: target)
        _ = try await finishPayment(signed, from: name, to: target)
    }

    /// Requests about given coins are safe to repeat, so the coins are their id.
    func labelSubmissions(about coins: [CoinReport], of name: String) {
        Submissions.label(coins.ids, advice: "Look for \(coins.ids) in \(command("coins \(name)")).")
    }

    /// The longest that an exit needs if one challenge is answered.
    func exitTime() throws -> Duration { .seconds(3 * (try configuration()?.challengePeriod ?? 0)) }

    /// Waits until the exits have ended.
    ///
    /// - Returns: The coins that were paid out to the wallet.
    func waitForExits(_ coins: [CoinReport], of name: String) async throws -> [CoinReport] {
        try await waitForCoins(coins.map(\.id), of: name, "to be paid out", through: exitTime()) {
            $0.status != .exiting && $0.status != .pending
        }.filter { $0.status == .exited }
    }
}

extension [CoinReport] {
    /// What `--json` prints for coins that have moved.
    var receipt: JSONValue { ["coins": .texts(map(\.id.coinText)), "amount": .string(total.description)] }
    var ids: String { map(\.id.coinText).joined(separator: ",") }
    var total: UInt256 { reduce(0) { $0 + $1.amount } }
    /// "3 KLAY in 2 coins".
    var summary: String { "\(total.formattedKLAY) in \(count.counted("coin"))" }
}
