import ArgumentParser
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

    /// The challenge period of demos and scenarios.
    static let shortPeriod: UInt64 = 12
    static let operatorName = PlasmaNodeConfiguration.operatorName

    func isReady(_ node: ServiceFolder, status: JSONValue) -> Bool {
        status["ready"] == true || status["findings"]?.array?.first?["code"] == "plasma.storeLost"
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
        guard !network.runningNodes.isEmpty else { throw network.isDown }
        try await requireSoundChain()
        try await creating {
            for name in [Self.operatorName, "alice", "bob"] where try !nodes.contains(where: { $0.name == name }) {
                try create(name, period: period)
            }
        }
        let (contract, key) = (try contract(), try node(Self.operatorName).key())
        try await contract.proxy.deploy(contract.creationCode, on: network.chainClient(), from: key)
        try await start(nodes)
    }

    // MARK: Coins

    func wallet(_ name: String) throws -> ServiceClient {
        guard name.lowercased() != Self.operatorName else {
            throw TestnetError.operation("the operator has no coins", reason: "expected the name of a wallet")
        }
        return try client(name)
    }

    func coins(of name: String) async throws -> [JSONValue] {
        try await wallet(name).request("/v1/coins")["coins"]?.array ?? []
    }

    /// - Parameter prefixes: The start of each coin's identifier.
    func coins(_ prefixes: [String], of name: String) async throws -> [JSONValue] {
        let all = try await coins(of: name)
        var seen: Set<String> = []
        return try prefixes.map { prefix in
            let start: String = prefix.lowercased().hasPrefix("0x") ? prefix.lowercased() : "0x" + prefix.lowercased()
            let matches = all.filter { $0.coinID.hasPrefix(start) }
            guard matches.count == 1 else {
                throw TestnetError.operation(
                    "\(name) has \(matches.isEmpty ? "no coin" : "several coins") starting with \(start)",
                    reason: "see \(command("coins \(name)"))")
            }
            return matches[0]
        }.filter { seen.insert($0.coinID).inserted }
    }

    /// Waits until each of these coins has left the wallet or satisfies the condition.
    ///
    /// - Returns: Those that the wallet still has.
    @discardableResult
    func waitForCoins(
        _ ids: [String], of name: String, _ what: String, through period: Duration? = nil,
        until condition: (JSONValue) -> Bool
    ) async throws -> [JSONValue] {
        var (wanted, found): (Set<String>, [JSONValue]) = (Set(ids), [])
        do {
            try await wait(
                for: "\(ids.count.counted("coin")) of \(name) \(what)", at: node(name), path: "/v1/coins",
                through: period
            ) {
                found = $0["coins"]?.array?.filter { wanted.contains($0.coinID) } ?? []
                wanted = Set(found.map(\.coinID))
                return found.allSatisfy(condition)
            }
        } catch {
            if let obstacle = found.lazy.compactMap({ $0["obstacle"]?.string }).first {
                Console.complain("\(obstacle)\n")
            }
            throw error
        }
        try await requireSoundChain()
        return found
    }

    /// - Returns: The new coins, once the chain has them.
    func deposit(_ amount: UInt256, coins count: Int = 1, into name: String) async throws -> [JSONValue] {
        try await requireSoundChain()
        let ids = try await wallet(name).request("/v1/deposits", ["amount": .peb(amount), "coins": .integer(count)])
            .strings("coins")
        return try await answering {
            try await waitForCoins(ids, of: name, "to be deposited") { $0["status"] != "pending" }
        }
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
    /// - Parameter choice: The field `coins` or `amount`.
    /// - Returns: The coins.
    func startPayment(_ choice: [String: JSONValue], from name: String, to target: String) async throws -> [JSONValue] {
        let (address, node) = try account(of: target)
        guard let node, node.name != Self.operatorName else {
            throw TestnetError.operation(
                "\(target) has no wallet, so it could not use the coins",
                reason: "create one with \(command("add NAME"))")
        }
        try await requireSoundChain()
        guard try await client(Self.operatorName).status()["ready"] == true else {
            throw TestnetError.operation("the operator accepts no transfers", reason: "see \(command("status"))")
        }
        if process(node).state == .running, case let status = try await client(node.name).status(),
            status["ready"] != true
        {
            throw TestnetError.operation("\(node.name) cannot accept coins", reason: "see \(command("status"))")
        }
        let (payer, request) = (try wallet(name), choice.merging(["target": .address(address)]) { own, _ in own })
        do throws(ChainError) {
            return try await payer.request("/v1/payments", .object(request))["coins"]?.array ?? []
        } catch {
            guard error.isUnavailable else { throw error }
            Console.complain("Error: \(error). It may have signed the transfers: see \(command("coins \(name)"))\n")
            throw ExitCode(2)
        }
    }

    /// - Returns: Whether the target has accepted the coins. If it is not running, they are only in a block.
    func finishPayment(_ coins: [JSONValue], from name: String, to target: String) async throws -> Bool {
        let isRunning: Bool = try account(of: target).node.map { process($0).state == .running } ?? false
        let before: [String: JSONValue?] = Dictionary(uniqueKeysWithValues: coins.map { ($0.coinID, $0["receivedAt"]) })
        let waiting: [JSONValue?] = isRunning ? ["pending", "sending", "sent"] : ["pending", "sending"]
        let left = try await waitForCoins(coins.map(\.coinID), of: name, "to be delivered") {
            !waiting.contains($0["status"])
        }
        // A coin that was received again has been delivered and paid back.
        guard let other = left.first(where: { $0["status"] != "sent" && $0["receivedAt"] == before[$0.coinID] }) else {
            return isRunning
        }
        throw PaymentFailure(coin: other)
    }

    struct PaymentFailure: Error, CustomStringConvertible {
        let coin: JSONValue

        var description: String { "coin \(coin.coinID) was not delivered: it is \(coin["status"]?.string ?? "")" }
    }

    func pay(_ coins: [JSONValue], from name: String, to target: String) async throws {
        let signed = try await startPayment(["coins": coins.idList], from: name, to: target)
        _ = try await finishPayment(signed, from: name, to: target)
    }

    /// The longest that an exit needs if one challenge is answered.
    func exitTime() throws -> Duration { .seconds(3 * (try configuration()?.challengePeriod ?? 0)) }

    /// Waits until the exits have ended.
    ///
    /// - Returns: The coins that were paid out to the wallet.
    func waitForExits(_ coins: [JSONValue], of name: String) async throws -> [JSONValue] {
        try await waitForCoins(coins.map(\.coinID), of: name, "to be paid out", through: exitTime()) {
            $0["status"] != "exiting" && $0["status"] != "pending"
        }.filter { $0["status"] == "exited" }
    }
}

extension JSONValue {
    var coinID: String { self["id"]?.string ?? "" }
}

extension [JSONValue] {
    var idList: JSONValue { .array(map { .string($0.coinID) }) }
    var total: UInt256 { reduce(0) { $0 + $1.amount("amount") } }
    /// "3 KLAY in 2 coins".
    var summary: String { "\(total.formattedKLAY) in \(count.counted("coin"))" }
}
