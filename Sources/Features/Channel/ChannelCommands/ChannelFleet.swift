import Chain
import ChainAccess
import ChainClient
import ChannelAgents
import ChannelService
import Configuration
import Crypto
import JSON
import Launcher
import Primitives

/// The channel nodes of a local network: creates, starts and stops them, and waits for what they were asked to do.
struct ChannelFleet: Sendable {
    let network: LocalNetwork
    let executable: String

    /// For a transaction on a chain that is live, on a machine that has much to do.
    static let timeout = Duration.seconds(60)
    /// The settlement timeout of demos and scenarios. Its margin of four seconds suffices on a busy machine.
    static let shortTimeout: UInt64 = 32
    private static let resumeTimeout = Duration.seconds(10)
    static let defaultDeposit: UInt256 = UInt64(100).klay
    /// Lower development accounts are the defaults of other commands, and are taken last.
    private static let firstAccount = 5

    var nodes: [ChannelNodeFolder] {
        get throws { try ChannelNodeFolder.all(in: network.folder.path) }
    }

    func node(_ name: String) throws -> ChannelNodeFolder {
        let all = try nodes
        guard let node = all.first(where: { $0.name == name.lowercased() }) else {
            throw TestnetError.operation(
                "there is no channel node \(name)",
                reason: all.isEmpty
                    ? "run \(network.command("channel up"))"
                    : "the nodes are \(all.map(\.name).joined(separator: ", "))")
        }
        return node
    }

    func process(_ node: ChannelNodeFolder) -> NodeProcess { NodeProcess(node.directoryName, in: network.folder) }

    /// - Throws: Unless the node is running.
    func client(_ name: String) throws -> ChannelClient {
        let node = try node(name)
        guard process(node).state != .stopped else {
            throw TestnetError.operation(
                "the channel node \(node.name) is not running",
                reason: "run \(network.command("channel start \(node.name)"))")
        }
        return ChannelClient(node)
    }

    /// The settlement timeout of the existing nodes. Nil if there are none.
    func settlementTimeout() throws -> UInt64? { try nodes.first?.configuration().timeout }

    // MARK: Processes

    /// - Parameter account: A development account. Nil for the next one that no channel node has.
    func create(_ name: String, role: ChannelRole, fee: ForwardingFee, account: Int? = nil, timeout: UInt64) throws {
        let (existing, keys) = (try nodes.map { try $0.configuration() }, try network.developmentKeys())
        let problem = "cannot add the channel node \(name)"
        guard PlainName.isOne(name), name == name.lowercased(), !name.hasPrefix("0x") else {
            throw TestnetError.operation(
                problem, reason: "expected lower-case letters, digits, dots, hyphens and underscores")
        }
        guard !existing.contains(where: { $0.name == name }) else {
            throw TestnetError.operation(problem, reason: "it exists")
        }
        guard existing.count < ChannelNodeFolder.nodesMax else {
            throw TestnetError.operation(problem, reason: "a network has at most \(ChannelNodeFolder.nodesMax)")
        }
        // Two nodes with one account would sign conflicting balance proofs.
        let free = keys.indices.filter { index in !existing.contains { $0.account == keys[index].address } }
        guard let index = account ?? free.first(where: { $0 >= Self.firstAccount }) ?? free.last, free.contains(index)
        else {
            throw TestnetError.operation(
                problem,
                reason: "it needs one of the network's \(keys.count) development accounts that no channel node has")
        }
        var configuration = ChannelNodeConfiguration(
            name: name, role: role, account: keys[index].address, timeout: timeout, fee: fee)
        if role != .watchtower { configuration.watchtower = existing.first { $0.role == .watchtower }?.account }
        try ChannelNodeFolder(name, in: network.folder.path)
            .create(configuration, key: keys[index], marker: NetworkFolder.serviceMarker)
    }

    /// Returns when the nodes have read the chain, and are connected to all others that are running.
    func start(_ starting: [ChannelNodeFolder]) async throws {
        try network.requireOwnProcesses(to: "start channel nodes")
        guard !network.runningNodes.isEmpty else { throw network.isDown }
        for node in starting {
            try node.setDisabled(false)
            _ = try process(node).start(executable: executable, command: ["channel"])
        }
        for node in starting { try await waitUntilReady(node) }
    }

    func deployContracts(timeout: UInt64) async throws {
        let (contracts, chain) = (try ChannelContracts.shipped(timeout: timeout), network.chainClient())
        guard let payer = try network.developmentKeys().first else {
            throw TestnetError.operation(
                "cannot deploy the channel contracts", reason: "the network has no development account")
        }
        for code in contracts.creationCodes { try await contracts.proxy.deploy(code, on: chain, from: payer) }
    }

