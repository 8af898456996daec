import ChainAccess
import ChainClient
package import Commands
import Configuration
import Health
import Launcher
import Primitives

extension Feature {
    /// A stablecoin with a basket of tokens in escrow, after Libra.
    package static var reserve: Feature {
        let summary =
            "A stablecoin is minted, sent without KLAY and redeemed; its backing is confiscated, and forged. Under a minute."
        var feature = Feature(
            commands: [FeatureCommand(ReserveCommand.self, in: "Reserve")],
            demos: [Demo("reserve", summary: summary) { try await ReserveDemo($0).run() }])
        feature.healthChecks = { await reserveChecks(of: $0) }
        feature.checkedAccount = { try ReserveClient.deployment(by: $0).address }
        return feature
    }
}

private func reserveChecks(of network: any NetworkView) async -> [HealthCheck] {
    guard let issuer = network.record.accounts.first?.address else { return [] }
    do {
        let chain: ChainClient = network.chainClient(timeout: .seconds(1))
        let address: Address = try ReserveClient.deployment(by: issuer).address
        guard try await !chain.code(of: address, at: .latest).isEmpty else { return [] }
        let findings: [HealthFinding] = try await ReserveClient.backing(of: address, on: chain).shortfalls.map {
            HealthFinding(
                HealthFinding.Code("reserve.short"), .warning, subject: $0.symbol,
                "the reserve holds \($0.held.inTokens) of the \($0.required.inTokens) that back its coins",
                advice: "Minting is stopped. Run `firetower reserve refill`.")
        }
        return [HealthCheck("reserve", findings)]
    } catch {
        return [HealthCheck("reserve", inconclusive: error.readableDescription)]
    }
}
