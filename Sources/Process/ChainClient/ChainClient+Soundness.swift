public import ChainAccess
import JSON
import NodeAPI

extension ChainClient {
    private static let soundnessTimeout = Duration.seconds(2)

    /// Throws if one of `nodes` has stopped for a proven fault.
    ///
    /// All nodes are asked, because validators that have sealed an invalid block continue to respond as usual. It also
    /// throws if none responds.
    public static func requireSoundChain(at nodes: [RPCAddress]) async throws(ChainError) {
        guard try await haltVerdict(at: nodes, within: soundnessTimeout).get() else { return }
        throw .failed(
            "the council has sealed an invalid block, so results on this chain cannot be trusted",
            reason: String(InclusionObstacle.haltAdvice.dropLast()))
    }

    /// Whether one of `nodes` says that it has stopped for a proven fault. False does not show that the chain is sound.
    public static func hasHalted(at nodes: [RPCAddress], within timeout: Duration? = nil) async -> Bool {
        await haltVerdict(at: nodes, within: timeout ?? soundnessTimeout) == .success(true)
    }

    /// A failure if no node responds.
    package static func haltVerdict(at nodes: [RPCAddress], within timeout: Duration) async -> Result<Bool, ChainError>
    {
        await withTaskGroup(of: Result<Bool, ChainError>.self) { group in
            for node in nodes { group.addTask { await hasStopped(node, within: timeout) } }
            var verdict: Result<Bool, ChainError> = .failure(.unavailable(reason: "no node URL was given"))
            for await answer in group {
                if case .success = verdict, answer != .success(true) { continue }
                verdict = answer
            }
            return verdict
        }
    }

    private static func hasStopped(_ node: RPCAddress, within timeout: Duration) async -> Result<Bool, ChainError> {
        do throws(ChainError) {
            return .success(
                try await NodeSelector.client(node, timeout: timeout).result(of: CouncilAPI.status()).stopped != nil)
        } catch {
            // The shards' router shows only what is final.
            return error.rejection == .unknownMethod ? .success(false) : .failure(error)
        }
    }
}
