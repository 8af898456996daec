internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import FaultCatalog
internal import IncidentClient
internal import Incidents
internal import JSON
package import Misconduct
package import NodeAPI
internal import Plans
internal import Primitives

// Scheduling a fault on all nodes while the chain advances.
extension FaultLab {
    /// For a relative height: a fast chain may reach the block before all nodes know of the fault.
    private static let attemptsMax: Height = 10
    private static let checkMargin: Height = 1_000

    private enum Attempt {
        case scheduled(Injection)
        /// The fault will not occur.
        case tooLate(for: Height, TestnetError)
    }

    /// Sends the order to the running nodes, so that each knows its part: the acting node commits the fault,
    /// and for level S a quorum skips its checks at that height.
    ///
    /// - Returns: The injection as the nodes have scheduled it, with its id and its height.
    package func inject(_ requested: Injection, at wish: HeightWish) async throws(TestnetError) -> Injection {
        var injection: Injection = requested
        injection.id = .random(in: 1...Injection.idMax)
        try await chooseAudience(of: &injection, at: wish)
        var informed: [NodeRecord] = []
        do throws(TestnetError) { return try await schedule(injection, at: wish, informing: &informed) } catch {
            // An order that any node has refused must not occur at the others.
            var kept: [String] = []
            for node in informed {
                do throws(TestnetError) {
                    _ = try await call(TestnetAPI.cancelInjections(injection.id), on: [node])
                } catch {
                    kept.append(node.name)
                }
            }
            guard !kept.isEmpty else { throw error }
            throw .operation(
                "\(error)",
                reason: "\(kept.enumeration) may still have the order; run \(network.command("inject --cancel"))")
        }
    }

    /// - Parameter informed: The nodes that may have accepted the order, even if this fails.
    private func schedule(_ injection: Injection, at wish: HeightWish, informing informed: inout [NodeRecord])
        async throws(TestnetError) -> Injection
    {
        var (failures, earliest): (Height, Height) = (0, 0)
        while true {
            let head: Height = try await head(of: audience(of: injection))
            let margin: Height = (1 << failures) - 1
            let height: Height = max(wish.height(from: head) + margin, earliest)
            guard height > head else { throw Self.cannotInject(at: height, "block \(head) is already sealed") }
            switch try await attempt(
                injection.moved(to: height), isFlexible: wish.isFlexible, after: head, informing: &informed)
            {
            case .scheduled(let scheduled): return scheduled
            case .tooLate(let missed, let error):
                (failures, earliest) = (failures + 1, missed + 1)
                guard failures < Self.attemptsMax, wish.isFlexible else { throw error }
            }
        }
    }

    /// Fills in its actor, and the nodes that do not get it.
    private func chooseAudience(of injection: inout Injection, at wish: HeightWish) async throws(TestnetError) {
        let diagnosis: Diagnosis = .init(await network.surveyor().ask(.status).survey)
        let chosen: InjectionAudience = try network.plan(
            from: diagnosis, orSay: "cannot inject \(injection.name)"
        ) { [injection] diagnosis throws(PlanRefusal) in
            try InjectionAudience(
                of: injection.fault, by: injection.actor ?? injection.colluders?.members.first,
                outlastsPartition: injection.censorship != nil || injection.custom?.messages.isEmpty == false,
                in: diagnosis)
        }
        let all: [Address] = network.record.nodes.map(\.address)
        injection.actor = chosen.actor
        injection.absent = all.filter { !chosen.responding.contains($0) }
        guard let preferred = chosen.preferred else { return }
        // Far enough ahead that the chain cannot overtake the check.
        var smaller: Injection = injection.moved(to: wish.height(from: (diagnosis.head ?? 0) + Self.checkMargin))
        smaller.absent = all.filter { !preferred.contains($0) }
        let check: FaultRequest = .init(smaller, isFlexible: wish.isFlexible, onlyChecking: true)
        if try await refusals(of: TestnetAPI.inject(check), at: audience(of: smaller)).isEmpty {
            injection.absent = smaller.absent
        }
    }

    private func audience(of injection: Injection) -> [NodeRecord] {
        network.record.nodes.filter { !injection.absent.contains($0.address) }
    }

    private func refusals(of request: RPCRequest<some Any>, at nodes: [NodeRecord]) async throws(TestnetError)
        -> [RPCRefusal]
    {
        try await together(nodes) { node throws(TestnetError) -> RPCRefusal? in
            let results: [Result<JSONValue, RPCRefusal>] = try await ask(node) { client throws(RPCClientError) in
                try await client.batch([request.raw])
            }
            return if case .failure(let refusal) = results[0] { refusal } else { nil }
        }.compactMap(\.self)
    }

    package func dryRun(_ injection: Injection) async throws(TestnetError) -> DryRunResult {
        guard let node = network.reachable(network.record.council).first else {
            throw network.unavailable("the council", network.record.council)
        }
        var request: FaultRequest = .init(injection.moved(to: 1), isFlexible: false, onlyChecking: false)
        // The node that is asked builds the block, once.
        request.actor = nil
        request.repeats = false
        return try await call(TestnetAPI.dryRun(request), on: [node])[0]
    }

