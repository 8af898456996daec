import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Commands
import Configuration
import Crypto
import JSON
import Launcher
import NodeAPI
import Primitives
import ServiceHost
import ShardContracts
import ShardService
import Waiting

/// A root with its shards and their router.
struct ShardNetwork: Sendable {
    let root: any NetworkView
    let rules: ShardRules

    /// For what takes some blocks of several chains, on a machine that has much to do.
    var timeout: Duration { .seconds(60) + root.record.blockTime * 30 }

    /// Nil unless the network is a root with shards, or one of those.
    init?(around network: any NetworkView) throws {
        let own: ChainRules = try network.rules()
        guard let rules = own.shards, own.parent == nil || network.location.child != nil else { return nil }
        (root, self.rules) = (try network.chain(at: nil), rules)
    }

    init(_ chain: any NetworkView) throws {
        guard let network = try ShardNetwork(around: chain) else {
            throw TestnetError.operation("this network has no shards", reason: "create a new one with `up --shards 4`")
        }
        self = network
    }

    /// What is injected into each shard, and what its rangers have observed of its validators.
    func conductLines() async -> [String] {
        // The health checks report a shard that cannot be opened.
        let asked: [(String, Task<[String], Never>)] = rules.numbers.map(NetworkFolder.name(ofShard:)).compactMap {
            name in
            (try? root.descendant(name)).map { shard in (name, Task { await NetworkStatus(of: shard).conductLines }) }
        }
        var lines: [String] = []
        for (name, task) in asked { lines += await task.value.map { "\(name): \($0)" } }
        return lines
    }

    /// The root chain's directory, for what needs files or processes.
    func directory() throws(TestnetError) -> LocalNetwork {
        if let local = root.local { return local }
        throw .operation("this command needs the network's files", reason: "use --dir in place of the URL")
    }

    func shard(_ number: UInt8) throws -> LocalNetwork { try LocalNetwork(directory().folder.shard(number)) }

    func rangers(of number: UInt8) throws -> [RPCAddress] {
        let shard: any NetworkView = try root.descendant(NetworkFolder.name(ofShard: number))
        return shard.record.rangers.map(shard.address)
    }

    func operatorKey() throws -> AccountKey {
        try Provision.shardOperator(of: root.wallet())
    }

    // MARK: The router

    var routerFolder: ServiceFolder { get throws { ServiceFolder(.shards, "router", in: try directory().folder.path) } }
    var routerProcess: NodeProcess { get throws { NodeProcess(NetworkFolder.routerName, in: try directory().folder) } }
    var routerEndpoint: Endpoint { root.routerEndpoint }
    var routerURL: String { "http://\(routerEndpoint)" }
    var router: ChainClient { ChainClient([root.routerAddress], chainID: rules.chainID) }
    var routerConfigPath: String { get throws { try routerFolder.path("config.json") } }

    func isBalancing() throws -> Bool { try RouterConfiguration.format.load(file: routerConfigPath).isBalancing }

    func startRouter(executable: String) async throws {
        try directory().requireOwnProcesses(to: "start the router")
        try await directory().folder.exclusively("router-start") {
            _ = try routerProcess.start(executable: executable, command: ["shards"])
        }
    }

    /// Returns when the router serves, and the root knows this shard.
    func waitUntilReady(_ number: UInt8) async throws {
        let chain: ChainClient = root.chainClient()
        try await wait(for: "the router to register shard \(number)") {
            let id: UInt64 = rules.chainID(ofShard: number)
            guard try await chain.registration(of: id) != nil else { return false }
            // Not `/ready`, which also fails while the root has halted.
            let status: RouterStatus? = try? await RPCClient(routerEndpoint).call(ShardAPI.status())
            return status?.lagReasons.isEmpty == true
        }
    }

