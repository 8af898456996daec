/// Where the nodes are, and the latency of the links between them: the manifest's `regions` and `links`.
///
/// A latency is no fault. Injected delays add to it, and `heal` leaves it.
public struct Geography: Hashable, Sendable {
    /// Validators take them in turn from cn1 on, and rangers from rn1 on.
    public let regions: [String]
    /// By `everyLink`, or by two regions such as "virginia-tokyo".
    private let links: [String: LinkRule]

    public static let everyLink: String = "all"
    public static let builtInRegions: [String] = distances.map(\.region)

    /// Light in fiber takes 5 microseconds per kilometer, and cables are about 40% longer than the great circle.
    private static let microsecondsPerKilometer: Int = 7
    /// The kilometers of great circle to each earlier region.
    private static let distances: [(region: String, kilometers: [Int])] = [
        ("virginia", []),
        ("oregon", [3_500]),
        ("saopaulo", [7_660, 10_650]),
        ("london", [5_920, 7_750, 9_500]),
        ("frankfurt", [6_550, 8_250, 9_830, 640]),
        ("mumbai", [12_850, 12_690, 13_770, 7_190, 6_560]),
        ("singapore", [15_520, 13_260, 15_990, 10_850, 10_260, 3_900]),
        ("seoul", [11_140, 8_600, 18_340, 8_860, 8_550, 5_590, 4_670]),
        ("tokyo", [10_870, 7_970, 18_540, 9_560, 9_330, 6_720, 5_310, 1_150]),
        ("sydney", [15_670, 12_560, 13_360, 16_990, 16_480, 10_160, 6_310, 8_330, 7_830]),
    ]

    public init(regions: [String] = [], links: [String: LinkRule] = [:]) {
        (self.regions, self.links) = (regions, links)
    }

    /// Whether no link has a latency.
    public var isEmpty: Bool { regions.isEmpty && links.isEmpty }

    /// Nil without regions, and for a name that the launcher would not give. A twin is in the region of its node.
    public func region(of node: String) -> String? {
        guard !regions.isEmpty, let name = node.split(separator: "-").last,
            name.hasPrefix("cn") || name.hasPrefix("rn"),
            let number = Int(name.dropFirst(2)), number >= 1
        else { return nil }
        return regions[(number - 1) % regions.count]
    }

    /// The latency between two nodes. Nil if there is none.
    public func latency(between node: String, and peer: String) -> LinkRule? {
        var rule: LinkRule? = links[Self.everyLink]
        if let one = region(of: node), let other = region(of: peer) { rule = self.rule(from: one, to: other) }
        return rule == LinkRule() ? nil : rule
    }

    private func rule(from one: String, to other: String) -> LinkRule? {
        if let given = links["\(one)-\(other)"] ?? links["\(other)-\(one)"] ?? links[Self.everyLink] { return given }
        guard one != other else { return LinkRule() }
        let places: [Int] = [one, other].compactMap(Self.builtInRegions.firstIndex).sorted()
        guard places.count == 2 else { return nil }
        let microseconds: Int = Self.distances[places[1]].kilometers[places[0]] * Self.microsecondsPerKilometer
        return LinkRule(delay: .milliseconds((microseconds + 500) / 1_000))
    }

    /// Why some link has no latency or two, or a latency no link. Nil if all is well.
    public var problem: String? {
        for key in links.keys.sorted() where key != Self.everyLink {
            let ends: [String] = key.split(separator: "-").map { String($0) }
            // A sweep may leave out built-in regions whose links the file has.
            if let unknown = ends.first(where: { regions.isEmpty || !(regions + Self.builtInRegions).contains($0) }) {
                return "links has \(key), but regions does not list \(unknown)"
            }
            if case let reverse = ends.reversed().joined(separator: "-"), reverse != key, links[reverse] != nil {
                return "links has both \(key) and \(reverse), which are one link"
            }
        }
        for one in regions {
            guard let other = regions.first(where: { rule(from: one, to: $0) == nil }) else { continue }
            return "there is no delay between \(one) and \(other): add \"\(one)-\(other)\" or \"\(Self.everyLink)\" to "
                + "links, or use the built-in regions \(Self.builtInRegions.joined(separator: ", "))"
        }
        return nil
    }
}
