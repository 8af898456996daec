package import Coordination
package import JSON
import Primitives

/// The methods by which nodes, services and commands wait for each other (Sources/Node/Coordination/README.md).
package enum CoordinationAPI {
    package typealias PositionMethod = MethodDeclaration<PositionRequest?, PositionReport>

    package static let position: PositionMethod = position(named: NetworkMethod.council_position)

    /// A service that relays `position` to nodes reports its own position under another name.
    package static func position(named name: NetworkMethod) -> PositionMethod {
        MethodDeclaration(
            name,
            "Returns the chain, era, height and pending cheat codes. With {targets}, it first waits briefly to reach "
                + "those positions.",
            .optional("request", PositionRequest.format.described(as: "object: targets")), result: "object",
            PositionReport.format)
    }

    package static let wait: MethodDeclaration<(Duration?, Bool?, [String]?), BarrierReceipt> = .init(
        NetworkMethod.testnet_wait,
        "Returns once every reachable node and service has all that any node had at the call. The result names those that are "
            + "stopped, paused, partitioned or banned. The timeout is at most 25 s. With a list of names, it waits for a long "
            + "sync of only these nodes.",
        timeout, .optional("nodesOnly", .flagArgument),
        .optional("syncing", JSONFormat<[String]>.array(.string).described(as: "array of node names")),
        result: "object", BarrierReceipt.format)

    package static let waitForChange: MethodDeclaration<(ChainChange, UInt64?, Duration?), UInt64> = .init(
        NetworkMethod.council_waitForChange,
        "Returns a new cursor as soon as the chain has changed since the given one, or the same after the timeout. The kind "
            + "is block, or state to ignore empty blocks.",
        .required("kind", JSONFormat<ChainChange>.choice.described(as: Parameter.Kind.text.description)),
        .optional("cursor", .quantityArgument), timeout, result: "quantity", .quantity)

    package static let flushState: MethodDeclaration<Void, UInt64> = .init(
        NetworkMethod.testnet_flushState,
        "Writes the state that this node holds in memory to its database, and returns the height of that state.",
        result: "quantity", .quantity)

    /// A node reads a longer timeout as the longest that it allows.
    static let timeout: TypedParameter<Duration?> = .optional(
        "timeout",
        JSONFormat<Duration>(.milliseconds) { json throws(JSONMismatch) in
            guard let count = json.unsigned, count > 0 else {
                throw JSONMismatch("expected a positive number of milliseconds")
            }
            return min(.milliseconds(count), NetworkOperation.timeout)
        } write: {
            .integer($0.milliseconds)
        })
}

/// The position that all participants of a barrier have reached, except the absent ones.
package struct BarrierReceipt: JSONDocument {
    package var position: Position
    package var absent: [Absence]

    package init(_ position: Position, absent: [Absence]) { (self.position, self.absent) = (position, absent) }

    package static let format: JSONFormat<Self> = .object("BarrierReceipt", blank: Self(.blank, absent: [])) { fields in
        fields.required("position", \.position, Position.format)
        fields.defaulted("absent", \.absent, [Absence].format)
    }
}
