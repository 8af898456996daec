package import JSON
import NodeAPI
package import Primitives

/// The methods of the `shard_` namespace.
package enum ShardAPI {
    /// The router serves it, and the root's nodes relay it.
    package static let status: MethodDeclaration<Void, RouterStatus> = .init(
        NetworkMethod.shard_status,
        "Returns each shard's load and last final block, the traffic between shards, recent moves and problems.",
        result: "object", RouterStatus.format)

    /// The router serves it.
    package static let locate: MethodDeclaration<Address, AccountLocation> = .init(
        NetworkMethod.shard_locate, "Returns an account's shard, the owner of its group, and whether it is moving.",
        .required("account", .addressArgument), result: "object", AccountLocation.format)

    /// The router serves it. An era that is not a number counts as absent.
    static let followRoot: MethodDeclaration<JSONValue?, Void> = .init(
        NetworkMethod.shard_followRoot, "Returns once the router has followed the root's latest rollback.",
        .optional("era", .any), result: "true", .constant(true))

    /// The root's nodes serve it.
    static let nodes: MethodDeclaration<Void, [ShardNodes]> = .init(
        NetworkMethod.shard_nodes, "Returns the JSON-RPC URLs of each shard's nodes, validators first.",
        result: "array of objects", .array(ShardNodes.format))

    /// A shard's nodes serve it.
    package static let slotCount: MethodDeclaration<Address, UInt64> = .init(
        NetworkMethod.shard_slotCount, "Returns the number of storage slots that a contract has on this shard.",
        .required("contract", .addressArgument), result: "quantity", .quantity)
}

/// Where an account's group lives.
package struct AccountLocation: JSONDocument {
    package var shard: UInt8 = 0
    package var owner: Address = .zero
    package var isMoving: Bool = false
    var url: String = ""

    package static let format: JSONFormat<Self> = .object("AccountLocation", blank: Self()) { fields in
        fields.required("isMoving", \.isMoving, .bool)
        fields.required("owner", \.owner, .address)
        fields.required("shard", \.shard, .integer)
        fields.required("url", \.url, .string, "The JSON-RPC URL of a ranger of that shard.")
    }
}
