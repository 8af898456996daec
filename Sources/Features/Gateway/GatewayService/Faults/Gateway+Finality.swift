import GatewayAgents
import JSON
import Primitives
import RPCServer

// Remembers which block clients have seen as finalized, so that no reorganization replaces it.
extension Gateway {
    /// The chain without a lag of its head, with the meaning that `safe` and `finalized` have for this call.
    func view(for call: GatewayCall) async throws(RPCError) -> LaggingView {
        let (actual, tags): (Height, [String]) = (try await servedHeight(), LaggingView.finalityTags(of: call))
        guard let final = finalizedHeight(at: actual) else {
            var heights: [String: Height] = [:]
            for tag in tags { heights[tag] = try await lookUpHeight("eth_getBlockByNumber", .string(tag), false) }
            noteFinalized(heights["finalized"])
            return LaggingView(actual: actual, finality: .upstream(heights))
        }
        if !tags.isEmpty {
            noteFinalized(final)
            if final < actual {
                struck.formUnion(schedule.rules.filter { $0.fault == .finalityLag }.map(\.description))
            }
        }
        return LaggingView(actual: actual, finality: .delayed(by: schedule.finalityLag(at: age), atMost: final))
    }

    /// Notes the finalized block of a request that the upstream has answered unchanged.
    func noteFinality(of request: GatewayRequest, in reply: GatewayReply) async throws(RPCError) {
        guard request.calls.contains(where: { LaggingView.finalityTags(of: $0).contains("finalized") }),
            case let results = reply.responses.compactMap({ $0["result"] }), !results.isEmpty
        else { return }
        if request.calls.count == 1, request.calls[0].traits.anchor == .parameter(0), let height = results[0].height {
            return noteFinalized(height)
        }
        noteFinalized(try await lookUpHeight("eth_getBlockByNumber", "finalized", false))
    }

    private func noteFinalized(_ height: Height?) { chain.finalized = max(chain.finalized, height ?? 0) }

    /// The block that a result names, or nil if the upstream knows none. The call is made as a client would make it,
    /// because a network that imitates anvil delays finality only for those.
    func lookUpHeight(_ method: String, _ parameters: JSONValue...) async throws(RPCError) -> Height? {
        let call = GatewayCall(["jsonrpc": "2.0", "id": 1, "method": .string(method), "params": .array(parameters)])
        let reply: GatewayReply = try await forward(GatewayRequest(call))
        guard !reply.isThrottled else { throw .busy }
        guard !reply.isNodesFailure, let response = reply.responses.first else {
            throw .server("the upstream has failed to answer \(method), with HTTP status \(reply.status)")
        }
        return response["result"]?.height
    }
}
