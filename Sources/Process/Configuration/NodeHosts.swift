package import JSON
internal import Primitives

/// Where the nodes of a network run that have an address each: in containers, pods or on machines of their own.
public enum NodeHosts: Hashable, Sendable {
    /// One host for all nodes; `{node}` in it stands for the node's name.
    case pattern(String)
    /// Hosts by the names of their nodes.
    case named([String: String])

    static let placeholder = "{node}"
    /// With brackets and a port, nodes can still tell each other of it.
    static let bytesMax = NodeConfiguration.announceBytesMax - 8
    /// Each node has the host of its own name, as containers and Kubernetes' services have.
    public static let byName = NodeHosts.pattern(placeholder)

    /// The name or IP address of `node`'s host; nil where none is given.
    public func host(of node: String) -> String? {
        switch self {
        case .pattern(let text): text.replacing(Self.placeholder, with: node)
        case .named(let hosts): hosts[node]
        }
    }

    /// A host for all nodes, or an object with one for each.
    package static let format: JSONFormat<NodeHosts> = .init("a host or an object", schema: [:]) {
        json throws(JSONMismatch) in
        try json.object == nil ? .pattern(patternFormat.read(json)) : .named(namedFormat.read(json))
    } write: { hosts in
        switch hosts {
        case .pattern(let text): patternFormat.write(text)
        case .named(let hosts): namedFormat.write(hosts)
        }
    }

    private static let expectedHost: String = "a host name or an IP address, without a port"
    static let hostFormat: JSONFormat<String> = .trimmed.requiring(expectedHost, Endpoint.isHost)
    private static let namedFormat: JSONFormat<[String: String]> = .dictionary(.string, hostFormat)
    private static let patternFormat: JSONFormat<String> = .trimmed.requiring(
        "\(expectedHost); \(placeholder) is replaced by the node's name"
    ) { $0.utf8.count <= 2 * bytesMax && Endpoint.isHost($0.replacing(placeholder, with: "node")) }
}