    func wait(for what: String, until condition: () async throws -> Bool) async throws {
        let end: ContinuousClock.Instant = .now + timeout
        var notice = WaitNotice(root.chainClient())
        // The router sends no event when it is ready or has ended.
        let poll: Poll = Poll(every: .milliseconds(50))
        while try await !condition() {
            guard try root.launched == nil || routerProcess.state != .stopped else {
                throw TestnetError.died(node: "the router", log: try routerProcess.log)
            }
            guard .now < end else {
                throw TestnetError.operation(
                    "timed out after \(timeout.text) waiting for \(what)", reason: "see \(root.command("shards"))")
            }
            await notice.reportIfDue()
            guard await poll.nextCheck() else { throw TestnetError.waitGivenUp }
        }
    }

    func ask<Value>(_ request: RPCRequest<Value>) async throws -> Value {
        do throws(ChainError) { return try await router.request(request) } catch {
            guard error.isUnavailable else { throw error }
            throw TestnetError.operation(
                "the router is not responding at \(routerURL)", reason: "run \(root.command("up"))")
        }
    }

    // MARK: Accounts

    func locate(_ account: Address) async throws -> AccountLocation { try await ask(ShardAPI.locate(account)) }

    /// Why the group of `owner` cannot leave this shard. Nil if it can.
    func obstacle(toMoving owner: Address, from number: UInt8) async throws -> String? {
        let chain = ChainClient(try rangers(of: number), chainID: rules.chainID(ofShard: number))
        if ShardRules.isOnEveryShard(owner) { return "every shard has this system contract" }
        guard try !ServiceFolder.accounts(in: shard(number).folder.path).contains(owner) else {
            return "a service on shard \(number) sends its transactions from this account"
        }
        guard try await chain.code(of: owner, at: .latest).isEmpty else {
            return "it belongs to the CREATE2 proxy, which stays"
        }
        let contracts: [Address] = try await chain.read(ShardABI.group, owner, of: SystemAddress.shards).1
        guard contracts.count <= ShardABI.groupContractsMax else {
            return "its group has more than \(ShardABI.groupContractsMax) contracts"
        }
        let slots: UInt64 = try await chain.request(contracts.map { ShardAPI.slotCount($0) }).reduce(0, +)
        guard slots > ShardABI.groupSlotsMax else { return nil }
        return "its group has \(slots.grouped) storage slots, and at most \(ShardABI.groupSlotsMax.grouped) can move"
    }

    /// Moves a group, and returns when the router finds it on its new shard.
    func move(_ location: AccountLocation, to target: UInt8) async throws {
        let (owner, chain) = (location.owner, root.chainClient())
        if let reason = try await obstacle(toMoving: owner, from: location.shard) {
            throw TestnetError.operation("cannot move \(owner)", reason: reason)
        }
        let call = ContractCall(ShardOrdersABI.move, (owner, location.shard, target), to: SystemAddress.shards)
        let receipt: ChainReceipt = try await chain.send(call, from: operatorKey())
        Console.complain("the move is ordered, and continues even if this command ends\n")
        try await wait(for: "\(owner) to reach shard \(target)") {
            if let reason = try await chain.refusal(ofOrderIn: receipt) {
                Submissions.retractAll()
                throw TestnetError.operation("shard \(location.shard) has refused to move \(owner)", reason: reason)
            }
            let now: AccountLocation = try await locate(owner)
            return now.shard == target && !now.isMoving
        }
    }

    /// Mints KLAY on the root, and sends it to the account's shard. Returns before it has arrived.
    func deposit(_ amount: UInt256, for account: AccountKey) async throws {
        let id: UInt64 = rules.chainID(ofShard: try await locate(account.address).shard)
        _ = try await root.fund(account.address, with: amount)
        try await root.chainClient().send(.transfer(amount, to: account.address, on: id), from: account)
    }

    func setPinned(_ isPinned: Bool, _ owner: Address) async throws {
        let call = ContractCall(ShardOrdersABI.pin, (owner, isPinned), to: SystemAddress.shards)
        try await root.chainClient().send(call, from: operatorKey())
    }
}
