import Chain
import Health
import Launcher
import Primitives
import ShardAgents
import ShardService

/// The router's status as text.
struct ShardOverview {
    private let status: RouterStatus
    private let network: ShardNetwork

    private static let listedMax: Int = 5

    init(_ status: RouterStatus, in network: ShardNetwork) { (self.status, self.network) = (status, network) }

    /// The last epoch that has ended, or else the first.
    private var epoch: ShardStatistics.Epoch? { status.index?.epochs.suffix(2).first }
    var loads: [Int] { epoch?.loads ?? [] }

    /// The load of the busiest shard, in percent of the mean. Nil without load.
    var imbalance: Int? {
        let total: Int = loads.reduce(0, +)
        return total == 0 ? nil : 100 * (loads.max() ?? 0) * loads.count / total
    }

    var headline: String {
        "router: \(network.routerURL), chain id \(network.rules.chainID), \(Int(network.rules.count).counted("shard"))"
            + (status.index.map { ", block \($0.head)" } ?? "")
    }

    var table: [String] {
        var table = Table("shard", "final block", "load", "messages out", "waiting")
        for (index, shard) in (status.index?.shards ?? []).enumerated() {
            let sent: Int = epoch?.traffic[index].reduce(0, +) ?? 0
            table.add(
                "shard\(index + 1)", shard.finalHeight.grouped, loads[index].grouped, sent.grouped,
                shard.waiting < 0 ? "-" : shard.waiting.grouped)
        }
        return table.lines
    }

    /// The busiest groups and the latest moves.
    var groupLines: [String] {
        let busiest: [String] = (status.index?.busiest ?? []).prefix(Self.listedMax).map {
            "busy: \($0.owner.hex) on shard \($0.shard), load \($0.load.grouped)"
        }
        let moves: [String] = status.moves.suffix(Self.listedMax).map { move in
            let state: String = move.arrivedAt.map { "arrived in block \($0)" } ?? "in transit"
            return "move: \(move.owner.hex) from shard \(move.from) to \(move.to), \(state)"
        }
        return busiest + moves
    }

    func lines(isBalancing: Bool?) -> [String] {
        var lines: [String] = [headline, ""] + table + [""]
        lines.append(
            "Load and messages are of epoch \(epoch?.number.grouped ?? "0"). "
                + (imbalance.map { "The busiest shard had \($0)% of the mean. " } ?? "")
                + (isBalancing.map { "The balancer is \($0 ? "on" : "off")." }
                    ?? "Use --dir to see if the balancer is on."))
        return lines + groupLines + status.findings.map { "warning: \($0.subject): \($0.message)" }
    }
}
