import Primitives

/// Which links a partition cuts, on processes and in the simulator.
///
/// A colluder stays on the first side. Its twin, a second process with the same key, joins the second.
public struct Partition: Sendable, Hashable {
    public let sides: [[String]]
    public let colluders: [String]

    public static let twinPrefix: String = "twin-"

    public init(_ sides: [[String]], colluders: [String] = []) { (self.sides, self.colluders) = (sides, colluders) }

    public static func twinName(of node: String) -> String { twinPrefix + node }

    public var twins: [String] { colluders.map(Self.twinName) }

    /// What is wrong with its form, or nil.
    public var problem: String? {
        let listed: [String] = sides.flatMap(\.self)
        if let colluder = colluders.first(where: listed.contains) {
            return "the colluder \(colluder) is on both sides, so list it in neither"
        }
        guard (listed + colluders).distinct.count == listed.count + colluders.count else {
            return "a node is listed more than once"
        }
        return colluders.isEmpty || sides.count == 2 ? nil : "a partition with colluders has exactly two sides"
    }

    /// A node that no side lists keeps its links, but gets none to a twin.
    public func cutLinks(among nodes: [String]) -> [(String, String)] {
        var groups: [[String]] = sides
        if !colluders.isEmpty { groups = [sides[0] + colluders, sides[1] + twins] }
        let unlisted: [String] = nodes.filter { node in !groups.contains { $0.contains(node) } }
        return groups.indices.flatMap { index in
            groups[index].flatMap { one in groups[(index + 1)...].joined().map { (one, $0) } }
        } + twins.flatMap { twin in unlisted.map { (twin, $0) } }
    }
}
