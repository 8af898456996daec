@_exported public import ABI
public import Chain
@_exported public import ChildChainContracts
@_exported public import CourtContracts
public import Crypto
import EVM
@_exported public import EconomyContracts
@_exported public import Governance
@_exported public import NativeCalls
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
    public var spec: ChainSpec { spec(verifying: P256()) }

    /// - Parameter scheme: The scheme of the nodes' signatures. Simulated networks use a faster one.
    public func spec(verifying scheme: any SignatureScheme) -> ChainSpec {
        let context = ChainContext(self, scheme: scheme) { $0.spec(verifying: $1) }
        let enabled = ChainFeature.builtIn.filter { $0.isEnabled(rules) }
        let contracts = enabled.flatMap { $0.contracts(context) }.map { ($0.address, $0.contract) }
        let closingCalls = enabled.compactMap { $0.closingCalls(rules) }
        var spec = ChainSpec(
            self, natives: NativeContracts(Dictionary(uniqueKeysWithValues: contracts)),
            closing: { block, destroyed in closingCalls.flatMap { $0(block, destroyed) } })
        spec.connectGovernance()
        return spec
    }
}
