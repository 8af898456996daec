internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Crypto
internal import Incidents
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Plans
internal import Primitives
internal import Waiting

// The steps of a scenario that change the chain.
extension LabHands {
    /// After a rollback, every node has this long to get the first new block.
    private static let rollbackTimeout = Duration.seconds(30)
    private static let pollInterval = Duration.milliseconds(20)

    /// Returns when every node has the first new block.
    func carryOut(_ plan: RecoveryPlan?, _ step: Int) async throws(TestnetError) {
        guard let plan else { throw .refused("cannot recover", reason: PlanRefusal.nothingToRecover.reason) }
        notebook.beginRollback()
        let height: Height = try await NetworkRollback(network).carryOut(plan).height
        let clients = network.record.nodes.map { network.client($0) }
        defer { for client in clients { client.close() } }
        try await network.wait(
            within: Self.rollbackTimeout, every: Self.pollInterval,
            orSay: "the nodes do not agree on block \(height + 1)",
            "run the scenario with --keep and read their logs"
        ) { () async throws(TestnetError) in
            var hashes: Set<Hash32?> = []
            for client in clients {
                // A node that does not respond is asked again.
                hashes.insert(try? await client.call(EthAPI.blockHash(at: height + 1)))
            }
            return hashes.count == 1 && !hashes.contains(nil)
        }
        notebook.endRollback(to: height, common: plan.common, byStep: step)
    }

    /// The highest block of the running nodes.
    func head() async throws(TestnetError) -> Height {
        guard let head = await network.diagnosis().head else { throw network.unavailable() }
        return head
    }

    /// Waits for the receipt until the scenario's timeout.
    func send(_ call: ContractCall, from sender: Int?, through node: String?) async throws(TestnetError) {
        let key: AccountKey = try network.developmentKeys()[sender ?? ScenarioNetwork.sender]
        let chain: ChainClient =
            if let node { network.chainClient(of: try network.record.node(node)) } else { try shared.client() }
        if let error = await error(of: { try await chain.send(call, from: key) }) {
            throw .operation("the transaction did not succeed", reason: error.readableDescription)
        }
    }

    /// Returns when the result is in force.
    func vote(for motion: CouncilMotion) async throws(TestnetError) {
        guard let error = await error(of: { try await hooks.decide(motion, on: network) }) else { return }
        if let refusal = error as? TestnetError, refusal.isRefusal { throw refusal }
        throw .operation("the vote did not pass", reason: error.readableDescription)
    }

    /// Runs `work` until the scenario's timeout.
    ///
    /// - Returns: Why it did not succeed, or nil.
    func error(of work: @escaping @Sendable () async throws -> Void) async -> (any Error)? {
        await withTaskGroup(of: (any Error)?.self) { group in
            group.addTask {
                do { try await work() } catch { return error }
                return nil
            }
            group.addTask {
                await pause(max(.zero, scenario.patience - notebook.now))
                return ScenarioTimeout()
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }
}

private struct ScenarioTimeout: Error, CustomStringConvertible {
    let description: String = "it did not finish within the scenario's timeout"
}
