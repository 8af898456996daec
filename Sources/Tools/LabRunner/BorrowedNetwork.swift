internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Coordination
internal import IncidentClient
internal import Incidents
internal import Lab
internal import Launcher
internal import LinkModel
internal import Plans
internal import Primitives

/// A network that exists before a scenario, and must be usable after it.
struct BorrowedNetwork: Sendable {
    let network: any NetworkView
    let scenario: Scenario

    /// For new blocks. A node that has sent false proofs gets none during the minute for which its peers ban it.
    private var timeout: Duration { .seconds(120) + scenario.blockTime * Self.settlingBlocks }
    /// A fault that has begun in one block is detected by the next.
    private static let settlingBlocks: Height = 2
    /// A wait for new blocks that takes this much longer than they should is reported.
    private static let quietWaitMax: Duration = .seconds(5)

    // MARK: Before

    /// Only reads from the network.
    ///
    /// - Throws: If the scenario cannot run here, or its verdict would not mean the same as on a new network.
    func requireSuitable(for manifest: TestnetManifest) async throws(TestnetError) {
        try refuse(
            scenario.steps.enumerated().compactMap { index, step in step.localNeed.map { "steps[\(index)] \($0)" } },
            "Leave out --rpc-url to run it on a new network")
        try refuse(network.hasParent ? ["the node belongs to a child chain"] : [], "Use a node of the root chain")
        let away: [NodeRecord] = network.record.nodes.filter { network.presence(of: $0) != .running }
        try refuse(away.map { "\($0.name) is \(network.presence(of: $0).rawValue)" }, "A scenario observes every node")
        try refuse(await differences(from: manifest), "Change the file, or leave out --rpc-url")
        if scenario.sendsTransactions { _ = try network.developmentKeys() }
        try refuse(network.linkFaults().isEmpty ? [] : ["links are disturbed"], "Run \(network.command("heal"))")
        if let fault = try await recovery()?.fault {
            try refuse([fault.reason], "Run \(network.command("recover --keep-validators"))")
        }
        try refuse(
            await unseated().map { "\($0.name) is not in the council" }, "Run \(network.command("add validator NAME"))")
        try refuse(await pendingFaults().map { "\($0) is pending" }, "Run \(network.command("inject --cancel"))")
    }

    /// What would end the fault that has halted the chain. Nil if there is none.
    private func recovery() async throws(TestnetError) -> RecoveryPlan? {
        try await NetworkRollback(network).plan(
            RecoveryRequest(keepsValidators: true), orSay: "cannot check for faults")
    }

    private func refuse(_ reasons: [String], _ advice: String) throws(TestnetError) {
        guard !reasons.isEmpty else { return }
        throw .operation(
            "cannot run \(scenario.name) on this network", reason: "\(reasons.joined(separator: "; ")). \(advice)")
    }

    private func differences(from manifest: TestnetManifest) async throws(TestnetError) -> [String] {
        let record: NetworkRecord = network.record
        var found: [String] = []
        for (role, nodes, names) in [
            ("validators", record.council, scenario.councilNames), ("rangers", record.rangers, scenario.rangerNames),
        ] where nodes.map(\.name) != names {
            let actual: String = nodes.isEmpty ? "none" : nodes.map(\.name).enumeration
            found.append("\(role): the scenario has \(names.enumeration), but the network has \(actual)")
        }
        // Where blocks come on request, the runner sets the pace.
        if record.blockTime != scenario.blockTime, try await !network.needsMining() {
            found.append(
                "blockTime: the scenario has \(scenario.blockTime.text), but the network has \(record.blockTime.text)")
        }
        if scenario.sendsTransactions, record.accounts.count < manifest.accounts {
            found.append(
                "accounts: the scenario has \(manifest.accounts), but the network has \(record.accounts.count)")
        }
        return try await found + network.differences(from: manifest)
    }

    private func unseated() async throws(TestnetError) -> [NodeRecord] {
        let members: [Address] = try await onChain { () throws(ChainError) in
            try await network.chainClient().council(sealing: .pending).members.map(\.address)
        }
        return network.record.council.filter { !members.contains($0.address) }
    }

