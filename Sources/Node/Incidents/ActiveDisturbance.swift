public import Primitives

/// Something that a user has done to one node, and that is still in effect. The raw values are part of the JSON output.
public struct ActiveDisturbance: Sendable, Hashable {
    public enum Kind: String, Sendable, CaseIterable {
        case partition, delay, loss, skew, fault
    }

    public var kind: Kind
    /// The other end of the link.
    public var peer: Address?
    /// Milliseconds, or for a loss, percent.
    public var amount: Int64?
    /// The name of the injected fault.
    public var fault: String?

    public init(_ kind: Kind, peer: Address? = nil, amount: Int64? = nil, fault: String? = nil) {
        (self.kind, self.peer, self.amount, self.fault) = (kind, peer, amount, fault)
    }

    /// - Parameter delay: Including the jitter.
    public static func onLink(to peer: Address, isCut: Bool, delay: Duration, lossPercent: UInt64)
        -> [ActiveDisturbance]
    {
        guard !isCut else { return [.init(.partition, peer: peer)] }
        return [
            ActiveDisturbance(.delay, peer: peer, amount: delay.milliseconds),
            ActiveDisturbance(.loss, peer: peer, amount: Int64(clamping: lossPercent)),
        ]
        .filter { $0.amount != 0 }
    }
}

extension [HeightView] {
    private static let namedLinksMax: Int = 6

    /// One phrase for each disturbance, with all nodes or links that have it.
    package var disturbances: [String] {
        let all: [(what: ActiveDisturbance, place: String)] = flatMap { view in
            view.disturbances.map { one in
                let ends: [String] = [view.name] + (one.peer.map { [name(of: $0)] } ?? [])
                return (
                    ActiveDisturbance(one.kind, amount: one.amount, fault: one.fault),
                    ends.sorted().joined(separator: "-")
                )
            }
        }
        return all.map(\.what).distinct.map { what in
            let places: [String] = all.filter { $0.what == what }.map(\.place).distinct.sorted()
            let rest: Int = places.count - Self.namedLinksMax
            let named: [String] = [String](places.prefix(Self.namedLinksMax)) + (rest > 0 ? ["\(rest) more"] : [])
            let links: String =
                places.count > 1 && places.count == count * (count - 1) / 2 ? "all links" : named.enumeration
            let amount: UInt64 = (what.amount ?? 0).magnitude
            return switch what.kind {
            case .partition: "a partition cuts \(links)"
            case .delay: "a delay of up to \(amount.grouped) ms on \(links)"
            case .loss: "a loss of \(amount)% on \(links)"
            case .skew:
                "the clock of \(places.enumeration) is \(amount.grouped) ms \(what.amount ?? 0 < 0 ? "behind" : "ahead")"
            case .fault: "\(what.fault ?? "a fault") is injected into \(places.enumeration)"
            }
        }
    }
}
