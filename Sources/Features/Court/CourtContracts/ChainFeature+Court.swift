import Chain
package import NativeCalls

extension ChainFeature {
    /// The contract that judges claims about off-chain computations.
    package static let court = ChainFeature(
        builtIn: "court", isEnabled: { $0.hasCourt }, contracts: { [FeatureContract(Court(chain: $0))] })
}
