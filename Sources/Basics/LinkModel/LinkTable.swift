/// The two nodes of a link, in the order of their names.
public struct LinkEdge: Hashable, Comparable, Sendable, CustomStringConvertible {
    public let low: String
    public let high: String

    public init(_ one: String, _ other: String) { (low, high) = (min(one, other), max(one, other)) }

    public static func < (one: LinkEdge, other: LinkEdge) -> Bool { (one.low, one.high) < (other.low, other.high) }
    public var description: String { "\(low)-\(high)" }
}

/// The links that a command or a step names.
public enum LinkChoice: Hashable, Sendable, CustomStringConvertible {
    case all
    /// All links of one node.
    case of(String)
    case between(String, String)

    /// Reads "all", "cn1" or "cn1-cn2".
    public init?(text: String) {
        let ends: [String] = text.split(separator: "-", omittingEmptySubsequences: false).map { String($0) }
        guard !ends.contains("") else { return nil }
        switch ends.count {
        case 1: self = ends[0] == "all" ? .all : .of(ends[0])
        case 2 where ends[0] != ends[1]: self = .between(ends[0], ends[1])
        default: return nil
        }
    }

    /// The nodes that it names.
    public var names: [String] {
        switch self {
        case .all: []
        case .of(let name): [name]
        case .between(let one, let other): [one, other]
        }
    }

    /// In ascending order.
    public func edges(among nodes: [String]) -> [LinkEdge] {
        switch self {
        case .all: nodes.indices.flatMap { low in nodes[(low + 1)...].map { LinkEdge(nodes[low], $0) } }.sorted()
        case .of(let name): nodes.filter { $0 != name }.map { LinkEdge(name, $0) }.sorted()
        case .between(let one, let other): [LinkEdge(one, other)]
        }
    }

    public var description: String {
        switch self {
        case .all: "all links"
        case .of(let name): "the links of \(name)"
        case .between(let one, let other): "\(one)-\(other)"
        }
    }
}

/// The faults that are injected on a network's links, on processes and in the simulator.
public struct LinkTable: Hashable, Sendable {
    private var rules: [LinkEdge: LinkRule] = [:]

    public init(_ entries: [(edge: LinkEdge, rule: LinkRule)] = []) {
        for (edge, rule) in entries { change([edge]) { $0 = rule } }
    }

    /// Nil for a link without a fault.
    public subscript(one: String, other: String) -> LinkRule? { rules[LinkEdge(one, other)] }

    public var isEmpty: Bool { rules.isEmpty }

    /// In ascending order.
    public var entries: [(edge: LinkEdge, rule: LinkRule)] { rules.sorted { $0.key < $1.key }.map { ($0, $1) } }

    public mutating func change(_ edges: [LinkEdge], _ body: (inout LinkRule) -> Void) {
        for edge in edges where edge.low != edge.high {
            var rule: LinkRule = rules[edge] ?? LinkRule()
            body(&rule)
            rules[edge] = rule == LinkRule() ? nil : rule
        }
    }

    /// Replaces the present partition. Delays and losses stay.
    public mutating func partition(cutting edges: [LinkEdge]) {
        change(entries.map(\.edge)) { $0.isCut = false }
        change(edges) { $0.isCut = true }
    }

    /// Replaces the injected delay of these links.
    public mutating func delay(_ edges: [LinkEdge], by delay: Duration, jitter: Duration) {
        change(edges) { ($0.delay, $0.jitter) = (delay, jitter) }
    }

    public mutating func lose(_ edges: [LinkEdge], percent: UInt64) { change(edges) { $0.lossPercent = percent } }

    public mutating func heal() { rules = [:] }
}
