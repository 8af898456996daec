extension FeatureEntry {
    /// The amendment with which the Rangers contract slashes neither for a drill that was never revealed, nor for a
    /// fault that a rollback has undone, nor twice for one fault (economy.md).
    package static let safeSlashing = FeatureEntry(name: "safeSlashing")
    /// The amendment with which Rangers and ChainRegistry accept a fault proof in several transactions.
    package static let stagedProofs = FeatureEntry(name: "stagedProofs")
    /// The amendment with which the cheat codes of a development chain are overrides instead of transactions.
    package static let overrides = FeatureEntry(name: "overrides")
    /// The amendment with which a cross-chain message runs like a transaction of its own, and cannot block its lane.
    package static let isolatedMessages: FeatureEntry = FeatureEntry(name: "isolatedMessages")
    /// The amendment with which the council approves services whose rewards are not capped by their fees (economy.md).
    package static let servicePartners: FeatureEntry = FeatureEntry(name: "servicePartners")
    /// The amendment with which a forced exit refunds the KLAY that a bridge had in transit to its sender.
    package static let escrowRefunds: FeatureEntry = FeatureEntry(name: "escrowRefunds")
    /// The amendment with which an update of an account key removes the roles that it leaves out, as in Kaia 3.
    package static let roleRemoval: FeatureEntry = FeatureEntry(name: "roleRemoval")
    /// The amendment with which a time increase also counts while a timestamp interval is set.
    package static let intervalIncreases: FeatureEntry = FeatureEntry(name: "intervalIncreases")
    /// The option with which overrides can also set a beacon root or a very low gas limit, and impersonate signatures.
    package static let extendedOverrides: FeatureEntry = FeatureEntry(name: "extendedOverrides")
    /// The option with which the child of a block with the base fee 0 has the base fee 0, as in anvil.
    package static let lastingZeroBaseFee: FeatureEntry = .init(name: "lastingZeroBaseFee")
}

extension ChainRules {
    package var hasSafeSlashing: Bool { feature(named: FeatureEntry.safeSlashing.name) != nil }
    package var hasStagedProofs: Bool { feature(named: FeatureEntry.stagedProofs.name) != nil }
    package var hasIsolatedMessages: Bool { feature(named: FeatureEntry.isolatedMessages.name) != nil }
    package var hasEscrowRefunds: Bool { feature(named: FeatureEntry.escrowRefunds.name) != nil }
    package var hasRoleRemoval: Bool { feature(named: FeatureEntry.roleRemoval.name) != nil }
    package var hasIntervalIncreases: Bool { feature(named: FeatureEntry.intervalIncreases.name) != nil }
    package var hasServicePartners: Bool { economy != nil && feature(named: FeatureEntry.servicePartners.name) != nil }
    package var keepsZeroBaseFee: Bool { feature(named: FeatureEntry.lastingZeroBaseFee.name) != nil }
    package var hasOverrides: Bool { isForDevelopment && feature(named: FeatureEntry.overrides.name) != nil }
    package var hasExtendedOverrides: Bool {
        hasOverrides && feature(named: FeatureEntry.extendedOverrides.name) != nil
    }
}
