package import Chain

extension FeatureEntry {
    /// The amendment with which the Rangers contract slashes neither for a drill that was never revealed, nor for a
    /// fault that a rollback has undone, nor twice for one fault (docs/economy.md).
    package static let safeSlashing = FeatureEntry(name: "safeSlashing")
}

extension ChainRules {
    package var hasSafeSlashing: Bool { feature(named: FeatureEntry.safeSlashing.name) != nil }
}
