import Chain
import JSON
import Launcher
import Primitives

/// The router's status as text.
struct ShardOverview {
    private let status: JSONValue
    private let network: ShardNetwork

    private static let listedMax: Int = 5

    init(_ status: JSONValue, in network: ShardNetwork) { (self.status, self.network) = (status, network) }

    /// The last epoch that has ended, or else the first.
    private var epoch: JSONValue? { status["epochs"]?.array?.suffix(2).first }
    var loads: [UInt64] { epoch?["loads"]?.array?.compactMap(\.unsigned) ?? [] }

    /// The load of the busiest shard, in percent of the mean. Nil without load.
    var imbalance: UInt64? {
        let total: UInt64 = loads.reduce(0, +)
        return total == 0 ? nil : 100 * (loads.max() ?? 0) * UInt64(loads.count) / total
    }

    var headline: String {
        "router: \(network.routerURL), chain id \(network.rules.chainID), \(Int(network.rules.count).counted("shard"))"
            + (status["head"]?.unsigned.map { ", block \($0)" } ?? "")
    }

    var table: [String] {
        var table = Table("shard", "final block", "load", "messages out", "waiting")
        for (index, shard) in (status["shards"]?.array ?? []).enumerated() {
            let sent: UInt64 = epoch?["traffic"]?.array?[index].array?.compactMap(\.unsigned).reduce(0, +) ?? 0
            table.add(
                "shard\(index + 1)", shard.figure("finalHeight"), loads[index].grouped, sent.grouped,
                shard.figure("waiting"))
        }
        return table.lines
    }

    var lines: [String] {
        var lines: [String] = [headline, ""] + table + [""]
        lines.append(
            "Load and messages are of epoch \(epoch?.figure("number") ?? "0"). "
                + (imbalance.map { "The busiest shard had \($0)% of the mean. " } ?? "")
                + "The balancer is \(status["balancer"] == true ? "on" : "off").")
        for group in (status["busiest"]?.array ?? []).prefix(Self.listedMax) {
            lines.append(
                "busy: \(group["owner"]?.string ?? "") on shard \(group.figure("shard")), load \(group.figure("load"))")
        }
        for move in (status["moves"]?.array ?? []).suffix(Self.listedMax) {
            let state: String = move["arrivedAt"]?.unsigned.map { "arrived in block \($0)" } ?? "in transit"
            lines.append(
                "move: \(move["owner"]?.string ?? "") from shard \(move.figure("from")) to \(move.figure("to")), \(state)"
            )
        }
        return lines
            + (status["findings"]?.array ?? []).map {
                "warning: \($0["subject"]?.string ?? ""): \($0["message"]?.string ?? "")"
            }
    }
}

extension JSONValue {
    fileprivate func figure(_ name: String) -> String { self[name]?.unsigned?.grouped ?? "-" }
}
