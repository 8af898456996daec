import Chain
import ChainAccess
import ChainClient
import Health
package import Primitives
package import RPCServer
package import ShardAgents
import Synchronization

// What the router tells operators, the balancer and the dashboard.
extension ShardRouter {
    /// Blocks of the root after which a shard, a lane or a move without progress is reported.
    private static let overdueBlocks: Height = 20
    /// Blocks that the index may be behind the root.
    private static let lagMax: Height = 5
    private static let (groupsListedMax, movesListedMax): (Int, Int) = (10, 40)

    /// The groups that had load in the last epoch, and the owners of those that must stay: they are in transit, or
    /// call another group. Nil while the index is behind.
    package func lastEpoch() -> (number: UInt64, groups: [Balancer.Group], fixed: Set<Address>)? {
        let rootHead: Height = state.withLock { $0.rootHead }
        return peek { index in
            guard index.head + Self.lagMax >= rootHead else { return nil }
            let moving = index.placement.moves.filter { $0.arrivedAt == nil }.map(\.owner)
            return (index.head / ShardStatistics.epochBlocks, index.groups, index.linkedGroups.union(moving))
        }
    }

    var status: RouterStatus {
        let (rootHead, problems) = state.withLock { ($0.rootHead, $0.problems) }
        var findings: [HealthFinding] = peek(Self.findings) ?? []
        if peek({ $0.head + Self.lagMax >= rootHead }) != true {
            let reason: String = problems.index ?? "it is indexing the chains"
            findings.append(
                HealthFinding(.routerBehind, .warning, subject: "router", "it is behind the root: \(reason)"))
        }
        if let problem = problems.operator {
            findings.append(HealthFinding(.shardOperatorFailing, .warning, subject: "router", problem))
        }
        return RouterStatus(
            index: peek(Self.report), chainID: rules.chainID, port: settings.listen.port, pending: pool.count,
            findings: findings, rootURL: "http://\(root.address.endpoint)",
            shardURLs: rules.numbers.map { "http://\(shard($0).address.endpoint)" })
    }

    private static func report(on index: RouterIndex) -> IndexReport {
        let (statistics, heights) = (index.statistics, index.blocks[Int(index.head)].heights)
        let shards: [IndexReport.Shard] = zip(index.rules.numbers, heights.indices).map {
            IndexReport.Shard(
                number: $0, chainID: index.rules.chainID(ofShard: $0), finalHeight: heights[$1],
                delivered: statistics.delivered[$1], waiting: statistics.sent[$1] - statistics.delivered[$1])
        }
        let busiest = index.groups.sorted { ($0.load, $0.owner) > ($1.load, $1.owner) }.prefix(groupsListedMax)
        return IndexReport(
            head: index.head, shards: shards, epochs: statistics.epochs,
            moves: index.placement.moves.suffix(movesListedMax), busiest: Array(busiest))
    }

    private static func findings(of index: RouterIndex) -> [HealthFinding] {
        let (statistics, now) = (index.statistics, index.blocks[Int(index.head)].summary)
        // Idle shards report by the clock, so a root with fast blocks must not make them look stalled.
        func isOverdue(since height: Height) -> Bool {
            now.height > height + overdueBlocks
                && now.timestamp > index.blocks[Int(height)].summary.timestamp + overdueBlocks
        }
        var findings: [HealthFinding] = []
        for position in statistics.sent.indices {
            let (name, since) = ("shard\(position + 1)", statistics.progress[position]?.height ?? min(1, index.head))
            let advice: String = "See `firetower status --child \(name)`."
            if isOverdue(since: since) {
                let message: String = "no block has become final since block \(since) of the root"
                findings.append(HealthFinding(.shardStalled, .warning, subject: name, message, advice: advice))
            } else if let since = statistics.waitingSince[position], isOverdue(since: since) {
                let message: String = "messages from other shards have waited since block \(since) of the root"
                findings.append(HealthFinding(.shardBacklog, .warning, subject: name, message, advice: advice))
            }
        }
        for move in index.placement.moves
        where move.arrivedAt == nil && isOverdue(since: move.departedAt + overdueBlocks) {
            let message: String =
                "it left shard \(move.from) in block \(move.departedAt), and has not reached shard \(move.to)"
            findings.append(HealthFinding(.shardMoveStuck, .warning, subject: move.owner.hex, message))
        }
        return findings
    }
}

extension RouterIndex {
    fileprivate var groups: [Balancer.Group] {
        statistics.groupLoads.map { Balancer.Group(owner: $0, shard: placement.home(of: $0).shard, load: $1) }
    }
}

extension ShardRouter: ServerStatus {
    package func page(host: String, methods: [RPCMethod]) -> String {
        let rows: [String] = methods.map { "<dt>\($0.name)</dt><dd>\($0.summary)</dd>" }
        return "<!doctype html><title>Firetower router</title><h1>Methods of the router</h1><dl>\(rows.joined())</dl>"
    }

    package func health() -> UInt64 { peek { $0.head } ?? 0 }

    package func readiness() async -> (head: UInt64, reasons: [String]) {
        let behind: [String] = status.lagReasons
        let ofRoot: [String] = await follower.readiness().reasons
        return (health(), ofRoot + behind)
    }

    package func writeMetrics(to text: inout MetricsText) {
        text.gauge("firetower_router_head", "The root's latest indexed block.", health())
        text.gauge("firetower_router_pending", "Accepted transactions that are not final.", UInt64(pool.count))
    }
}
