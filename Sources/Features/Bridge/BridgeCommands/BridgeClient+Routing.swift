import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Crypto
import NativeCalls
import Primitives

extension BridgeClient {
    /// The token that the user has named by its address or as a reward token's symbol, and the bridge that carries it.
    ///
    /// The child's reward token has a bridge of its own. That of the parent is like any other token of the parent.
    func route(ofToken text: String) async throws -> (token: Address, bridge: BridgeClient) {
        let given: Address? = try? Address(hex: text)
        var (symbols, found): ([String], [(token: Address, bridge: BridgeClient)]) = ([], [])
        for side in [child, parent] {
            let rules: ChainRules = try await side.chain.genesis().rules
            guard let symbol = rules.rewardToken?.symbol, let contracts = RewardContracts(of: rules) else { continue }
            symbols.append(symbol)
            guard given == contracts.token || text.lowercased() == symbol.lowercased() else { continue }
            found.append((contracts.token, side.role == .child ? using(contracts.bridge) : self))
        }
        guard found.count < 2 else {
            throw ValidationError(
                "<token>: both chains have a reward token \(text). Pass \(found[0].token.checksummed) for the child's, "
                    + "or \(found[1].token.checksummed) for the parent's")
        }
        guard let route = found.first ?? given.map({ ($0, self) }) else {
            throw Self.unknownToken(text, known: symbols)
        }
        return route
    }

    static func unknownToken(_ text: String, known symbols: [String] = []) -> ValidationError {
        let others: String = symbols.map { ", or \($0)" }.joined()
        return ValidationError("<token>: expected an address, 0x and 40 hex digits\(others), found \"\(text)\"")
    }
}
