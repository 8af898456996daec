internal import JSON
internal import Misconduct
internal import Primitives

/// A fault, and the nodes that are told of it.
struct InjectionPlan: Sendable {
    let order: FaultOrder
    let actor: NodeRecord?
    var nodes: [NodeRecord]
    let all: [NodeRecord]
    /// Zero to send only what nodes of earlier releases understand.
    var id: UInt64 = 0

    /// The parameter of `testnet_inject`.
    func request(at height: Height, onlyChecking: Bool) -> JSONValue {
        var request: [String: JSONValue] = [
            "fault": .string(order.fault), "height": .string(height.quantity), "seed": .string(order.seed.quantity),
        ]
        if let level = order.level ?? order.custom?.level.rawValue { request["level"] = .string(level) }
        if let round = order.round ?? order.custom.map({ $0.round ?? 0 }) { request["round"] = .string(round.quantity) }
        if let actor { request["node"] = .string(actor.address.hex) }
        if onlyChecking { request["check"] = .bool(true) }
        let own: [String] = ["height", "level", "round"]
        for (path, value) in order.custom?.settings ?? [:] where !own.contains(path.lowercased()) {
            request[path] = .string(value)
        }
        guard id != 0 else { return .object(request) }
        (request["id"], request["absent"]) = (
            .string(id.quantity), .texts(all.filter { !nodes.contains($0) }.map(\.address.hex))
        )
        (request["flexible"], request["repeat"]) = (.bool(order.height.isFlexible), .bool(order.repeats))
        return .object(request)
    }
}
