import Calls
import Chain
import EconomyContracts
package import EthRPC
package import FaultProofs
import Governance
import JSON
import NIOCore
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Validation

/// ranger_*: what was found wrong, with the proofs.
func rangerMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "ranger_getFaults", "Returns the proven faults, oldest first.",
            [.optional("start", .quantity), .optional("limit", .quantity)], result: "array of faults",
            .asking { arguments, writer throws(RPCError) in
                let (start, limit) = try context.listed(arguments)
                let faults = await context.node.faults(from: start, limit: limit)
                let standing = await context.faultStanding()
                writer.beginArray()
                for fault in faults {
                    writer.fault(fault, isDrill: context.isDrill(fault), standing: standing?(fault.fault))
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            "ranger_getFault",
            "Returns a fault with its proof. The evidence field is a file that anyone can verify with the genesis "
                + "file.",
            [.required("id", .hash)], result: "fault or null",
            .asking { arguments, writer throws(RPCError) in
                guard let found = await context.node.fault(try arguments.hash(0)) else { return writer.null() }
                let standing = await context.faultStanding()?(found.fault)
                writer.fault(
                    found, isDrill: context.isDrill(found), standing: standing,
                    evidence: await context.node.evidence(of: found))
            }),
        RPCMethod(
            "ranger_findings",
            "Returns the discrepancies found on an external network that this node follows, oldest first. Null on "
                + "other nodes.",
            [.optional("start", .quantity), .optional("limit", .quantity)], result: "array of findings or null",
            .asking { arguments, writer throws(RPCError) in
                let (start, limit) = try context.listed(arguments)
                guard let findings = await context.node.findings(from: start, limit: limit) else {
                    return writer.null()
                }
                writer.beginArray()
                for finding in findings {
                    writer.written(ByteBuffer(bytes: finding))
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            "ranger_verdict", "Returns this node's verdict from re-executing a block.",
            [.required("block", .blockOrHash)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                // Also above the head: a ranger follows headers past a block that it refused.
                let reference = try arguments.blockOrHash(0)
                var height = try context.height(of: reference)
                if case .height(let asked) = reference { height = asked }
                guard let height else { return writer.null() }
                writer.verdict(await context.node.verdict(at: height))
            }),
        RPCMethod(
            "ranger_status", "Returns how far this node has validated the chain.", result: "object",
            .asking { _, writer in
                writer.ranger(
                    await context.node.rangerStatus(), await context.node.watchReport(), await context.node.scores())
            }),
    ]
}

/// A recovery discards the height of a fault, but does not undo the fault: its culprits can still be slashed.
typealias FaultStanding = (isUndone: Bool, isDiscarded: Bool)

extension RPCContext {
    /// Whether the block that a fault is about was a drill, as far as its author has said so; nil where there are none.
    package func isDrill(_ record: FaultRecord) -> Bool? {
        guard case .own(let chain) = profile.rules, chain.rules.economy != nil else { return nil }
        guard !record.fault.isSealed, Drill.canExcuse(record.fault, under: chain.rules),
            let proof = try? FaultProof(checking: record.proof)
        else { return false }
        return proof.accusedBlocks.contains { block in
            let word = try? self.chain.storage(SystemAddress.rangers, Drill.slot(of: block), at: self.chain.headHeight)
            return word.map { !$0.isZero } ?? false
        }
    }

    /// Tests what rollbacks have done to a fault; nil on a chain that others run.
    fileprivate func faultStanding() async -> ((ProvenFault) -> FaultStanding)? {
        guard case .own(let chain) = profile.rules, let eras = await node.watchReport().eras else { return nil }
        let sealed = await node.faults(from: 0, limit: limits.faultsListedMax).map(\.fault).filter(\.isSealed)
        let isChild = chain.rules.parent != nil
        return { fault in
            let known = sealed + [fault]
            // A parent that punishes a child rolls it back to a checkpoint, which can be far below the invalid block.
            // Unlike a restored snapshot or a rollback with the root, that keeps the transactions.
            let next = eras.decisions.first { $0.recovery.era > fault.era }?.recovery
            let isPunished =
                isChild && next?.keepsTransactions == true
                && known.contains { $0.isSealed && ($0.era, $0.height) == (fault.era, fault.height) }
            return (
                !isPunished && eras.hasUndone(fault, among: known), fault.recovery != eras.recovery(at: fault.height)
            )
        }
    }

    /// Which part of a list two arguments mean: where it begins, and how many at most.
    fileprivate func listed(_ arguments: Arguments) throws(RPCError) -> (start: Int, limit: Int) {
        let start = try arguments.readOptional(0, quantityArgument) ?? 0
        let limit = try arguments.readOptional(1, quantityArgument) ?? .max
        return (Int(clamping: start), Int(min(limit, UInt64(limits.faultsListedMax))))
    }
}

extension JSONWriter {
    /// `isDrill` is nil on a chain without an economy.
    mutating func fault(
        _ record: FaultRecord, isDrill: Bool? = nil, standing: FaultStanding? = nil, evidence: Bytes? = nil
    ) {
        beginObject()
        if let isDrill {
            name("drill")
            bool(isDrill)
        }
        if let standing {
            name("undone")
            bool(standing.isUndone)
            name("discarded")
            bool(standing.isDiscarded)
            name("sealed")
            bool(record.fault.isSealed)
        }
        name("id")
        hex(record.id)
        name("summary")
        string(record.fault.headline)
        name("kind")
        string(record.fault.kind.name)
        name("rule")
        string(record.fault.rule)
        name("height")
        quantity(record.fault.height)
        name("era")
        quantity(record.fault.era)
        name("round")
        if let round = record.fault.round { quantity(round) } else { null() }
        name("block")
        hex(record.fault.block)
        name("guilty")
        addresses(record.fault.guilty)
        name("expected")
        string(record.fault.expected)
        name("found")
        string(record.fault.found)
        name("firstSeen")
        quantity(record.firstSeenMilliseconds)
        name("proofSize")
        quantity(record.proof.count)
        if let evidence {
            name("proof")
            hex(record.proof)
            name("evidence")
            hex(evidence)
        }
        endObject()
    }

    mutating func verdict(_ report: VerdictReport) {
        beginObject()
        name("height")
        quantity(report.height)
        name("verdict")
        string(report.outcome.rawValue)
        name("explanation")
        string(report.explanation)
        name("fault")
        if let fault = report.fault { hex(fault) } else { null() }
        endObject()
    }

    fileprivate mutating func ranger(_ report: RangerReport, _ watch: WatchReport, _ scores: [ValidatorScore]) {
        beginObject()
        name("validatedHeight")
        quantity(report.validatedHeight)
        name("followedHeight")
        quantity(report.followedHeight)
        name("faults")
        quantity(report.faultCount)
        name("rejectedReports")
        quantity(report.rejectedReports)
        name("pendingEvidence")
        quantity(report.pendingEvidence)
        name("penalisedPeers")
        quantity(report.penalisedPeers)
        name("halted")
        if let reason = watch.haltedBecause { string(reason) } else { null() }
        watchFields(watch)
        name("scores")
        array(scores) { writer, score in writer.value(score.json) }
        endObject()
    }
}
