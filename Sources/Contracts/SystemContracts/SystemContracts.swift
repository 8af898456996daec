import ABI
public import Chain
import ChildChainContracts
import CourtContracts
public import Crypto
import EVM
import EconomyContracts
import Governance
package import NativeCalls
import Primitives
public import Validation

extension ChainFeature {
    /// The features of rules versions 2 to 10, in the order of their closing calls.
    fileprivate static let builtIn: [ChainFeature] = [
        .rewards, .councilVotes, .development, .economy, .childChains, .klaytnTransactions, .court,
    ]
}

extension Genesis {
    /// The chain that starts with this genesis.
    ///
    /// - Precondition: `rules.features` has only amendments. For a genesis from a file or a peer, use
    ///   `spec(features:verifying:)`.
    public var spec: ChainSpec { spec(verifying: P256()) }

    /// - Parameter scheme: The scheme of the nodes' signatures. Simulated networks use a faster one.
    /// - Precondition: `rules.features` has only amendments.
    public func spec(verifying scheme: any SignatureScheme) -> ChainSpec {
        do throws(FeatureError) { return try spec(features: [], verifying: scheme) } catch {
            preconditionFailure("a chain with features is assembled by spec(features:verifying:): \(error)")
        }
    }

    /// The chain that starts with this genesis, with the built-in features and those that its rules name.
    ///
    /// - Parameter features: All that the program has beyond the built-in ones.
    /// - Throws: If the rules name a feature or version that is not in `features`, or the genesis does not suit a
    ///   feature.
    package func spec(
        features: [ChainFeature], verifying scheme: any SignatureScheme = P256()
    ) throws(FeatureError) -> ChainSpec {
        assemble(ChainContext(self, features: try features.enabled(in: self), scheme: scheme, assemble: assemble))
    }
}

@Sendable
private func assemble(_ context: ChainContext) -> ChainSpec {
    let features = ChainFeature.builtIn.filter { $0.isEnabled(context.rules) } + context.features
    let contracts = features.flatMap { $0.contracts(context) }.map { ($0.address, $0.contract(under: context.rules)) }
    let closingCalls = features.compactMap { $0.closingCalls(context.rules) }
    var spec = ChainSpec(
        context.genesis, natives: NativeContracts(Dictionary(uniqueKeysWithValues: contracts)),
        closing: { block, destroyed in closingCalls.flatMap { $0(block, destroyed) } })
    spec.connectGovernance()
    spec.connectMailbox()
    spec.deadlineCounters =
        (context.rules.hasCourt ? [DeadlineCounter(slot: CourtStorage.countSlot, of: SystemAddress.court)] : [])
        + (context.rules.canHaveChildren
            ? [DeadlineCounter(slot: RegistryABI.childCountSlot, of: SystemAddress.chainRegistry)] : [])
    return spec
}
