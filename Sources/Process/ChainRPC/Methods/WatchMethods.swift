import Chain
import EthRPC
import FaultProofs
import JSON
import NodeAPI
import Primitives
import RPCServer
import Ranger

/// How the council and this node are doing, and what a fault means: council_status, council_scores,
/// ranger_explainFault.
func watchMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "council_status",
            "Returns whether this node is live and, if it has stopped, the reason, the signers at fault and what to "
                + "do. Also lists its connected and banned peers.",
            result: "object",
            .asking { _, writer in
                let report = await context.node.watchReport()
                writer.object { writer in
                    writer.name("headHeight")
                    writer.quantity(report.headHeight)
                    writer.name("halted")
                    if let reason = report.haltedBecause { writer.string(reason) } else { writer.null() }
                    writer.name("silentThrough")
                    writer.optionalQuantity(report.silentThrough)
                    writer.name("silentUntilHeard")
                    writer.addresses(report.silentUntilHeard)
                    writer.watchFields(report)
                    writer.name("peers")
                    writer.addresses(report.peers)
                    writer.name("banned")
                    writer.addresses(report.banned)
                    writer.name("clock")
                    writer.clock(report)
                }
            }),
        .asking(CouncilAPI.scores) { await context.node.scores() },
        RPCMethod(
            "ranger_explainFault",
            "Explains a fault in plain text: where execution diverged from the block, and who signed it.",
            [.required("id", .hash)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let id = try arguments.hash(0)
                guard var explanation = await context.node.explanation(of: id) else { return writer.null() }
                if let fault = await context.node.fault(id), context.isDrill(fault) == true {
                    explanation.advice = [
                        "No action is needed: this was a drill. The block was invalid on purpose, and its author has "
                            + "disclosed that."
                    ]
                }
                writer.explanation(explanation)
            }),
    ]
}

extension JSONWriter {
    fileprivate mutating func clock(_ report: WatchReport) {
        object { writer in
            writer.name("aheadMilliseconds")
            writer.quantity(UInt64(clamping: report.clockOffset))
            writer.name("behindMilliseconds")
            writer.quantity(min(report.clockOffset, 0).magnitude)
            writer.name("pendingOffsetMilliseconds")
            writer.number(Int(report.pendingClockOffset))
            writer.name("blocks")
            writer.string(report.clock.rhythm.name)
            writer.name("wentBackAt")
            writer.optionalQuantity(report.rolledBackAt)
        }
    }

    /// What council_status and ranger_status have in common.
    mutating func watchFields(_ report: WatchReport) {
        name("stopped")
        if let stopped = report.stopped { standstill(stopped, head: report.headHeight) } else { null() }
        name("archivedVotes")
        quantity(report.archivedVotes)
        name("archivedHeights")
        quantity(report.archivedHeights)
        name("keyClashes")
        array(report.keyClashes) { writer, clash in
            writer.object { writer in
                writer.name("node")
                writer.hex(clash.address)
                writer.name("first")
                writer.string(clash.first)
                writer.name("second")
                writer.string(clash.second)
                writer.name("count")
                writer.quantity(clash.count)
            }
        }
    }

    private mutating func standstill(_ stop: Standstill, head: Height) {
        beginObject()
        name("lastGoodHeight")
        quantity(stop.lastGood(head: head))
        name("height")
        quantity(stop.height)
        name("cause")
        string(stop.cause.rawValue)
        name("rule")
        string(stop.rule)
        name("block")
        hex(stop.block)
        name("fault")
        if stop.fault == .zero { null() } else { hex(stop.fault) }
        name("signers")
        addresses(stop.guilty)
        name("reason")
        string(stop.reason)
        name("advice")
        string(stop.advice)
        endObject()
    }

    fileprivate mutating func explanation(_ explanation: FaultExplanation) {
        beginObject()
        name("headline")
        string(explanation.headline)
        name("story")
        array(explanation.story) { writer, line in writer.string(line) }
        name("kind")
        string(explanation.kind.name)
        name("rule")
        string(explanation.rule)
        name("meaning")
        string(explanation.meaning)
        name("height")
        quantity(explanation.height)
        name("round")
        optionalQuantity(explanation.round)
        name("block")
        hex(explanation.block)
        name("transaction")
        if let found = explanation.transaction { transaction(found) } else { null() }
        name("divergence")
        if let found = explanation.divergence { divergence(found) } else { null() }
        name("changes")
        array(explanation.changes) { writer, change in writer.string(change.description) }
        name("expected")
        string(explanation.expected)
        name("found")
        string(explanation.found)
        name("sealed")
        bool(explanation.isSealed)
        name("signers")
        addresses(explanation.signers)
        name("statements")
        array(explanation.statements) { writer, line in writer.string(line) }
        name("advice")
        array(explanation.advice) { writer, line in writer.string(line) }
        name("text")
        array(explanation.lines) { writer, line in writer.string(line) }
        endObject()
    }

    private mutating func transaction(_ transaction: ExplainedTransaction) {
        beginObject()
        name("index")
        quantity(transaction.position)
        name("hash")
        hex(transaction.hash)
        name("from")
        optionalAddress(transaction.sender)
        name("to")
        optionalAddress(transaction.recipient)
        name("nonce")
        quantity(transaction.nonce)
        name("value")
        quantity(transaction.value)
        endObject()
    }

    private mutating func divergence(_ divergence: Divergence) {
        beginObject()
        name("account")
        hex(divergence.account)
        name("slot")
        if let slot = divergence.slot { quantity(slot) } else { null() }
        name("field")
        string(divergence.field)
        name("expected")
        string(divergence.expected)
        name("found")
        string(divergence.found)
        name("calls")
        array(divergence.calls) { writer, call in writer.string(call.description) }
        endObject()
    }

    private mutating func optionalAddress(_ address: Address?) {
        if let address { hex(address) } else { null() }
    }
}
