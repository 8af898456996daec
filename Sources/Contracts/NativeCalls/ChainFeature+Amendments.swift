package import Chain

extension ChainFeature {
    /// Entries of `ChainRules.features` that correct the behavior of built-in contracts. They add no contract of their
    /// own, so every program knows them. New networks get them by default, and older chains keep their rules.
    package static let amendments: [ChainFeature] = [
        amendment(BlobRules.featureName) { $0.blobsProblem },
        amendment(FeatureEntry.escrowRefunds.name),
        amendment(FeatureEntry.exactHeaders.name),
        amendment(FeatureEntry.intervalIncreases.name),
        amendment(FeatureEntry.isolatedMessages.name),
        amendment(FeatureEntry.overrides.name),
        .rewardTokens,
        amendment(FeatureEntry.roleRemoval.name),
        amendment(FeatureEntry.safeSlashing.name),
        amendment(FeatureEntry.servicePartners.name),
        amendment(FeatureEntry.stagedProofs.name),
        amendment(ChainTreeRules.featureName) { $0.tree == nil ? "its parameters are invalid" : nil },
    ]

    /// Entries without contracts that a chain has only if its manifest asks for them.
    static let options: [ChainFeature] =
        [
            amendment(FeatureEntry.sendersWithCode.name), amendment(Origin.featureName) { $0.forkProblem },
            amendment(ChainStart.featureName) { $0.startProblem },
        ]
        + [
            amendment(InheritedEnvironment.featureName) {
                $0.inheritedEnvironment == nil ? "its parameters are invalid" : nil
            }
        ]
        + [amendment(FeatureEntry.extendedOverrides.name), amendment(FeatureEntry.lastingZeroBaseFee.name)]
        + [amendment(FeatureEntry.optimismDeposits.name) { $0.origin == nil ? "only a fork runs deposits" : nil }]
        + [amendment(FeatureEntry.recoveryKeyName) { $0.recoveryKey == nil ? "its parameters are invalid" : nil }]
        + Hardfork.allCases.compactMap(\.entry).map { entry in amendment(entry.name) { $0.hardforkProblem } }

    private static func amendment(
        _ name: String, problem: @escaping @Sendable (ChainRules) -> String? = { _ in nil }
    ) -> ChainFeature {
        ChainFeature(name: name, problem: problem, accounts: { _ in [] }, contracts: { _ in [] })
    }
}

extension [FeatureEntry] {
    /// The entries that a user chose, as opposed to those that a new network gets by default.
    package var withoutAmendments: [FeatureEntry] {
        filter { entry in !ChainFeature.amendments.contains { $0.name == entry.name } }
    }

    /// The entries that no other key of the manifest stands for.
    package var withoutOptions: [FeatureEntry] {
        filter { entry in !ChainFeature.options.contains { $0.name == entry.name } }
    }
}