    private func pendingFaults() async throws(TestnetError) -> [String] {
        try await together(network.record.nodes) { node throws(TestnetError) -> [InjectionRecord] in
            do throws(ChainError) { return try await network.client(node).injectionRecords(of: node.address) } catch {
                // The node allows no fault injection.
                guard error.rejection == .unknownMethod else { throw TestnetError(error) }
                return []
            }
        }.joined().filter { $0.status == .waiting }.map(\.fault).distinct
    }

    /// Waits until all nodes have new blocks, so that no fault is still in progress.
    ///
    /// - Returns: The recovery from the fault that has halted the chain instead.
    func settle(report: (String) -> Void) async throws(TestnetError) -> RecoveryPlan? {
        var goal: Height?
        var plan: RecoveryPlan?
        var reportAt: ContinuousClock.Instant? = .now + Self.quietWaitMax + scenario.blockTime * Self.settlingBlocks
        try await network.wait(
            within: timeout, every: .milliseconds(200), orSay: "not every node gets new blocks",
            "see \(network.command("status"))"
        ) { () async throws(TestnetError) in
            let running: [NodeRecord] = network.reachableNodes
            let diagnosis: Diagnosis = await network.diagnosis()
            goal = goal ?? diagnosis.head.map { $0 + Self.settlingBlocks }
            plan = try await recovery()
            let behind: [String] = running.map(\.name).filter { name in
                !diagnosis.current.contains { $0.name == name && $0.status?.headHeight ?? 0 >= goal ?? .max }
            }
            if let time = reportAt, time <= .now, !behind.isEmpty {
                report("waiting for new blocks at \(behind.enumeration); see \(network.command("status"))")
                reportAt = nil
            }
            return plan != nil || (!running.isEmpty && behind.isEmpty)
        }
        return plan
    }

    // MARK: After

    /// Ends the scenario's faults. Its transactions and its votes on parameters stay.
    ///
    /// - Returns: What has failed.
    func restore(hooks: ScenarioHooks, report: (String) -> Void) async -> [String] {
        let kinds: Set<Disruption.Kind> = Set(scenario.steps.compactMap(\.disruption.kind))
        var failures: [String] = []
        func attempt(after causes: Set<Disruption.Kind>, _ work: () async throws -> Void) async {
            guard !kinds.isDisjoint(with: causes) else { return }
            do {
                try await network.refresh()
                try await work()
            } catch { failures.append("the network was not restored: \(error.readableDescription)") }
        }
        await attempt(after: [.inject, .skew]) { _ = try await FaultLab(network).callOff() }
        await attempt(after: [.partition, .delay, .lose]) { try await Links(network).heal() }
        await attempt(after: [.inject, .skew, .partition, .delay, .lose]) {
            guard let plan = try await settle(report: report) else { return }
            report("restoring the network: roll back to block \(plan.height)")
            _ = try await NetworkRollback(network).carryOut(plan)
        }
        await attempt(after: [.inject, .recover, .remove]) {
            for node in try await unseated() {
                report("restoring the network: \(CouncilMotion.add(node.name))")
                try await hooks.decide(.add(node.name), on: network)
            }
        }
        return failures.distinct
    }
}

extension Scenario {
    /// A recovery may remove validators, which are voted in again at the end.
    fileprivate var sendsTransactions: Bool {
        traffic != .none
            || steps.contains { step in
                [.send, .add, .remove, .vote, .recover, nil].contains(step.disruption.kind)
                    || step.expectations.contains { if case .feature = $0.what { true } else { false } }
            }
    }
}

extension Scenario.Step {
    /// What it needs besides JSON-RPC through one node, or nil.
    fileprivate var localNeed: String? {
        switch disruption {
        case .partition where !disruption.colluders.isEmpty: "(\(disruption)) starts processes"
        case .kill, .start, .pause, .resume, .restart, .twin, .tearVoteLog, .vote(.addNew):
            "(\(disruption)) needs control of the nodes' processes and files"
        case .feature(let term) where (term.body as? any ScenarioAction)?.startsProcesses == true:
            "(\(disruption)) starts processes"
        case .garbageFrames, .oversizeFrame, .flood, .hugeRequest: "(\(disruption)) needs the node's own ports"
        case .nothing, .inject, .skew, .cancel, .partition, .delay, .lose, .heal, .recover, .rewind, .snapshot, .send,
            .vote, .feature:
            expectations.contains { if case .alive = $0.what { true } else { false } }
                ? "expects alive, which measures the memory of a process" : nil
        }
    }
}
