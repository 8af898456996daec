public import ChainAccess
import JSON

extension ChainClient {
    private static let soundnessTimeout = Duration.seconds(2)

    /// Throws if one of `nodes` has stopped for a proven fault.
    ///
    /// All nodes are asked, because validators that have sealed an invalid block continue to respond as usual. A node
    /// that does not respond is ignored.
    public static func requireSoundChain(at nodes: [RPCAddress]) async throws(ChainError) {
        guard await hasHalted(at: nodes) else { return }
        throw .failed(
            "the council has sealed an invalid block, so results on this chain cannot be trusted",
            reason: "`firetower status` shows the fault. `firetower recover` resumes a root chain from its last valid "
                + "block, and a child chain is rolled back or frozen by its parent")
    }

    /// Whether one of `nodes` has stopped for a proven fault.
    public static func hasHalted(at nodes: [RPCAddress], within timeout: Duration? = nil) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            for node in nodes { group.addTask { await hasStopped(node, within: timeout ?? soundnessTimeout) } }
            return await group.contains(true)
        }
    }

    private static func hasStopped(_ node: RPCAddress, within timeout: Duration) async -> Bool {
        let client = NodeSelector.client(node, timeout: timeout)
        return (try? await client.results(of: [RPCRequest.liveness]))?[0]["stopped"]?.isNull == false
    }
}
