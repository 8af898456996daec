internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Coordination
internal import IncidentClient
internal import Incidents
package import Plans
package import Primitives
internal import Waiting

// Reads the facts for a `RecoveryPlan` from processes.
extension NetworkRollback {
    private static let proofTimeout: Duration = .seconds(5)

    /// Waits a moment for proofs that the nodes are still building.
    ///
    /// - Returns: Nil if there is nothing to recover from.
    package func plan(_ request: RecoveryRequest, orSay complaint: String = "cannot recover")
        async throws(TestnetError) -> RecoveryPlan?
    {
        var facts: RecoveryFacts = try await survey(for: request)
        // No single node's event says that all have finished.
        let poll: Poll = .init(every: .milliseconds(20), atMost: Self.proofTimeout)
        while !facts.isComplete(for: request), await poll.next() { facts = try await survey(for: request) }
        return try network.plan(from: facts.diagnosis, orSay: complaint) { _ throws(PlanRefusal) in
            try RecoveryPlan(request, facts)
        }
    }

    package func plan(rollingBackTo height: Height, keepsTransactions: Bool) async throws(TestnetError) -> RecoveryPlan
    {
        let facts: RecoveryFacts = await survey()
        return try network.plan(from: facts.diagnosis, orSay: "cannot roll back") { _ throws(PlanRefusal) in
            try RecoveryPlan(rollingBackTo: height, keepsTransactions: keepsTransactions, facts)
        }
    }

    /// The command that recovers this network; nil if no node has halted because of a fault, and for a child chain,
    /// whose parent decides.
    public func recoveryAdvice() async -> String? {
        guard !network.hasParent else { return nil }
        do {
            return try await plan(RecoveryRequest(keepsValidators: true))?.fault?.advice(command: network.command)
        } catch {
            return "\(error)"
        }
    }

    /// A validator that an outdated roster lacks is named by its address.
    package func records(of validators: [Address]) -> [NodeRecord] {
        validators.map { address in
            network.record.nodes.first { $0.address == address }
                ?? NodeRecord(
                    name: address.hex, role: .council, address: address, rpc: .placeholder, listen: .placeholder)
        }
    }

    /// The nodes that a survey would ask, as of the last `refresh`.
    var surveyedNodes: [NodeRecord] { network.records(of: network.surveyor().askedNodes) }

    private func survey() async -> RecoveryFacts {
        var facts: RecoveryFacts = .init(await network.diagnosis())
        let nodes: [NodeFacts] = await network.nodeFacts(in: facts.diagnosis)
        facts.hasTwins = nodes.contains(where: \.hasTwins)
        for node in nodes { facts.headCouncils[node.address] = node.council.members }
        facts.isRelayed = network.launched == nil
        facts.follower = network.local?.follower
        return facts
    }

    private func survey(for request: RecoveryRequest) async throws(TestnetError) -> RecoveryFacts {
        var facts: RecoveryFacts = await survey()
        let diagnosis: Diagnosis = facts.diagnosis
        guard let leader = network.leader(in: diagnosis), request.needsProofs(in: diagnosis) else { return facts }
        let inquiry: NetworkInquiry = try FaultLab(network).inquiry()
        facts.proofs = try await onChain { () throws(ChainError) in try await inquiry.proofs(in: diagnosis) }
        let chain: ChainClient = network.chainClient(preferring: leader)
        for height in facts.accusedHeights {
            facts.blocks[height] = try await onChain { () throws(ChainError) in
                try await chain.summary(of: .height(height))?.hash
            }
        }
        return facts
    }
}
