import Chain
package import Commands
import JSON
import Launcher
import Load
import ShardContracts
import ShardService
import ShardSimulator
import Simulator

extension Feature {
    /// Shards that talk to each other, behind one address.
    package static var shards: Feature {
        let summary: String = "Four shards balance their load, and survive a malicious committee. Under two minutes."
        var feature = Feature(
            chain: .shards, node: { try shardExtension(in: $0) },
            commands: [FeatureCommand(ShardsCommand.self, in: "Shard")],
            demos: [Demo("shards", summary: summary) { try await ShardDemo($0).run() }])
        feature.beforeUp = { network in
            // The shard's next block may need its reserve committee, which only the router starts.
            if try network.isShard() {
                try await ShardNetwork(around: network)?.startRouter(executable: ThisProgram.path())
            }
        }
        feature.services = { network in
            guard System.exists(network.folder.directory(of: NetworkFolder.routerName)),
                let shards = try ShardNetwork(around: network)
            else { return [] }
            let router: NetworkProcess = NetworkProcess(try shards.routerProcess, url: shards.routerURL) { executable in
                guard !network.runningNodes.isEmpty else { throw network.unavailable() }
                try await shards.startRouter(executable: executable)
                try await shards.waitUntilReady(shards.rules.count)
            }
            return [router]
        }
        feature.entryPoint = { network, rules in
            guard rules.parent == nil, let shards = rules.shards else { return nil }
            return EntryPoint(
                "router", at: network.routerAddress, chainID: shards.chainID,
                chains: shards.numbers.map(shards.chainID(ofShard:)))
        }
        feature.deposit = { try await ShardNetwork(around: $0)?.deposit($1, for: $2) }
        feature.afterUp = { network, _ in try await startRouter(of: network) }
        feature.beforeChildReset = { folder in
            guard try LocalNetwork(folder).isShard() else { return }
            throw TestnetError.operation(
                "a shard cannot be deleted by itself, because the other shards count on its accounts",
                reason: "leave out --child to delete the whole network")
        }
        feature.statusLines = { network in
            guard let shards = try? ShardNetwork(around: network), network.location.child == nil,
                // The health checks report a router that does not respond.
                let status = try? await shards.ask(ShardAPI.status())
            else { return [] }
            let overview = ShardOverview(status, in: shards)
            return [overview.headline] + overview.table + (await shards.conductLines())
        }
        feature.load = { network, options in
            guard let shards = try ShardNetwork(around: network) else { return nil }
            let report = try await ShardLoad(shards, options, from: network.rules().shard?.number).run {
                say($0)
            }
            return LoadSummary(
                lines: report.lines, hasSucceeded: report.hasSucceeded,
                counts: (report.sent, report.included, report.failed), elapsed: report.elapsed,
                latencies: Percentiles(report.latencies.local + report.latencies.across))
        }
        feature.addDashboardFiles()
        feature.simulations["shards"] = { { await Simulation.runShards(seed: $0, keepsTrace: $1) } }
        return feature
    }
}

/// The router starts with the root, so that it registers the shards while their nodes start.
private func startRouter(of network: LocalNetwork) async throws {
    guard let shards = try ShardNetwork(around: network) else { return }
    try await shards.startRouter(executable: ThisProgram.path())
    guard let shard = try network.genesis().rules.shard, shard.number == shard.rules.count else { return }
    try await interruptible { try await shards.waitUntilReady(shard.number) }
    say("router: \(shards.routerURL), chain id \(shards.rules.chainID), for HTTP and WebSocket clients of all shards")
}
