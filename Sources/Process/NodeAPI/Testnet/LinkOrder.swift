package import JSON
public import Primitives

/// How the link to one node shall be disturbed.
public struct LinkOrder: Sendable, Hashable {
    /// The address of the node at the other end.
    public var node: Address
    /// With it, the cut is only for the process that listens there. This node does not dial that address.
    public var listen: Endpoint?
    public var isCut: Bool
    public var delayMilliseconds: UInt64
    public var jitterMilliseconds: UInt64
    public var lossPercent: UInt64

    public init(
        node: Address, isCut: Bool, delayMilliseconds: UInt64, jitterMilliseconds: UInt64, lossPercent: UInt64
    ) {
        (self.node, self.isCut, self.lossPercent) = (node, isCut, lossPercent)
        (self.delayMilliseconds, self.jitterMilliseconds) = (delayMilliseconds, jitterMilliseconds)
    }

    public init(cutting node: Address, at listen: Endpoint) {
        self.init(node: node, isCut: true, delayMilliseconds: 0, jitterMilliseconds: 0, lossPercent: 0)
        self.listen = listen
    }

    /// Larger delays, jitter included, are refused.
    public static let delayMillisecondsMax: UInt64 = 60_000
    /// Longer lists are refused.
    public static let ordersMax = 1_024
}

extension LinkOrder {
    private static let format: JSONFormat<Self> = .object(
        "LinkOrder", blank: Self(node: .zero, isCut: false, delayMilliseconds: 0, jitterMilliseconds: 0, lossPercent: 0)
    ) { fields in
        fields.rejectsUnknownKeys = true
        fields.required("node", \.node, .addressArgument)
        fields.optional(
            "listen", \.listen, .text("host:port", parse: { try? Endpoint(parsing: $0) }, write: { "\($0)" }),
            "With cut: only the process at this peer address is not dialed, if two have the key.")
        fields.sparse("cut", \.isCut, .flagArgument)
        fields.sparse("delay", \.delayMilliseconds, .quantityArgument, "In milliseconds.")
        fields.sparse("jitter", \.jitterMilliseconds, .quantityArgument, "In milliseconds.")
        fields.sparse("loss", \.lossPercent, .quantityArgument, "In percent.")
        fields.check { order, _ throws(JSONMismatch) in
            let limit: UInt64 = delayMillisecondsMax
            guard order.delayMilliseconds <= limit, order.jitterMilliseconds <= limit - order.delayMilliseconds else {
                throw JSONMismatch("delay and jitter: expected at most \(limit.grouped) ms in total")
            }
            guard order.listen == nil || order.isCut else { throw JSONMismatch("listen: expected only with cut") }
            guard order.lossPercent <= 100 else { throw JSONMismatch("loss: expected at most 100 percent") }
        }
    }

    package static let list: JSONFormat<[Self]> = JSONFormat.array(format, max: ordersMax).map {
        orders throws(JSONMismatch) in
        let keys: [Address] = orders.filter { $0.listen == nil }.map(\.node)
        guard Set(keys).count == keys.count else {
            throw JSONMismatch("a node is listed more than once")
        }
        return orders
    } back: {
        $0
    }
}
