internal import ChainClient
internal import Configuration
package import JSON
package import Misconduct
internal import Primitives

// Scheduling a fault on all nodes while the chain advances.
extension FaultLab {
    /// For a relative height: a fast chain may reach the block before all nodes know of the fault.
    private static let attemptsMax: Height = 10

    private enum Attempt {
        case scheduled(Scheduled)
        /// The fault will not occur.
        case tooLate(for: Height, TestnetError)
    }

    /// Sends the order to every running node, so that each knows its part: the acting node commits the fault,
    /// and for level S a quorum skips its checks at that height.
    public func inject(_ order: FaultOrder) async throws(TestnetError) -> Scheduled {
        let nodes: [NodeRecord] = network.record.nodes.filter { network.isRunning($0) }
        let actor: NodeRecord? = try actor(of: order, among: nodes)
        if let actor, !nodes.contains(actor) { throw .notRunning(node: actor.name) }
        guard !nodes.isEmpty else { throw network.isDown }
        var (failures, earliest): (Height, Height) = (0, 0)
        while true {
            let head: Height = try await head(of: nodes)
            let margin: Height = (1 << failures) - 1
            let height: Height = max(order.height.height(from: head) + margin, earliest)
            guard height > head else { throw Self.cannotInject(at: height, "block \(head) is already sealed") }
            switch try await attempt(order, at: height, after: head, by: actor, telling: nodes) {
            case .scheduled(let scheduled): return scheduled
            case .tooLate(let missed, let error):
                (failures, earliest) = (failures + 1, missed + 1)
                guard failures < Self.attemptsMax, case .ahead = order.height else { throw error }
            }
        }
    }

    /// The response to `testnet_dryRun`.
    package func dryRun(_ order: FaultOrder) async throws(TestnetError) -> JSONTree {
        guard let node = network.record.council.first(where: network.isRunning) else { throw network.isDown }
        return try await call(.dryRun(order.request(at: 1, by: nil, false)), on: [node])[0]
    }

    private func attempt(
        _ order: FaultOrder, at wanted: Height, after head: Height, by actor: NodeRecord?, telling nodes: [NodeRecord]
    ) async throws(TestnetError) -> Attempt {
        var height: Height = wanted
        func send(to nodes: [NodeRecord], onlyChecking: Bool = false) async throws(TestnetError) -> [JSONTree] {
            try await call(.inject(order.request(at: height, by: actor, onlyChecking)), on: nodes)
        }
        do throws(TestnetError) {
            // If one node would refuse the order, none gets it.
            var previews: [JSONTree] = try await send(to: nodes, onlyChecking: true)
            // A chain that has advanced during the check will also advance while the nodes get the order.
            if case .ahead = order.height, case let now = try await self.head(of: nodes), now > head {
                height = max(height, now + 2 + 2 * (now - head))
                previews = try await send(to: nodes, onlyChecking: true)
            }
            // The initiator is last. If it is in time, so are all others, and if not, the block is valid.
            let initiator: [NodeRecord] = nodes.filter { $0.address == previews.first?["initiator"]?.address }
            if let late = Self.lateness(in: previews) { return late }
            var responses: [JSONTree] = try await send(to: nodes.filter { !initiator.contains($0) })
            responses += try await send(to: initiator)
            if let late = Self.lateness(in: responses) { return late }
            height = responses.compactMap { $0["height"]?.unsigned }.max() ?? height
            return .scheduled(
                Scheduled(
                    height: height, round: responses.compactMap { $0["round"]?.unsigned }.max() ?? 0,
                    level: responses.compactMap { $0["level"]?.text }.first ?? order.level ?? "",
                    isAtOnce: actor?.role == .ranger, actor: actor?.address, nodes: nodes.map(\.name)))
        } catch {
            guard case .ahead = order.height, try await self.head(of: nodes) >= height else { throw error }
            return .tooLate(for: height, error)
        }
    }

    private static func lateness(in responses: [JSONTree]) -> Attempt? {
        guard let height = responses.first(where: { $0["tooLate"] == true })?["height"]?.unsigned else { return nil }
        return .tooLate(for: height, cannotInject(at: height, "the block is already proposed"))
    }

    private static func cannotInject(at height: Height, _ reason: String) -> TestnetError {
        .operation("cannot inject at height \(height)", reason: reason)
    }

    private func head(of nodes: [NodeRecord]) async throws(TestnetError) -> Height {
        let heads: [Height] = try await together(nodes) { node throws(TestnetError) in
            try await ask(node) { client throws(RPCClientError) in try await client.height() }
        }
        return heads.max() ?? 0
    }

    /// Who is named; nil leaves it to the nodes. Of the rangers one lies: were it all, nobody would be left to ask.
    private func actor(of order: FaultOrder, among running: [NodeRecord]) throws(TestnetError) -> NodeRecord? {
        if let name = order.node { return try network.record.node(name) }
        return order.fault == "lying-ranger" ? running.first { $0.role == .ranger } : nil
    }
}

extension FaultOrder {
    /// The parameter of `testnet_inject`.
    fileprivate func request(at height: Height, by actor: NodeRecord?, _ onlyChecking: Bool) -> JSONTree {
        var request: [String: JSONTree] = [
            "fault": .string(fault), "height": .string(height.quantity), "seed": .string(seed.quantity),
        ]
        if let level { request["level"] = .string(level) }
        if let round { request["round"] = .string(round.quantity) }
        if let actor { request["node"] = .string(actor.address.hex) }
        if onlyChecking { request["check"] = .bool(true) }
        let own: [String] = ["height", "level", "round"]
        for (path, value) in custom?.settings ?? [:] where !own.contains(path.lowercased()) {
            request[path] = .string(value)
        }
        if let custom {
            (request["level"], request["round"]) = (
                .string(level ?? custom.level.rawValue), .string((round ?? custom.round ?? 0).quantity)
            )
        }
        return .object(request)
    }
}

extension FaultDefinition {
    package func resolved(in network: LocalNetwork) throws(FaultFileError) -> FaultDefinition {
        try resolved(among: network.record.nodes.map { ($0.name, $0.address, $0.role == .council) })
    }
}
