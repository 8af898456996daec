import Chain
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Commands
import Configuration
import FaultCatalog
import JSON
import Launcher
import Load
import Primitives
import ShardAgents
import ShardService

/// Four shards carry a load, even it out when a contract gets hot, and replace a committee that forges KLAY.
struct ShardDemo {
    private let network: ShardNetwork
    private let narrator: DemoNarrator

    private static let blockTime: Duration = .milliseconds(500)
    private static let attackedShard: UInt8 = 2

    init(_ stage: Demo.Stage) async throws {
        var wishes = Up.Wishes()
        (wishes.shards, wishes.rangers, wishes.blockTime, wishes.basePort) = (4, 1, Self.blockTime, stage.basePort)
        let (root, _) = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }
        guard let network = try ShardNetwork(around: root) else {
            preconditionFailure("the network was created with shards")
        }
        (self.network, narrator) = (network, stage.narrator)
        try await network.startRouter(executable: stage.executable)
        _ = try await together(root.folder.children.map(\.folder)) { folder throws(TestnetError) in
            try await Up(folder, executable: stage.executable).run(Up.Wishes()) { _ in }.network
        }
        try await network.waitUntilReady(network.rules.count)
    }

    func run() async throws {
        narrator.showDashboard(of: try network.directory())
        try await narrator.step("Send transfers through the router, a tenth of them across shards")
        var transfers = LoadOptions(transfersPerSecond: 200, duration: .seconds(8), kind: .transfer, senders: 40)
        transfers.crossingPercent = 10
        narrator.say(try await load(transfers).lines.joined(separator: "\n"))
        try await narrator.step("A token contract gets hot, and the balancer moves accounts away from its shard")
        try await heat()
        try await narrator.step("The whole committee of shard \(Self.attackedShard) forges KLAY")
        try await attack()
        transfers.duration = .seconds(2)
        _ = try await load(transfers)
        narrator.say("Transfers flow again on all shards, and the senders together have exactly what they had.")
    }

    private func load(_ options: LoadOptions) async throws -> ShardLoad.Report {
        let report: ShardLoad.Report = try await ShardLoad(network, options, from: nil).run { _ in }
        try check(report.hasSucceeded, "every transaction gets its receipt: \(report.lines.joined(separator: "; "))")
        return report
    }

    private func heat() async throws {
        _ = try await load(
            LoadOptions(transfersPerSecond: 100, duration: Self.blockTime * 44, kind: .erc20, senders: 16))
        var lines: [String] = []
        try await network.wait(for: "the balancer's moves") {
            let status: RouterStatus = try await network.ask(ShardAPI.status())
            lines = ShardOverview(status, in: network).groupLines
            return !status.moves.isEmpty && status.moves.allSatisfy { $0.arrivedAt != nil }
        }
        narrator.say(lines.joined(separator: "\n"))
        narrator.say(
            "No transfer failed meanwhile. The token's own load stays on one shard: sharding cannot split a contract.")
    }

    private func attack() async throws {
        let (shard, root) = (try network.shard(Self.attackedShard), network.root.chainClient())
        let height: Height = try await FaultLab(shard).inject(.hiddenMint, level: .sealed, at: .ahead(4), seed: 1)
        try await network.wait(for: "the standby committee to take over") {
            let shards: [IndexReport.Shard] = try await network.ask(ShardAPI.status()).index?.shards ?? []
            return shards.dropFirst(Int(Self.attackedShard) - 1).first.map { $0.finalHeight > height } == true
        }
        let verdict = try await root.verdict(
            on: shard.record.chainID, ending: shard.record.genesisHash, through: root.height())
        try check(verdict?.guilty.isEmpty == false, "the root has accepted a fault proof")
        let names: [String] = try network.shard(Self.attackedShard).record.council.map(\.name)
        narrator.say(
            "The committee sealed block \(height), which creates KLAY out of nothing. No ranger endorsed it, so nothing in it "
                + "reached another shard. A ranger proved the fault on the root, which slashed \(verdict?.guilty.count ?? 0) "
                + "validators and called the standby committee: \(names.joined(separator: ", ")) continue from block "
                + "\(verdict?.recovery.height ?? 0).")
    }
}
