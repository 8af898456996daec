import EthRPC
import FaultProofs
import Incidents
import NodeAPI
import RPCServer

/// How the council and this node are doing, and what a fault means: council_status, council_scores,
/// ranger_explainFault.
func watchMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        .asking(CouncilAPI.status) { await context.node.watchReport() },
        .asking(CouncilAPI.scores) { await context.node.scores() },
        .asking(RangerAPI.explainFault) { id in
            guard var explanation = await context.node.explanation(of: id) else { return nil }
            if let fault = await context.node.fault(id), context.isDrill(fault) == true {
                explanation.advice = [
                    "No action is needed: this was a drill. The block was invalid on purpose, and its author has "
                        + "disclosed that."
                ]
            }
            return ExplanationReport(explanation)
        },
        .asking(RangerAPI.badBlocks) { await context.node.badBlocks() },
    ]
}