    /// Two users with a route over each of two hubs, and a watchtower for all four. It completes what an earlier call left.
    func startDefaultTopology(timeout: UInt64) async throws {
        let cast: [(name: String, role: ChannelRole, rate: UInt64)] = [
            ("tower", .watchtower, 0), ("alice", .user, 0), ("bob", .user, 0), ("hub1", .hub, 4_000),
            ("hub2", .hub, 5_000),
        ]
        try await deployContracts(timeout: timeout)
        for (name, role, rate) in cast where try !nodes.contains(where: { $0.name == name }) {
            try create(name, role: role, fee: ForwardingFee(flat: 0, rate: rate), timeout: timeout)
        }
        try await start(nodes)
        let pairs = [("alice", "hub1"), ("alice", "hub2"), ("bob", "hub1"), ("bob", "hub2")]
        let deposit = JSONTree.peb(Self.defaultDeposit)
        for (user, hub) in pairs where try await client(user).status().channel(with: hub) == nil {
            try await client(user).request("/v1/channels", ["partner": .string(hub), "deposit": deposit])
        }
        for (user, hub) in pairs {
            let channel = try await waitForChannel(of: hub, with: user, "to open") { $0["state"] != "opening" }
            guard channel["state"] == "open", channel["deposit"] == "0", channel["pending"] == false else { continue }
            try await client(hub).request("/v1/channels/\(user)/deposit", ["amount": deposit])
        }
        for (user, hub) in pairs { try await waitUntilFunded(hub, user) }
    }

    /// What the chain shows does not count once it has sealed an invalid block.
    func requireSoundChain() async throws {
        try await ChainClient.requireSoundChain(at: network.chainClient().addresses)
    }

    /// Starts the nodes that ran before the network was stopped. The chain may have halted, so it waits only briefly.
    func resume() async throws {
        let enabled = try nodes.filter { !$0.isDisabled }
        for node in enabled { _ = try process(node).start(executable: executable, command: ["channel"]) }
        do {
            for node in enabled { try await waitUntilReady(node, within: Self.resumeTimeout) }
        } catch {
            Console.complain("warning: \(error)\n")
        }
    }

    // MARK: Waiting

    private func waitUntilReady(_ node: ChannelNodeFolder, within timeout: Duration = Self.timeout) async throws {
        try await wait(for: "\(node.name) to start", at: node, within: timeout) { status in
            let running = try nodes.filter { $0.name != node.name && process($0).state == .running }
            return status["ready"] == true && running.allSatisfy { status.strings("peers").contains($0.name) }
        }
    }

    /// - Returns: The first status of the node that satisfies the condition.
    @discardableResult
    func wait(
        for what: String, at node: ChannelNodeFolder, within timeout: Duration = Self.timeout,
        until condition: (JSONTree) throws -> Bool
    ) async throws -> JSONTree {
        let (end, client) = (ContinuousClock.now + timeout, ChannelClient(node, timeout: .seconds(5)))
        var notice = WaitNotice(network.chainClient())
        while true {
            guard process(node).state != .stopped else {
                throw TestnetError.died(node: node.name, log: process(node).log)
            }
            do {
                let status = try await client.status()
                if try condition(status) { return status }
            } catch let error as ChainError where error.isUnavailable {
                // It may still be starting. The timeout reports a node that stays silent.
            }
            guard !Task.isCancelled else { throw TestnetError.waitGivenUp }
            guard .now < end else {
                throw TestnetError.operation(
                    "timed out after \(timeout.text) waiting for \(what)",
                    reason: "the node keeps trying. See \(network.command("channel status")) and \(node.path("log"))")
            }
            await notice.reportIfDue()
            await pause(.milliseconds(40))
        }
    }

    @discardableResult
    func waitForChannel(
        of name: String, with partner: String, _ what: String, within timeout: Duration = Self.timeout,
        until condition: (JSONTree) -> Bool
    ) async throws -> JSONTree {
        let status = try await wait(
            for: "the channel of \(name) with \(partner) \(what)", at: node(name), within: timeout
        ) {
            $0.channel(with: partner).map(condition) ?? false
        }
        return status.channel(with: partner) ?? .null
    }

    /// Waits until the chain has the node's deposit or withdrawal, and a partner that is running has seen it.
    @discardableResult
    func waitUntilFunded(_ name: String, _ partner: String) async throws -> JSONTree {
        let isRunning = try nodes.contains { $0.name == partner && process($0).state == .running }
        let channel = try await waitForChannel(of: name, with: partner, "to be updated on chain") {
            $0["state"] != "opening" && $0["pending"] == false
        }
        guard isRunning, channel["state"] == "open" else { return channel }
        try await waitForChannel(of: partner, with: name.lowercased(), "to be seen") {
            $0["state"] != "opening" && $0.amount("partnerDeposit") >= channel.amount("deposit")
        }
        return channel
    }

    /// The longest that a closed channel needs until it is paid out.
    func settlementTime() throws -> Duration { Self.timeout + .seconds(2 * (try settlementTimeout() ?? 0)) }
}

// The fields of a node's status.
extension JSONTree {
    /// The latest channel with this partner.
    func channel(with partner: String) -> JSONTree? {
        self["channels"]?.items?.last { $0["partner"]?.text == partner }
    }

    /// Without its sign.
    func amount(_ field: String) -> UInt256 {
        self[field]?.text.flatMap { try? UInt256(decimal: String($0.drop { $0 == "-" })) } ?? 0
    }

    func signedKLAY(_ field: String) -> String {
        (self[field]?.text?.hasPrefix("-") == true ? "-" : amount(field).isZero ? "" : "+")
            + amount(field).formattedKLAY
    }

    func strings(_ field: String) -> [String] { self[field]?.items?.compactMap(\.text) ?? [] }
}