    /// A random edit can be impossible to build. It is then only proposed, or loses one edit after the other.
    package func buildable(_ injection: Injection, keepingLevel: Bool) async throws(TestnetError) -> Injection {
        guard let drawn = injection.custom, drawn.editsBlock else { return injection }
        let proposed: FaultDefinition? = keepingLevel ? nil : drawn.proposed
        let smaller: [FaultDefinition] = drawn.reductions + drawn.reductions.flatMap(\.reductions)
        for definition in ([drawn, proposed].compactMap(\.self) + smaller) where definition.editsBlock {
            var candidate: Injection = injection
            candidate.custom = definition
            candidate.level = definition.level
            do throws(TestnetError) {
                _ = try await dryRun(candidate)
                return candidate
            } catch {
                guard case .unanswered(_, .refused) = error else { throw error }
            }
        }
        // The nodes say why it fails.
        return injection
    }

    private func attempt(
        _ injection: Injection, isFlexible: Bool, after head: Height, informing informed: inout [NodeRecord]
    ) async throws(TestnetError) -> Attempt {
        let nodes: [NodeRecord] = audience(of: injection)
        var height: Height = injection.height
        func send(to nodes: [NodeRecord], onlyChecking: Bool = false) async throws(TestnetError) -> [ScheduledFault] {
            let request: FaultRequest = .init(
                injection.moved(to: height), isFlexible: isFlexible, onlyChecking: onlyChecking)
            return try await call(TestnetAPI.inject(request), on: nodes)
        }
        do throws(TestnetError) {
            // If one node would refuse the order, none gets it.
            var previews: [ScheduledFault] = try await send(to: nodes, onlyChecking: true)
            // A chain that has advanced during the check will also advance while the nodes get the order.
            if isFlexible, case let now = try await self.head(of: nodes), now > head {
                height = max(height, now + 2 + 2 * (now - head))
                previews = try await send(to: nodes, onlyChecking: true)
            }
            // The initiator is last. If it is in time, so are all others, and if not, the block is valid.
            let initiator: [NodeRecord] = nodes.filter { $0.address == previews.first?.initiator }
            if let late = Self.lateness(in: previews) { return late }
            informed = nodes
            var responses: [ScheduledFault] = try await send(to: nodes.filter { !initiator.contains($0) })
            responses += try await send(to: initiator)
            if let late = Self.lateness(in: responses) { return late }
            var scheduled: Injection = injection.moved(to: responses.map(\.height).max() ?? height)
            scheduled.mayMove = responses.contains(where: \.mayMove)
            return .scheduled(scheduled)
        } catch {
            if isFlexible, try await activeHeight(of: nodes) >= height {
                return .tooLate(for: height, error)
            }
            guard case .unanswered(_, .refused(let refusal)) = error else { throw error }
            throw .operation(
                "cannot inject \(injection.name)",
                reason: try await absenceFromCouncil(injection) ?? explain(refusal.message))
        }
    }

    /// Nil unless the order names a validator that has left the council.
    private func absenceFromCouncil(_ injection: Injection) async throws(TestnetError) -> String? {
        guard let actor = network.record.council.first(where: { $0.address == injection.actor }),
            injection.fault.row.author != .ranger
        else { return nil }
        let council: Council = try await onChain { () throws(ChainError) in
            try await network.chainClient().council(sealing: .pending)
        }
        guard council.member(actor.address) == nil else { return nil }
        return "\(actor.name) was removed from the council, by a recovery or a vote; to add it again, run "
            + network.command("add validator \(actor.name)")
    }

    /// Nodes know only the addresses of the others, and not why they are absent.
    private func explain(_ refusal: String) -> String {
        let text: String = network.record.nodes.filter { network.presence(of: $0) != .running }.reduce(refusal) {
            text, node in
            text.replacing(node.address.short, with: "\(node.name) (\(network.presence(of: node).rawValue))")
        }
        return network.record.nodes.naming(text)
    }

    private static func lateness(in responses: [ScheduledFault]) -> Attempt? {
        guard let height = responses.first(where: \.isTooLate)?.height else { return nil }
        return .tooLate(for: height, cannotInject(at: height, "the block is already proposed"))
    }

    private static func cannotInject(at height: Height, _ reason: String) -> TestnetError {
        .operation("cannot inject at height \(height)", reason: reason)
    }

    private func head(of nodes: [NodeRecord]) async throws(TestnetError) -> Height {
        try await statuses(of: nodes).map(\.servedHeight).max() ?? 0
    }

    /// Those of the nodes that are in the latest era.
    private func statuses(of nodes: [NodeRecord]) async throws(TestnetError) -> [WatchReport] {
        let reports: [WatchReport] = try await call(CouncilAPI.status(), on: nodes)
        let entries: [Survey.Node] = zip(nodes, reports).map { node, report in
            var entry: Survey.Node = node.surveyEntry(.running)
            entry.status = report
            return entry
        }
        return Survey(entries).currentNodes.compactMap(\.status)
    }

    /// The highest block that is sealed or under way.
    private func activeHeight(of nodes: [NodeRecord]) async throws(TestnetError) -> Height {
        try await statuses(of: nodes).map { max($0.activeHeight, $0.headHeight) }.max() ?? 0
    }
}

extension FaultDefinition {
    package func resolved(in network: any NetworkView) throws(FaultFileError) -> FaultDefinition {
        try resolved(among: network.record.nodes.map { ($0.name, $0.address, $0.role == .council, $0.rewardAddress) })
    }
}
