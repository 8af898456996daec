package import Health
package import JSON
package import Primitives
package import ShardAgents

/// What the router reports to operators and to the dashboard.
package struct RouterStatus: JSONDocument {
    /// It is nil while the router rebuilds its index.
    package var index: IndexReport?
    var chainID: UInt64 = 0
    var port: Int = 0
    var pending: Int = 0
    var epochBlocks: Height = ShardStatistics.epochBlocks
    package var findings: [HealthFinding] = []
    var rootURL: String?
    var shardURLs: [String]?

    package var moves: [AccountPlacement.Move] { index?.moves ?? [] }

    /// Why the index is behind the root. It is empty if the index is up to date.
    package var lagReasons: [String] { findings.filter { $0.code == .routerBehind }.map(\.message) }

    package static let format: JSONFormat<Self> = .object("RouterStatus", blank: Self()) { fields in
        fields.inline(ifPresent: \.index, IndexReport.format)
        fields.required("chainId", \.chainID, .integer)
        fields.required("epochBlocks", \.epochBlocks, .integer)
        fields.required("findings", \.findings, .array(finding))
        fields.required("pending", \.pending, .integer, "Accepted transactions that are not final.")
        fields.required("port", \.port, .integer)
        fields.optional("rootUrl", \.rootURL, .string)
        fields.optional("shardUrls", \.shardURLs, .array(.string))
    }

    /// All findings of the router are warnings, so they have no field for the severity.
    private static let finding: JSONFormat<HealthFinding> = .object(
        "RouterFinding", blank: HealthFinding(.routerDown, .warning, subject: "", "")
    ) { fields in
        fields.required("code", \.code, .text("a string", parse: { HealthFinding.Code($0) }, write: { $0.name }))
        fields.required("subject", \.subject, .string)
        fields.required("message", \.message, .string)
        fields.nullable("advice", \.advice, .string)
    }
}

/// The part of the router's status that comes from its index.
package struct IndexReport: JSONDocument {
    package struct Shard: Sendable {
        var number: UInt8 = 0
        var chainID: UInt64 = 0
        package var finalHeight: Height = 0
        var delivered: Int = 0
        package var waiting: Int = 0
    }

    package var head: Height = 0
    package var shards: [Shard] = []
    package var epochs: [ShardStatistics.Epoch] = []
    package var moves: [AccountPlacement.Move] = []
    package var busiest: [Balancer.Group] = []

    package static let format: JSONFormat<Self> = .object("RouterIndex", blank: Self()) { fields in
        fields.required("head", \.head, .integer, "The root's latest indexed block.")
        fields.required("shards", \.shards, .array(shard))
        fields.required("epochs", \.epochs, .array(epoch), "Oldest first. The last one has not ended.")
        fields.required("moves", \.moves, .array(move))
        fields.required("busiest", \.busiest, .array(group))
    }

    private static let shard: JSONFormat<Shard> = .object("ShardProgress", blank: Shard()) { fields in
        fields.required("shard", \.number, .integer)
        fields.required("chainId", \.chainID, .integer)
        fields.required("finalHeight", \.finalHeight, .integer)
        fields.required("delivered", \.delivered, .integer, "Messages from other shards that it has received.")
        fields.required("waiting", \.waiting, .integer)
    }

    private static let epoch: JSONFormat<ShardStatistics.Epoch> = .object("ShardEpoch", blank: .init(0, shards: 0)) {
        fields in
        fields.required("number", \.number, .integer)
        fields.required("loads", \.loads, .array(.integer))
        fields.required("traffic", \.traffic, .array(.array(.integer)))
    }

    private static let move: JSONFormat<AccountPlacement.Move> = .object("ShardMove", blank: .blank) { fields in
        fields.required("owner", \.owner, .address)
        fields.required("contracts", \.contracts, .integer)
        fields.required("from", \.from, .integer)
        fields.required("to", \.to, .integer)
        fields.required("departedAt", \.departedAt, .integer)
        fields.nullable("arrivedAt", \.arrivedAt, .integer)
    }

    private static let group: JSONFormat<Balancer.Group> = .object(
        "AccountGroup", blank: .init(owner: .zero, shard: 0, load: 0)
    ) { fields in
        fields.required("owner", \.owner, .address)
        fields.required("shard", \.shard, .integer)
        fields.required("load", \.load, .integer)
    }
}
