import ABI
import Chain
import EVM
package import NativeCalls
import Primitives
package import Validation

extension ChainFeature {
    /// Every chain pays block rewards. A chain with an economy divides its fees in the same call.
    package static let rewards = ChainFeature(
        builtIn: "rewards", isEnabled: { _ in true }, contracts: { [FeatureContract(Rewards($0.rules))] },
        closingCalls: { rules in
            guard rules.economy != nil else { return { block, _ in [Rewards.distribution(to: block.beneficiary)] } }
            return { block, destroyed in [Rewards.settlement(for: block.beneficiary, destroyed: destroyed)] }
        })

    package static let councilVotes = ChainFeature(
        builtIn: "councilVotes", isEnabled: { $0.hasCouncilVotes },
        contracts: { [FeatureContract(CouncilVotes($0.rules))] })

    /// Cheat codes.
    package static let development = ChainFeature(
        builtIn: "development", isEnabled: { $0.isForDevelopment }, contracts: { _ in [FeatureContract(Development())] }
    )

    package static let klaytnTransactions = ChainFeature(
        builtIn: "klaytnTransactions", isEnabled: { $0.hasKlaytnTransactions },
        contracts: { _ in
            [FeatureContract(AccountKeys())] + KlaytnPrecompile.allCases.map { FeatureContract($0, at: $0.address) }
        })
}

extension ChainSpec {
    /// Lets the Council contract decide the next council, and the Development contract the time, if the chain has them.
    package mutating func connectGovernance() {
        if rules.hasCouncilVotes { succession = CouncilVotes.succession(under: rules) }
        if rules.isForDevelopment { timekeeper = Development.timekeeper }
        guard rules.allowsEmptyRuns else { return }
        runClosing = { block, count in
            .bySystem(to: SystemAddress.rewards, RewardsABI.distributeRun.data((block.beneficiary, count)))
        }
    }
}
