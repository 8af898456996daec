import Primitives

/// subbridge_*: what scripts ask a service chain of Klaytn about its anchors. The methods that set up operators and their
/// bridges have no meaning here: letters are shown by proofs.
func subbridgeMethods(_ context: RPCContext) -> [RPCMethod] {
    let relayAccount = RPCMethod.Body.immediate { _, writer throws(RPCError) in
        if let account = try context.knownParent().relayAccount { writer.hex(account) } else { writer.null() }
    }
    return [
        RPCMethod(
            "subbridge_getAnchoring", "Whether this node commits to the blocks of its chain at the parent.",
            result: "true or false", .immediate { _, writer in writer.bool(context.parent?.relayAccount != nil) }),
        RPCMethod(
            "subbridge_getAnchoringPeriod", "Blocks from one commitment to the next, where no letter waits.",
            result: "number",
            .immediate { _, writer throws(RPCError) in writer.number(Int(clamping: try context.knownParent().period)) }),
        RPCMethod(
            "subbridge_getLatestAnchoredBlockNumber", "The last block that this chain has committed to at its parent.",
            result: "number",
            .asking { _, writer throws(RPCError) in
                let parent = try context.knownParent()
                do {
                    writer.number(Int(clamping: try await parent.committedHeight()))
                } catch {
                    throw .server("the chain above: \(error)")
                }
            }),
        RPCMethod(
            "subbridge_getParentOperatorAddr", "The account by which this node pays for what it carries to the parent.",
            result: "address or null", relayAccount),
        RPCMethod(
            "subbridge_getChildOperatorAddr", "The account by which this node pays for what it brings from the parent.",
            result: "address or null", relayAccount),
    ]
}

extension RPCContext {
    fileprivate func knownParent() throws(RPCError) -> any ParentService {
        guard let parent else { throw .server("this node knows of no chain above its own") }
        return parent
    }
}
