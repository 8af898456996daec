/// An action or a condition of a scenario that a feature defines. Only the runner for processes can execute it.
public struct FeatureTerm: Sendable, Hashable {
    /// Its name in scenario files.
    public let name: String
    /// In a few words, for progress lines and results.
    public let summary: String
    /// What the feature has read from the file.
    public let body: any Sendable

    public init(name: String, summary: String, body: any Sendable) {
        (self.name, self.summary, self.body) = (name, summary, body)
    }

    public static func == (one: Self, other: Self) -> Bool { (one.name, one.summary) == (other.name, other.summary) }

    public func hash(into hasher: inout Hasher) { hasher.combine([name, summary]) }
}
