import Calls
package import Chain
import EconomyContracts
package import EthRPC
package import FaultProofs
import Governance
import Incidents
import JSON
import NIOCore
import NodeAPI
package import Primitives
import RPCServer
import Ranger
import Validation

/// ranger_*: what was found wrong, with the proofs.
func rangerMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        .asking(RangerAPI.faults) { page in
            let (start, limit) = context.listed(page)
            let reporter: (FaultRecord) -> FaultReport = await context.faultReporter()
            return await context.node.faults(from: start, limit: limit).map { position, record in
                var report: FaultReport = reporter(record)
                report.position = UInt64(position)
                return report
            }
        },
        RPCMethod(
            RangerAPI.fault.description,
            .asking { arguments, writer throws(RPCError) in
                guard let record = await context.node.fault(try arguments.parameters(of: RangerAPI.fault)) else {
                    return writer.null()
                }
                var report: FaultReport = await context.faultReporter()(record)
                (report.proof, report.evidence) = (record.proof, await context.node.evidence(of: record))
                // The response has the proof twice in hexadecimal, which can be twice the usual limit.
                writer.mayGrow(context.largeAnswers, "request one proof at a time")
                writer.value(report.json)
            }),
        .asking(RangerAPI.submitFault) { bytes throws(RPCError) in
            let bundle: FaultBundle
            do throws(ProofRejection) { bundle = try FaultBundle(checking: bytes) } catch {
                throw .invalidArgument(0, "\(error)")
            }
            let record: FaultRecord = try await context.node.submitFault(bundle)
            return await context.faultReporter()(record)
        },
        .asking(RangerAPI.conduct) { await context.conduct() },
    ] + verdictMethods(context)
}

/// The methods that a node also has if it follows the network of another client.
func verdictMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        // The findings are written as they were stored, perhaps by an earlier release.
        RPCMethod(
            RangerAPI.findings.description,
            .asking { arguments, writer throws(RPCError) in
                let (start, limit) = context.listed(try arguments.parameters(of: RangerAPI.findings))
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
        .asking(RangerAPI.verdict) { block throws(RPCError) in
            // Also above the head: a ranger follows headers past a block that it refused.
            var height = try context.height(of: block)
            if case .height(let asked) = block { height = asked }
            guard let height else { return nil }
            return await context.node.verdict(at: height)
        },
        .asking(RangerAPI.status) {
            var report: RangerReport = await context.node.rangerStatus()
            (report.condition, report.scores) = await (context.node.watchReport().condition, context.node.scores())
            return report
        },
    ]
}

/// A recovery discards the height of a fault, but does not undo the fault: its culprits can still be slashed.
private typealias FaultStanding = (isUndone: Bool, isDiscarded: Bool)

extension FaultRecord {
    /// Nil on a chain without drills.
    ///
    /// - Parameter storage: Reads a slot of the latest state.
    package func isDrill(under rules: ChainRules, storage: (Address, UInt256) throws -> UInt256) -> Bool? {
        guard rules.economy != nil else { return nil }
        guard !fault.isSealed, Drill.canExcuse(fault, under: rules), let proof = try? FaultProof(checking: proof)
        else { return false }
        return proof.accusedBlocks.contains { block in
            (try? storage(SystemAddress.rangers, Drill.slot(of: block))).map { !$0.isZero } ?? false
        }
    }
}

extension RPCContext {
    /// Whether the block that a fault is about was a drill, as far as its author has said so; nil where there are none.
    package func isDrill(_ record: FaultRecord) -> Bool? {
        guard case .own(let chain) = profile.rules else { return nil }
        return record.isDrill(under: chain.rules) { try self.chain.storage($0, $1, at: self.chain.headHeight) }
    }

    /// The account of each member of the council.
    func conduct() async -> [ValidatorConduct] {
        let scores: [ValidatorScore] = await node.scores()
        let records: [FaultRecord] = await node.faults(from: 0, limit: .max).map(\.record)
        guard !records.isEmpty, let standing = await faultStanding() else {
            return scores.map { ValidatorConduct($0, proven: nil) }
        }
        return scores.map { score in
            let latest: FaultRecord? = records.last {
                score.isMember && $0.fault.guilty.contains(score.validator) && !standing($0.fault).isUndone
                    && !mayBeDrill($0)
            }
            return ValidatorConduct(score, proven: latest.map(FaultReport.init))
        }
    }

    /// Also true while the author of a block with a wrong state root can still disclose it as a drill.
    private func mayBeDrill(_ record: FaultRecord) -> Bool {
        guard case .own(let chain) = profile.rules, let economy = chain.rules.economy else { return false }
        let fault: ProvenFault = record.fault
        let age: Height = self.chain.headHeight - min(self.chain.headHeight, fault.height)
        return !fault.isSealed && fault.rule == BlockRule.stateRoot.rawValue && age <= Drill.safety(economy)
            || isDrill(record) == true
    }

    /// Returns a function that reports a fault with what has become of it since it was proven.
    fileprivate func faultReporter() async -> (FaultRecord) -> FaultReport {
        let standing = await faultStanding()
        return { record in
            var report: FaultReport = .init(record)
            report.marks[.drill] = self.isDrill(record)
            guard let (isUndone, isDiscarded) = standing?(record.fault) else { return report.withoutStanding }
            report.marks[.undone] = isUndone
            report.isDiscarded = isDiscarded
            return report
        }
    }

    /// Tests what rollbacks have done to a fault; nil on a chain that others run.
    private func faultStanding() async -> ((ProvenFault) -> FaultStanding)? {
        guard case .own(let chain) = profile.rules, let eras = await node.watchReport().eras else { return nil }
        let sealed = await node.faults(from: 0, limit: .max).map(\.record.fault).filter(\.isSealed)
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
                !isPunished && eras.hasUndone(fault, among: known), eras.hasClosed(fault, among: sealed)
            )
        }
    }

    /// Which part of a list two arguments mean: where it begins, and how many at most.
    fileprivate func listed(_ page: (start: UInt64?, limit: UInt64?)) -> (start: Int, limit: Int) {
        (Int(clamping: page.start ?? 0), Int(min(page.limit ?? .max, UInt64(limits.faultsListedMax))))
    }
}
