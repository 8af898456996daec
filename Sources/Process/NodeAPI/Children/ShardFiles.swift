package import JSON

// The files that the launcher writes for shards and their router.

/// An entry of `shard_nodes`, and of the file that replaces that method for a shard on several machines.
package struct ShardNodes: JSONDocument {
    package var shard: UInt8
    package var urls: [String]

    package init(shard: UInt8, urls: [String]) { (self.shard, self.urls) = (shard, urls) }

    package static let format: JSONFormat<Self> = .object("ShardNodes", blank: Self(shard: 0, urls: [])) { fields in
        fields.required("shard", \.shard, .integer)
        fields.defaulted("nodes", \.urls, .array(.string))
    }
}

/// The router's config.json.
package struct RouterConfiguration: JSONDocument {
    package var isBalancing: Bool

    package init(isBalancing: Bool = true) { self.isBalancing = isBalancing }

    package static let format: JSONFormat<Self> = .object("RouterConfiguration", blank: Self()) { fields in
        fields.required("balancer", \.isBalancing, .bool)
    }
}
