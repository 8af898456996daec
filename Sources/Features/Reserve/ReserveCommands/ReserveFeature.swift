import ChainAccess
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

private func reserveChecks(of network: LocalNetwork) async -> [HealthCheck] {
    // The checks of the chain report a network that cannot be read, or has no development account.
    guard !network.runningNodes.isEmpty, let reserve = try? ReserveClient(network, timeout: .seconds(1))
    else { return [] }
    do throws(ChainError) {
        guard try await reserve.isDeployed else { return [] }
        let findings: [HealthFinding] = try await reserve.backing().shortfalls.map {
            HealthFinding(
                HealthFinding.Code("reserve.short"), .warning, subject: $0.symbol,
                "the reserve holds \($0.held.inTokens) of the \($0.required.inTokens) that back its coins",
                advice: "Minting is stopped. Run `firetower reserve refill`.")
        }
        return [HealthCheck("reserve", findings)]
    } catch {
        return [HealthCheck("reserve", inconclusive: error.description)]
    }
}
