internal import FaultCatalog
internal import Misconduct
internal import NodeAPI
internal import Primitives

/// A fault, and the nodes that are told of it.
struct InjectionPlan: Sendable {
    let order: FaultOrder
    let actor: NodeRecord?
    var nodes: [NodeRecord]
    let all: [NodeRecord]
    var colluders: Colluders<Address>?
    let id: UInt64 = .random(in: 1..<1 << 48)

    func request(at height: Height, onlyChecking: Bool) -> FaultRequest {
        var request: FaultRequest = .init(fault: order.fault.rawValue)
        (request.level, request.height, request.seed) = (
            order.level ?? order.custom?.level, .absolute(height), order.seed
        )
        (request.actor, request.isOnlyChecking) = (actor?.address, onlyChecking)
        request.round = order.round ?? order.custom.map { $0.round ?? 0 }
        let own: [String] = ["height", "level", "round"]
        request.edits = order.custom?.settings.filter { !own.contains($0.key.lowercased()) } ?? [:]
        (request.account, request.censors) = (order.censorship?.account, order.censorship?.censors ?? [])
        (request.id, request.isFlexible, request.repeats) = (id, order.height.isFlexible, order.repeats)
        request.colluders = colluders
        request.absent = all.filter { !nodes.contains($0) }.map(\.address)
        return request
    }
}
