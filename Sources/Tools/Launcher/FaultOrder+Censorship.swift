import Configuration
import Misconduct
package import Primitives

extension FaultOrder {
    /// The development account that is censored by default. It also sends a scenario's traffic.
    package static let censoredAccount: Int = 1

    /// - Parameter names: Empty for all running validators.
    package mutating func censor(_ account: Address?, by names: [String], in network: any NetworkView)
        throws(TestnetError)
    {
        guard let account = account ?? network.record.accounts.dropFirst(Self.censoredAccount).first?.address else {
            throw .operation(
                "cannot inject censorship",
                reason: "there is no development account \(Self.censoredAccount), so name an account")
        }
        var censors: [Address] = []
        for name in names {
            let node: NodeRecord = try network.record.node(name)
            try network.requireReachable(node)
            censors.append(node.address)
        }
        (censorship, node) = (CensorshipTarget(account: account, censors: censors), nil)
    }
}
