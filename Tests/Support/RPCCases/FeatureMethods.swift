import ChildChainService
import EconomyService
package import EthRPC

extension RPCConfiguration {
    /// Adds the methods of all features, as on a node without a parent chain.
    package mutating func addFeatureMethods() {
        featureMethods = [economyMethods, { childChainMethods($0, parent: nil) }]
    }
}
