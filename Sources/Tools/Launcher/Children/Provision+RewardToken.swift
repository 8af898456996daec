internal import Chain
internal import ChainClient
internal import Configuration
internal import NativeCalls
internal import Primitives

extension TestnetManifest {
    /// Puts the manifest's reward token, if there is one, into the rules of a new chain.
    ///
    /// - Returns: The genesis accounts of the token.
    /// - Throws: If the parent could not verify the rewards or pay them out.
    func addRewardToken(to rules: inout ChainRules) throws(TestnetError) -> [GenesisAccount] {
        guard let token = self.rewardToken else { return [] }
        func refusal(_ reason: String) -> TestnetError {
            .operation("cannot create the reward token \(token.symbol)", reason: reason)
        }
        guard rules.parent != nil else { throw refusal("only a child chain can have one. Use --child or --parent") }
        for name in [RewardToken.featureName, ChainTreeRules.featureName] where rules.feature(named: name) == nil {
            throw refusal(
                parentFeatures.contains { $0.name == name }
                    ? "the manifest turns off the \(name) amendment"
                    : "the parent chain lacks the \(name) amendment, so it could not verify the rewards. Create the "
                        + "parent with this release, and the child with --child or --parent")
        }
        var parentRules: ChainRules = rules
        parentRules.features = parentFeatures
        guard parentRules.hardfork >= .cancun else {
            throw refusal(
                "the parent chain has the hardfork \(parentRules.hardfork), and the token needs cancun or later")
        }
        rules.setRewardToken(token)
        do {
            return RewardContracts.accounts(under: rules, code: try RewardContracts.Code(ShippedFile.compiled))
        } catch {
            throw refusal(error.readableDescription)
        }
    }
}
