internal import JSON
internal import Misconduct
internal import NodeAPI
internal import Primitives

/// A fault, and the nodes that are told of it.
struct InjectionPlan: Sendable {
    let order: FaultOrder
    let actor: NodeRecord?
    var nodes: [NodeRecord]
    let all: [NodeRecord]
    /// Zero to send only what nodes of earlier releases understand.
    var id: UInt64 = 0
    private let level: FaultLevel?

    init(order: FaultOrder, actor: NodeRecord?, nodes: [NodeRecord], all: [NodeRecord]) throws(TestnetError) {
        (self.order, self.actor, self.nodes, self.all) = (order, actor, nodes, all)
        let name: String? = order.level ?? order.custom?.level.rawValue
        level = name.flatMap(FaultLevel.init(named:))
        if let name, level == nil {
            throw .operation(
                "cannot inject \(order.fault)",
                reason: "level: expected \(JSONFormat<FaultLevel>.choice.expected), found \(name)")
        }
    }

    func request(at height: Height, onlyChecking: Bool) -> FaultRequest {
        var request: FaultRequest = .init(fault: order.fault)
        (request.level, request.height, request.seed) = (level, .absolute(height), order.seed)
        (request.actor, request.isOnlyChecking) = (actor?.address, onlyChecking)
        request.round = order.round ?? order.custom.map { $0.round ?? 0 }
        let own: [String] = ["height", "level", "round"]
        request.edits = order.custom?.settings.filter { !own.contains($0.key.lowercased()) } ?? [:]
        (request.account, request.censors) = (order.censorship?.account, order.censorship?.censors ?? [])
        guard id != 0 else { return request }
        (request.id, request.isFlexible, request.repeats) = (id, order.height.isFlexible, order.repeats)
        request.absent = all.filter { !nodes.contains($0) }.map(\.address)
        return request
    }
}
