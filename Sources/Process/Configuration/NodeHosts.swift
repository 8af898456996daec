public import JSON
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

    /// Reads what `json` gives.
    public init(_ json: JSONValue, file: String) throws(ConfigurationError) {
        self = try JSONField(json, file: file).nodeHosts()
    }

    /// The name or IP address of `node`'s host; nil where none is given.
    public func host(of node: String) -> String? {
        switch self {
        case .pattern(let text): text.replacing(Self.placeholder, with: node)
        case .named(let hosts): hosts[node]
        }
    }

    public var json: JSONValue {
        switch self {
        case .pattern(let text): .string(text)
        case .named(let hosts): .object(hosts.mapValues { .string($0) })
        }
    }
}

extension JSONField {
    /// A host for all nodes, or an object with one for each.
    func nodeHosts() throws(ConfigurationError) -> NodeHosts {
        guard case .object = value else { return .pattern(try host(where: NodeHosts.placeholder)) }
        var hosts: [String: String] = [:]
        for (name, field) in try members() { hosts[name] = try field.host(where: nil) }
        return .named(hosts)
    }

    /// A host name or an IP address, without port and brackets. `placeholder` may stand for a part of it.
    private func host(where placeholder: String?) throws(ConfigurationError) -> String {
        let text = word.map { word in placeholder.map { word.replacing($0, with: "node") } ?? word } ?? ""
        let endpoint = try? Endpoint(parsing: text.contains(":") ? "[\(text)]:1" : "\(text):1")
        guard let word, endpoint?.host == text, !text.contains("{"), text.filter({ $0 == ":" }).count != 1 else {
            throw fault(
                "a host name or an IP address, without a port"
                    + (placeholder.map { "; \($0) is replaced by the node's name" } ?? ""))
        }
        return word
    }
}
