package import Chain
internal import ChainAccess
package import ChainClient
internal import Configuration
package import Crypto
internal import JSON
package import LinkModel
internal import Platform
package import Primitives
internal import Synchronization

/// A network that is known from its roster, and whose processes cannot be seen from here.
package struct RemoteNetwork: NetworkView {
    package typealias RosterLoader = @Sendable () throws(TestnetError) -> NetworkRoster

    private enum Route: Sendable {
        /// One node supplies the roster, and passes requests on to the others.
        case through(RPCAddress)
        /// This process is inside the network, and reaches each node itself.
        case direct(RosterLoader)
    }

    /// The views of all chains of a tree share it.
    private final class Latest: Sendable {
        let roster: Mutex<NetworkRoster>
        /// Set inside a node: its endpoint in the roster, the one to use instead, and its `rpcToken`.
        let own: Mutex<(listed: Endpoint?, actual: Endpoint, token: Secret<String>?)?> = .init(nil)

        init(_ roster: NetworkRoster) { self.roster = Mutex(roster) }
    }

    package let record: NetworkRecord
    package let location: NetworkLocation
    package let local: LocalNetwork?
    private let route: Route
    private let latest: Latest
    private let opened: ChainRoster

    /// The roster has no mnemonic. A network with another one than the default needs this variable.
    package static let mnemonicVariable: String = "FIRETOWER_MNEMONIC"
    package static var mnemonic: Secret<String> {
        environmentValue(mnemonicVariable).flatMap { $0.isEmpty ? nil : Secret($0) } ?? Access.publicMnemonic
    }
    /// The node probes the others before it responds.
    private static let rosterTimeout: Duration = PresenceProbe.timeout + .seconds(6)
    private static let genesisTimeout: Duration = .seconds(30)

    /// Opens the chain of the node at `entry`.
    ///
    /// - Parameters:
    ///   - options: How the user has selected it, if not by a directory.
    ///   - local: The directory of the chain to open, if there is one. The node must belong to that network.
    package init(through entry: RPCAddress, options: [String] = [], local: LocalNetwork? = nil)
        async throws(TestnetError)
    {
        let roster: NetworkRoster = try await Self.roster(at: entry)
        // The token follows only once the server has turned out to be a node, and of the directory's network.
        let token: Secret<String>? = try configured { () throws(ConfigurationError) in
            if let stored = local?.folder.rpcToken { return stored }
            return try RPCToken.fromEnvironment()
        }
        let location: NetworkLocation = local?.location ?? .init(options: options, child: roster.ownChain)
        try self.init(.through(entry.authorized(by: token)), Latest(roster), location, local)
        try requireOwnRelease()
    }

    /// A command calls it once, when it opens the network.
    func requireOwnRelease() throws(TestnetError) {
        guard roster.release == Release.version || Release.acceptsAny else {
            throw .otherRelease(roster.release, advice: location.upgradeAdvice)
        }
    }

    /// All nodes are unreachable until the first `refresh`, which also loads the roster again.
    package init(local: LocalNetwork? = nil, roster load: @escaping RosterLoader) throws(TestnetError) {
        let roster: NetworkRoster = try load()
        try self.init(.direct(load), Latest(roster), local?.location ?? .init(child: roster.ownChain), local)
    }

    private init(_ route: Route, _ latest: Latest, _ location: NetworkLocation, _ local: LocalNetwork?)
        throws(TestnetError)
    {
        let roster: NetworkRoster = latest.roster.withLock { $0 }
        guard let chain = roster[location.child] else {
            let known: [String] = roster.chains.compactMap(\.path)
            throw .operation(
                "the network has no chain \(location.child ?? "at its root")",
                reason: known.isEmpty ? "it has no child chains" : "its child chains are \(known.enumeration)")
        }
        guard local?.record.genesisHash ?? chain.record.genesisHash == chain.record.genesisHash else {
            throw .operation("the node belongs to another network", reason: "its genesis is not that of the directory")
        }
        var (record, location): (NetworkRecord, NetworkLocation) = (chain.record, location)
        record.mnemonic =
            local?.record.mnemonic ?? Self.mnemonic
        record.accounts = local?.record.accounts ?? record.accounts
        (location.supervisor, location.nodes) = (roster.supervisor, record.nodes.map(\.name))
        (self.route, self.latest, self.location, self.local) = (route, latest, location, local)
        (self.record, opened) = (record, chain)
    }

    private static func roster(at entry: RPCAddress) async throws(TestnetError) -> NetworkRoster {
        do { return try await RPCClient(entry, timeout: rosterTimeout).call(RosterAPI.roster()) } catch {
            guard case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod else {
                var reason: String = error.description
                if case .httpStatus(let endpoint, code: 403) = error {
                    reason += "; check that the network's rpcHostNames include \(endpoint.host)"
                }
                throw .operation("cannot open the network at \(entry)", reason: reason)
            }
            throw .operation(
                "\(entry) does not know the members of its network",
                reason: "it is not a Firetower node, or has no \(NetworkRoster.fileName) beside "
                    + "its configuration. To audit another chain, use `\(Invocation.alone("follow URL"))`")
        }
    }

    private var roster: NetworkRoster { latest.roster.withLock { $0 } }

    package func currentRoster() -> NetworkRoster { roster }

    package func presence(of node: NodeRecord) -> NodePresence {
        roster[location.child]?.presence[node.name] ?? .unreachable
    }

    package func address(of node: NodeRecord) -> RPCAddress {
        guard case .through(var entry) = route else {
            let token: Secret<String>? = local?.token(of: node)
            guard let own = latest.own.withLock({ $0 }) else { return RPCAddress(node.rpc).authorized(by: token) }
            return RPCAddress(node.rpc == own.listed ? own.actual : node.rpc).authorized(by: token ?? own.token)
        }
        // Even the entry node is named, because a Service may lead to another one at the next connection.
        entry.relayTarget = RelayTarget((location.child.map { "\($0)/" } ?? "") + node.name, at: node.rpc)
        return entry
    }

    func act(as name: String, at endpoint: Endpoint, token: Secret<String>?) {
        latest.own.withLock { $0 = (record.nodes.first { $0.name == name }?.rpc, endpoint, token) }
    }

    package func refresh() async throws(TestnetError) {
        do throws(TestnetError) {
            let fresh: NetworkRoster =
                switch route {
                case .through(let entry): try await Self.roster(at: entry)
                case .direct(let load):
                    await PresenceProbe.completing(try load(), hasDirectory: local != nil) { address(of: $0) }
                }
            latest.roster.withLock { $0 = fresh }
        } catch {
            latest.roster.withLock { for index in $0.chains.indices { $0.chains[index].presence = [:] } }
            throw error
        }
    }

    package var hasParent: Bool { opened.hasParent }
    package func blockIntervalMax() -> Duration { opened.idlePeriod }
    package func skipsEmptyBlocks() -> Bool { opened.hasEmptyBlockPeriod || record.blockTime == .zero }
    package func rules() -> ChainRules { opened.rules }

    package func loadGenesis() async throws(TestnetError) -> Genesis {
        if let local { return try local.genesis() }
        let genesis: Genesis = try await onChain { () throws(ChainError) in
            try await chainClient(timeout: Self.genesisTimeout).genesis()
        }
        guard genesis.hash == record.genesisHash else {
            throw .operation("the node has sent a wrong genesis", reason: "its hash is not that of the roster")
        }
        return genesis
    }

    package func developmentKeys() throws(TestnetError) -> [AccountKey] {
        if let local { return try local.developmentKeys() }
        let wallet: HDWallet = .init(record.mnemonic)
        let keys: [AccountKey] = try record.accounts.indices.map { index throws(TestnetError) in
            try Provision.account(UInt32(index), of: wallet)
        }
        guard keys.map(\.address) == record.accounts.map(\.address) else {
            throw .operation(
                "cannot sign for the development accounts",
                reason: "set \(Self.mnemonicVariable) to the network's mnemonic, which nodes do not reveal")
        }
        return keys
    }

    package func chain(at path: String?) throws(TestnetError) -> RemoteNetwork {
        var location: NetworkLocation = location
        location.child = path
        return try RemoteNetwork(route, latest, location, local?.chain(at: path))
    }

    package var descendantNames: [String] {
        let prefix: String = location.child.map { "\($0)/" } ?? ""
        return roster.chains.compactMap(\.path).filter { $0.hasPrefix(prefix) }.map {
            String($0.dropFirst(prefix.count))
        }
    }

    package func linkFaults() throws(TestnetError) -> LinkTable { roster[location.child]?.links?.faults ?? LinkTable() }

    package func store(linkFaults: LinkTable) async throws(TestnetError) {
        // Nodes that allow no fault injection keep no record, and will refuse to apply the faults.
        guard var state = roster[location.child]?.links else { return }
        (state.version, state.faults) = (state.version + 1, linkFaults)
        for node in reachableNodes {
            do { try await client(node).call(RosterAPI.storeLinks(state)) } catch {
                // If the node allows no fault injection, it will also refuse to apply them.
                if case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod { continue }
                throw .disobeyed(node, error)
            }
        }
        latest.roster.withLock { roster in
            for index in roster.chains.indices where roster.chains[index].path == location.child {
                roster.chains[index].links = state
            }
        }
    }
}
