package import Chain
package import ChainClient
package import Crypto
package import LinkModel

/// One chain of a network, as commands and health checks see it.
///
/// Code that observes or disturbs a network is written against this protocol, and so works by URL and in containers.
/// Only what needs files or processes takes a `LocalNetwork`.
package protocol NetworkView: Sendable {
    /// The members at the time when the view was opened.
    var record: NetworkRecord { get }
    var location: NetworkLocation { get }
    /// The network's directory, if this process has it. The launcher need not be the one that runs its nodes.
    var local: LocalNetwork? { get }

    /// As of the last `refresh`, or later.
    func presence(of node: NodeRecord) -> NodePresence
    /// Where this process sends the node's requests.
    func address(of node: NodeRecord) -> RPCAddress
    /// Finds out again which nodes run and which links are disturbed. After a failure, all nodes are unreachable.
    func refresh() async throws(TestnetError)

    /// The whole tree of chains, with the state of each process.
    func currentRoster() throws(TestnetError) -> NetworkRoster
    var hasParent: Bool { get }
    /// The longest time between two blocks of a healthy council.
    func blockIntervalMax() throws(TestnetError) -> Duration
    /// Whether that time applies, and not the block time, while no transaction is pending.
    func skipsEmptyBlocks() throws(TestnetError) -> Bool
    func rules() throws(TestnetError) -> ChainRules
    /// The whole genesis, which may be large.
    func loadGenesis() async throws(TestnetError) -> Genesis
    /// The keys of the development accounts.
    func developmentKeys() throws(TestnetError) -> [AccountKey]

    /// A chain of the same tree with its present members, by its path from the root chain. Nil selects the root chain.
    func chain(at path: String?) throws(TestnetError) -> Self
    /// The paths from this chain to those below it, each before its own children.
    var descendantNames: [String] { get }

    /// The links that are disturbed on purpose.
    func linkFaults() throws(TestnetError) -> LinkTable
    /// Stores them for later commands, and for nodes that start later.
    func store(linkFaults: LinkTable) async throws(TestnetError)
}

/// Whether a node can be asked, and if not, why.
package enum NodePresence: String, CaseIterable, Sendable {
    case running, paused, stopped
    /// It does not respond, and no process id tells why.
    case unreachable
}

extension NetworkView {
    package var supervisor: Supervisor { location.supervisor }
    /// The directory, if this process can also start and stop the nodes.
    package var launched: LocalNetwork? { supervisor.kind == .launcher ? local : nil }

    package func client(_ node: NodeRecord, timeout: Duration = .seconds(5)) -> RPCClient {
        RPCClient(address(of: node), timeout: timeout)
    }

    /// A descendant by its path from this chain.
    package func descendant(_ name: String) throws(TestnetError) -> Self {
        try chain(at: location.child.map { "\($0)/\(name)" } ?? name)
    }
}
