/// The validators that take part in a fault, if the user has chosen them.
public enum Colluders<Member: Hashable & Sendable>: Hashable, Sendable {
    /// The proposer, and those whose turns follow.
    case count(Int)
    case named([Member])

    /// Empty for a count.
    public var members: [Member] { if case .named(let members) = self { members } else { [] } }

    public var count: Int {
        switch self {
        case .count(let count): count
        case .named(let members): members.count
        }
    }

    public func map<Other, Failure>(_ transform: (Member) throws(Failure) -> Other) throws(Failure) -> Colluders<Other>
    {
        if case .count(let count) = self { .count(count) } else { .named(try members.map(transform)) }
    }
}

extension FaultLevel {
    /// Whether a fault of this level succeeds only if enough validators take part.
    public var takesColluders: Bool { needsQuorum || self == .fork }
}
