internal import Configuration
internal import Crypto
package import JSON
internal import Primitives

/// One process of a chain tree, as a container runs it. The files for Compose and Kubernetes are written from these.
struct Workload: Sendable {
    enum Kind: Sendable {
        case node(NodeRecord)
        case router
        /// A channel or Plasma node.
        case service(ServicePorts)
    }

    let chain: LocalNetwork
    /// Its directory within that of its chain, such as cn1 or channel-alice.
    let member: String
    let kind: Kind

    /// Of its Compose service and its StatefulSet.
    var name: String { chain.folder.workloadName(of: member) }
    var host: String { if case .router = kind { "router" } else { name } }
    var node: NodeRecord? { if case .node(let node) = kind { node } else { nil } }
    /// The command that runs a service, with which its directory's name begins.
    var feature: String? { node == nil ? String(member.prefix { $0 != "-" }) : nil }

    /// The port for clients comes first.
    var ports: [(name: String, port: Int)] {
        switch kind {
        case .node(let node):
            [("rpc", node.rpc.port), ("peers", node.listen.port)]
                + (node.webSocket.map { [("websocket", $0.port)] } ?? [])
        case .router: [("rpc", chain.routerEndpoint.port)]
        case .service(let ports): [("rpc", ports.api)] + (ports.link.map { [("peers", $0)] } ?? [])
        }
    }

    static func name(of member: String, on child: String?) -> String {
        String(((child.map { "\($0)-" } ?? "") + member).lowercased().map { "/._".contains($0) ? "-" : $0 })
    }

    func arguments(config: String) -> [String] { (feature.map { [$0] } ?? []) + ["run", "--config", config] }
}

extension NetworkFolder {
    /// Kubernetes adds 11 characters to the name of a StatefulSet, for a label of at most 63.
    private static let workloadNameMax: Int = 52

    /// Such as "cn1", or "shop-till-cn1" on the child chain shop/till.
    package func workloadName(of member: String) -> String { Workload.name(of: member, on: place.child) }

    func checkWorkloadName(of member: String, besides taken: [String]) throws(TestnetError) {
        let name: String = workloadName(of: member)
        let complaint: String = "cannot name a container \(name)"
        guard name.first?.isLetter == true, name.last != "-", name.count <= Self.workloadNameMax else {
            throw .operation(
                complaint,
                reason: "a host name begins with a-z, ends with a-z or 0-9, and has at most "
                    + "\(Self.workloadNameMax) characters")
        }
        guard !taken.contains(name) else { throw .operation(complaint, reason: "another one has that name") }
    }

    /// The path from an ancestor's directory to this one, with a final slash. Empty for the same directory.
    func prefix(below ancestor: NetworkFolder) -> String { String("\(path)/".dropFirst(ancestor.path.count + 1)) }

    /// A configuration without its peers, whose change needs no restart because a new node connects to the others.
    fileprivate func settings(of member: String) throws(TestnetError) -> JSONValue {
        let all: JSONValue = try configured { () throws(ConfigurationError) in
            try JSONValue(file: configPath(of: member))
        }
        return all.setting(["peers": .null])
    }

    func portsPath(of service: String) -> String { "\(directory(of: service))/\(ServicePorts.fileName)" }
}

extension LocalNetwork {
    /// From the root chain's base port to the first port of a channel or Plasma node.
    private static let servicePortOffset: Int = 500

    /// This chain, and then its descendants, each before its own children.
    func withDescendants() throws(TestnetError) -> [LocalNetwork] { try [self] + descendantNames.map(descendant) }

    /// The processes of this chain and its descendants. A service that has no fixed port yet gets the lowest free one.
    func workloads() throws(TestnetError) -> [Workload] {
        var (all, unplaced): ([Workload], [(LocalNetwork, String)]) = ([], [])
        for chain in try withDescendants() {
            all += chain.record.nodes.map { Workload(chain: chain, member: $0.name, kind: .node($0)) }
            for name in chain.folder.services.map(\.name).sorted()
            where System.exists(chain.folder.configPath(of: name)) {
                if name == NetworkFolder.routerName {
                    all.append(Workload(chain: chain, member: name, kind: .router))
                } else if let ports = try chain.storedPorts(of: name) {
                    all.append(Workload(chain: chain, member: name, kind: .service(ports)))
                } else {
                    unplaced.append((chain, name))
                }
            }
        }
        var port: Int = record.basePort + Self.servicePortOffset
        for (chain, name) in unplaced {
            while all.contains(where: { $0.ports[0].port == port }) { port += 1 }
            guard port + Ports.listenOffset <= UInt16.max else {
                throw .operation("cannot find a port for \(name)", reason: "the network's basePort is too high")
            }
            let ports: ServicePorts = .init(api: port, link: port + Ports.listenOffset)
            all.append(Workload(chain: chain, member: name, kind: .service(ports)))
        }
        return all
    }

    /// The settings that each node reads at its start, by its name. A node's directory may have moved to its machine.
    package func startSettings() throws(TestnetError) -> [String: JSONValue] {
        var all: [String: JSONValue] = [:]
        for node in record.nodes where System.exists(folder.configPath(of: node.name)) {
            all[node.name] = try folder.settings(of: node.name)
        }
        return all
    }

    private func storedPorts(of service: String) throws(TestnetError) -> ServicePorts? {
        let path: String = folder.portsPath(of: service)
        guard System.exists(path) else { return nil }
        let ports: ServicePorts = try configured { () throws(ConfigurationError) in
            try ServicePorts.format.load(file: path)
        }
        // The launcher's services have ephemeral ports, which are kept only while the launcher can still start them.
        return ports.host == nil && record.hosts != nil ? nil : ports
    }
}

extension Workload {
    /// Whether its feature's `down` has stopped it under the launcher. It then gets no container.
    var isDisabled: Bool { System.exists("\(chain.folder.directory(of: member))/disabled") }

    /// Changes with the settings that the process reads at its start, so that the supervisor replaces its container.
    func settingsDigest() throws(TestnetError) -> String {
        // A service takes the token and the host names from the first node.
        let source: String = (node ?? chain.record.nodes[0]).name
        // More people can read the digest than the files. The key keeps them from testing guesses of the token.
        let key: String = try PodFiles.text(of: chain.folder.keyPath(of: source))
        let all: JSONValue = try [.string(key), chain.folder.settings(of: source), chain.folder.settings(of: member)]
        return keccak256(all.json()).hex
    }
}
