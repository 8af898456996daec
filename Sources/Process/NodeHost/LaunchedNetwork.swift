package import Chain
package import ChainClient
package import EthRPC
import Health
import JSON
package import NodeAPI
package import Primitives
package import RPCServer

/// The network that this node belongs to. The program supplies it, so that a node does not import the launcher.
package protocol LaunchedNetwork: NetworkService {
    /// Nil if the node has only its own files, as in a pod.
    var directory: String? { get }
    /// Where the directories of the services are. A pod has their public files beside its configuration.
    var serviceDirectory: String { get }
    /// The nodes of its chain, running or not.
    var roster: [RosterEntry] { get }
    /// Whether the roster has a node with this address.
    func lists(_ address: Address) -> Bool
    /// Whether they are processes of this machine that the launcher has started.
    var hasOwnProcesses: Bool { get }
    /// Nil if the process is running.
    func absence(of process: LaunchedProcess) -> ProcessAbsence?
    /// The faults that are injected on this node's links.
    var linkOrders: [LinkOrder] { get }
    /// The directory of the impersonated accounts. Nil if the nodes do not share one.
    var impersonationPath: String? { get }
    /// The directory that says which vote log each node has used last. Nil if the nodes do not share one.
    var voteLogsPath: String? { get }
    /// The chains that were launched below this one, each before its own children.
    var descendants: [LaunchedChain] { get }
    /// Where the router listens, if the network has shards.
    var routerEndpoint: Endpoint { get }
    /// The file that lists the descendants that were deleted. It may not exist.
    var deletedChainsPath: String { get }
    /// The JSON-RPC address of a node in this tree of chains, such as "cn2" or "shop/cn1".
    func address(ofMember path: String) throws -> RPCAddress
    /// Runs until it is cancelled, and reports the faults on this node's links whenever it finds that it has missed a change.
    func followLinkFaults(_ apply: ([LinkOrder]) async -> Void, onError report: (String) -> Void) async
    /// The methods by which commands learn about the network.
    var methods: [RPCMethod] { get }
    /// A stopped or paused node whose database has a later rollback. Nil also if the nodes share no directory.
    func absentNode(pastEra era: UInt64) -> String?
    /// Where a node of this machine has its chain. Nil if its configuration cannot be read.
    func databasePath(of process: LaunchedProcess) -> String?
    /// Asks the nodes as the commands do.
    func surveyor() async throws -> Surveyor
    /// The verdict of `status`. Nil if this node cannot even query itself, so that silence says nothing about the others.
    func health(_ age: VerdictAge) async -> NetworkVerdict?
}

extension LaunchedNetwork {
    @Sendable func isPaused(_ node: Address) -> Bool {
        roster.first { $0.address == node }.flatMap { absence(of: $0.process) } == .paused
    }
}

extension NetworkNode {
    /// Calls a JSON-RPC method of the node.
    func call<Value>(_ request: RPCRequest<Value>, token: Secret<String>? = nil) async throws -> Value {
        let client = RPCClient(try RPCAddress(parsing: url).endpoint, token: token)
        defer { client.close() }
        return try await client.call(request)
    }
}

/// A descendant of a launched network.
package struct LaunchedChain: Sendable {
    /// As `--child` takes it, such as "shop/till".
    package let name: String
    package let directory: String?
    package let rules: ChainRules
    /// Its nodes, running or not.
    package let roster: [RosterEntry]

    /// Their JSON-RPC endpoints.
    package var nodes: [Endpoint] { roster.map(\.rpc) }
    /// 1 for a child, 2 for a grandchild.
    package var depth: Int { name.split(separator: "/").count }

    package init(name: String, directory: String?, rules: ChainRules, roster: [RosterEntry]) {
        (self.name, self.directory, self.rules, self.roster) = (name, directory, rules, roster)
    }

    package func client() -> ChainClient { ChainClient(nodes.map { RPCAddress($0) }, chainID: rules.chainID) }
}

/// A process by the name of its directory in that of a network.
package struct LaunchedProcess: Sendable {
    package let name: String
    package let network: String

    package init(_ name: String, in network: String) { (self.name, self.network) = (name, network) }
}

package enum ProcessAbsence: String, Sendable {
    case stopped, paused
    /// Another machine runs it, so only a failed request shows that it is absent.
    case unknown = "not responding"
}

extension ProcessAbsence {
    /// What a failed request shows. A node without peers may have lost its name server too.
    init(_ error: RPCClientError, hasPeers: Bool) {
        self = error.isConnectionRefused || (error.isUnknownHost && hasPeers) ? .stopped : .unknown
    }
}

/// A node as the launcher has configured it.
package struct RosterEntry: Sendable {
    package let process: LaunchedProcess
    package let address: Address
    package let isRanger: Bool
    package let rpc: Endpoint
    let listen: Endpoint

    package var name: String { process.name }

    package init(_ process: LaunchedProcess, address: Address, isRanger: Bool, rpc: Endpoint, listen: Endpoint) {
        (self.process, self.address, self.isRanger, self.rpc, self.listen) = (process, address, isRanger, rpc, listen)
    }
}
