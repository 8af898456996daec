public import Chain
public import Configuration
internal import Crypto
internal import JSON
internal import NativeCalls
internal import Primitives
internal import ToolProfiles

/// Where a new chain is to stand: below which one, and by which chain id nobody is known there yet.
public struct Placement: Sendable, Hashable {
    public let parent: ParentTerms
    public let chainID: UInt64
    /// Nil if the parent does not have the `chainTree` amendment, and so accepts no child with it.
    public let treeRoot: ChainTreeRules.Root?
    /// The entries of the parent's rules. It accepts no child with any other.
    public let parentFeatures: [FeatureEntry]

    package init(
        parent: ParentTerms, chainID: UInt64, treeRoot: ChainTreeRules.Root? = nil, parentFeatures: [FeatureEntry]
    ) {
        (self.parent, self.chainID, self.treeRoot, self.parentFeatures) = (parent, chainID, treeRoot, parentFeatures)
    }
}

extension TestnetManifest {
    /// What a child makes by itself could be sent up, and would be taken from others who have brought theirs along.
    ///
    /// - Throws: Where its blocks make KLAY, or somebody begins with some.
    public func requireMoneyFromAbove() throws(TestnetError) {
        func refuse(_ key: String) -> TestnetError {
            .operation(
                "\(key) would create KLAY on a child chain",
                reason: "all KLAY of a child chain must come from its parent chain")
        }
        if self.blockReward?.isZero == false { throw refuse("blockReward") }
        if !self.accountBalance.isZero { throw refuse("accountBalance") }
        if self.alloc.contains(where: { !$0.balance.isZero }) { throw refuse("alloc") }
    }

    /// Under a hardfork that allows no child chains, `children` is off unless the user has asked for it.
    var acceptsChildren: Bool { self.children && (self.hardfork.childrenProblem == nil || isChosen(\.children)) }

    /// The amendments of a new chain: all that the manifest does not turn off, and that its parent has too.
    func amendments(recoveryKey: NodePublicKey?) -> [FeatureEntry] {
        let tree = ChainTreeRules(recoveryKey: recoveryKey, root: treeRoot).entry
        return ChainFeature.amendments.map(\.name)
            .filter(needs(amendment:))
            .filter { name in self.parent == nil || parentFeatures.contains { $0.name == name } }
            .filter { document[SettingTable.key(\.features)]?[$0] != false }
            .map { $0 == tree.name ? tree : FeatureEntry(name: $0) }
    }

    private func needs(amendment name: String) -> Bool {
        switch name {
        // It depends on the hardfork and on the origin, so it is among the `continuationEntries`.
        case BlobRules.featureName: false
        case FeatureEntry.exactHeaders.name where self.hardfork.needsExactHeaders: true
        case FeatureEntry.overrides.name, FeatureEntry.intervalIncreases.name: isForDevelopment
        // A parent needs it too, or it could not accept a child that has it.
        case FeatureEntry.roleRemoval.name: (self.klaytnTransactions || self.children) && pinned?.keepsRoles != true
        // The others do not concern a chain that stands alone and has no economy.
        default: acceptsChildren || self.parent != nil || self.economy != nil
        }
    }

    /// Makes it that of a child. What the file names itself stays as it is.
    ///
    /// All KLAY of a child comes from above. So nothing is made in its genesis or its blocks, and there are no fees, for
    /// nobody could pay them at the beginning.
    mutating func stand(below placement: Placement) {
        self.parent = self.parent ?? placement.parent
        if self.parent == placement.parent {
            (treeRoot, parentFeatures) = (placement.treeRoot, placement.parentFeatures)
        }
        if !isChosen(\.chainID) { self.chainID = placement.chainID }
        if !isChosen(\.accountBalance) { self.accountBalance = 0 }
        if emulation.profile.isDevelopmentNode, !isChosen(\.baseFeePerGas) { self.baseFeePerGas = 0 }
        (self.baseFeePerGas, self.blockReward) = (self.baseFeePerGas ?? 0, self.blockReward ?? 0)
        self.development = self.development ?? false
        // A parent accepts no child with an entry in its rules that it lacks itself.
        continuation.start.baseFee = nil
    }
}
