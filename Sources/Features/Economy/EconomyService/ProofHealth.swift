import ABI
import Calls
import Chain
import ChainRPC
import EconomyAgents
import EconomyContracts
package import EthRPC
import FaultProofs
package import Health
import Incidents
import NodeAPI
import Primitives
import Validation

/// The health check for proofs that nobody has claimed. It reads the stakes, so it does not matter why a claim failed.
package func proofHealthChecks(_ context: RPCContext) async -> [HealthCheck] {
    guard case .own(let chain) = context.profile.rules, let economy = chain.rules.economy else { return [] }
    let (watch, count) = (await context.node.watchReport(), await context.node.rangerStatus().faultCount)
    let (head, now) = (context.chain.headHeight, context.rhythm?.clock() ?? 0)
    let rollback = watch.eras?.latest
    var check = HealthCheck(UnclaimedProof.checkName)
    // A ranger keeps no more proofs than these for its claims.
    let limit = StakingAgent.findsMax
    let records = await context.node.faults(from: max(0, count - limit), limit: limit).map(\.record)
    for record in records {
        let fault = record.fault
        guard watch.eras?.hasUndone(fault, among: records.lazy.map(\.fault)) != true else { continue }
        do {
            guard try await context.hasSeizableStake(fault, at: head), context.isDrill(record) != true else { continue }
        } catch {
            check.inconclusive = "cannot read the stakes: \(error)"
            continue
        }
        let block = max(fault.height, rollback?.height ?? 0)
        let time = max(record.firstSeenMilliseconds, rollback?.decidedAt ?? 0)
        let proof = UnclaimedProof(
            id: String(record.id.hex.prefix(10)), height: fault.height,
            age: (head - min(head, block), (now - min(now, time)) / 1_000))
        check.findings.append(proof.finding(claimDelay: economy.claimDelay))
    }
    return [check]
}

/// A ranger commits to its proof, and claims it after the claim delay.
package func proofBlockWaits(_ context: RPCContext) async -> [BlockWait] {
    guard case .own(let chain) = context.profile.rules, let economy = chain.rules.economy else { return [] }
    return await proofHealthChecks(context).flatMap(\.findings).map {
        BlockWait(subject: $0.subject, "the next step of its claim", blocks: economy.claimDelay)
    }
}

extension RPCContext {
    fileprivate func hasSeizableStake(_ fault: ProvenFault, at head: Height) async throws -> Bool {
        // A recovery may have removed the guilty validators at the height of their fault.
        var councils: [Council] = []
        for height in [fault.height, max(fault.height, 2) - 1] {
            if let sealers = await node.sealers(at: height) { councils.append(sealers.council) }
        }
        for address in fault.guilty {
            guard let member = councils.lazy.compactMap({ $0.member(address) }).first else { continue }
            let question = StakingABI.seizable.data((address, member.rewardAddress, fault.height))
            if try !StakingABI.seizable.decode(ask(SystemAddress.staking, question, at: head)).isZero { return true }
        }
        return false
    }
}
