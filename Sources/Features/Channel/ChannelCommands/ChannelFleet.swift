import Chain
import ChainClient
import ChannelAgents
import ChannelService
import Commands
import Crypto
import JSON
import Launcher
import Primitives
import ServiceHost

/// The channel nodes of a local network.
struct ChannelFleet: ServiceFleet {
    static let kind = ServiceKind.channel

    let network: LocalNetwork
    let executable: String
    var supervised: (any NetworkView)?

    /// The settlement timeout of demos and scenarios. Its margin of four seconds suffices on a busy machine.
    static let shortTimeout: UInt64 = 32
    static let defaultDeposit: UInt256 = UInt64(100).klay

    /// The settlement timeout of the existing nodes. Nil if there are none.
    func settlementTimeout() throws -> UInt64? { try nodes.first?.channelConfiguration().timeout }

    /// It is marked as unfinished until the default topology is complete.
    var defaultTower: ServiceFolder { ServiceFolder(.channel, "tower", in: network.folder.path) }

    // MARK: Processes

    /// - Parameter account: A development account. Nil for an account of its own.
    func create(_ name: String, role: ChannelRole, fee: ForwardingFee, account: Int? = nil, timeout: UInt64) throws {
        let key: AccountKey = try key(forNew: name, account: account)
        var configuration = ChannelNodeConfiguration(
            role: role, account: key.address, timeout: timeout, fee: fee)
        if role != .watchtower {
            configuration.watchtower = try nodes.map { try $0.channelConfiguration() }.first { $0.role == .watchtower }?
                .account
        }
        try ServiceFolder(.channel, name, in: network.folder.path)
            .create(configuration, key: key, marker: NetworkFolder.serviceMarker)
    }

    func deployContracts(timeout: UInt64) async throws {
        let (contracts, chain) = (try ChannelContracts.shipped(timeout: timeout), view.chainClient())
        guard let payer = try network.developmentKeys().first else {
            throw TestnetError.operation(
                "cannot deploy the channel contracts", reason: "the network has no development account")
        }
        try await contracts.proxy.deploy(contracts.creationCodes, on: chain, from: payer)
    }

    /// Two users with a route over each of two hubs, and a watchtower for all four. It completes what an earlier call left.
    func startDefaultTopology(timeout: UInt64) async throws {
        let cast: [(name: String, role: ChannelRole, rate: UInt64)] = [
            ("tower", .watchtower, 0), ("alice", .user, 0), ("bob", .user, 0), ("hub1", .hub, 4_000),
            ("hub2", .hub, 5_000),
        ]
        try await deployContracts(timeout: timeout)
        try defaultTower.setUnfinished(true)
        for (name, role, rate) in cast where try !nodes.contains(where: { $0.name == name }) {
            try create(name, role: role, fee: ForwardingFee(flat: 0, rate: rate), timeout: timeout)
        }
        try await fundMissingAccounts()
        try await start(nodes)
        let pairs = [("alice", "hub1"), ("alice", "hub2"), ("bob", "hub1"), ("bob", "hub2")]
        for (user, hub) in pairs where try await client(user).request(ChannelAPI.status()).channel(with: hub) == nil {
            try await client(user).request(ChannelAPI.open((partner: hub, deposit: Self.defaultDeposit, id: nil)))
        }
        for (user, hub) in pairs {
            let channel = try await waitForChannel(of: hub, with: user, "to open") { $0.state != .opening }
            guard channel.state == .open, channel.deposit.isZero, !channel.isPending else { continue }
            try await client(hub).request(ChannelAPI.deposit(user, (Self.defaultDeposit, nil)))
        }
        for (user, hub) in pairs { try await waitUntilFunded(hub, user) }
        try defaultTower.setUnfinished(false)
    }

    // MARK: Waiting

    /// It has read the chain, is connected to all running nodes, and has compared balance proofs with those that are its
    /// partners. Until both ends of a channel have done that, payments avoid it.
    func isReady(_ node: ServiceFolder, status: JSONValue) async throws -> Bool {
        let status: ChannelStatus = try .init(json: status)
        let running = try nodes.filter { $0.name != node.name && state(of: $0) == .running }
        guard status.health.isReady, running.allSatisfy({ status.peers.contains($0.name) }) else {
            return false
        }
        for partner in running {
            guard let own = status.channel(with: partner.name), own.state == .open,
                let other = try await ServiceClient(partner).request(ChannelAPI.status()).channel(with: node.name),
                other.state == .open
            else { continue }
            if !own.isSynced || !other.isSynced { return false }
        }
        return true
    }

    @discardableResult
    func waitForChannel(
        of name: String, with partner: String, _ what: String, through period: Duration? = nil,
        until condition: (ChannelReport) -> Bool
    ) async throws -> ChannelReport {
        let status = try await wait(
            for: "the channel of \(name) with \(partner) \(what)", at: node(name), ChannelAPI.status(), through: period
        ) {
            $0.channel(with: partner).map(condition) ?? false
        }
        guard let channel = status.channel(with: partner) else { preconditionFailure("the wait ends with a channel") }
        return channel
    }

    func waitUntilSettled(_ name: String, _ partner: String) async throws -> ChannelReport {
        try await waitForChannel(of: name, with: partner, "to be paid out", through: settlementTime()) {
            $0.state == .settled
        }
    }

    func waitUntilUnwrapped(_ name: String) async throws {
        try await wait(for: "the KLAY to be unwrapped", at: node(name), ChannelAPI.status()) { $0.wrapped.isZero }
    }

    /// Waits until the chain has the node's deposit or withdrawal, and a partner that is running has seen it.
    @discardableResult
    func waitUntilFunded(_ name: String, _ partner: String) async throws -> ChannelReport {
        let isRunning = try nodes.contains { $0.name == partner && state(of: $0) == .running }
        let channel = try await waitForChannel(of: name, with: partner, "to be updated on chain") {
            $0.state != .opening && !$0.isPending
        }
        guard isRunning, channel.state == .open else { return channel }
        try await waitForChannel(of: partner, with: name.lowercased(), "to be seen") {
            $0.state != .opening && $0.partnerDeposit >= channel.deposit
        }
        return channel
    }

    /// The longest that a closed channel needs until it is paid out.
    func settlementTime() throws -> Duration { .seconds(2 * (try settlementTimeout() ?? 0)) }
}
