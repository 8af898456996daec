import JSON
import NodeAPI
import Primitives
import RPCServer

/// subbridge_*: what scripts ask a service chain of Klaytn about its anchors. The methods that set up operators and their
/// bridges have no meaning here: letters are shown by proofs.
func subbridgeMethods(parent: (any ParentService)?) -> [RPCMethod] {
    let relayAccount = RPCMethod.Body.immediate { _, writer throws(RPCError) in
        if let account = try known(parent).relayAccount { writer.hex(account) } else { writer.null() }
    }
    return [
        RPCMethod(
            NetworkMethod.subbridge_getAnchoring, "Returns whether this node submits checkpoints to the parent chain.",
            result: "true or false", .immediate { _, writer in writer.bool(parent?.relayAccount != nil) }),
        RPCMethod(
            NetworkMethod.subbridge_getAnchoringPeriod,
            "Returns the number of blocks between checkpoints when no cross-chain message is pending.",
            result: "number",
            .immediate { _, writer throws(RPCError) in writer.number(Int(clamping: try known(parent).period)) }),
        RPCMethod(
            NetworkMethod.subbridge_getLatestAnchoredBlockNumber,
            "Returns the number of the last block checkpointed on the parent chain.",
            result: "number",
            .asking { _, writer throws(RPCError) in
                let link = try known(parent)
                do {
                    writer.number(Int(clamping: try await link.committedHeight()))
                } catch {
                    throw .server("cannot query the parent chain: \(error)")
                }
            }),
        RPCMethod(
            NetworkMethod.subbridge_getParentOperatorAddr,
            "Returns the account that pays for this node's transactions on the parent chain.",
            result: "address or null", relayAccount),
        RPCMethod(
            NetworkMethod.subbridge_getChildOperatorAddr,
            "Returns the account that pays for relaying messages from the parent chain to this chain.",
            result: "address or null", relayAccount),
    ]
}

private func known(_ parent: (any ParentService)?) throws(RPCError) -> any ParentService {
    guard let parent else { throw .server("this node has no parent chain configured") }
    return parent
}
