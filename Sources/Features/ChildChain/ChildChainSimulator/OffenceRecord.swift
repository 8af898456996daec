import ABI
import Chain
import EconomyContracts
import FaultProofs
import Primitives
import Simulator

/// The faults that were ordered on the root, and the invariants about slashing.
struct OffenceRecord: Sendable {
    private struct Offence {
        let era: UInt64
        let height: Height
        let offenders: [Address]
        /// Whether no ranger claims it any more, but a kept transaction may repeat an earlier claim.
        var isOptional: Bool = false
    }

    /// Those that no rollback has undone.
    private var offences: [Offence] = []
    private var lastRecovery: RecoveryRecord?

    mutating func add(at height: Height, by offenders: [Address]) {
        offences.append(Offence(era: lastRecovery?.era ?? 0, height: height, offenders: offenders))
    }

    /// A rollback undoes the faults in the discarded blocks. A recovery keeps those at the height of the invalid block.
    mutating func followRollback(of root: World) {
        guard let next = root.oracle.eras.latest, next != lastRecovery else { return }
        let era = lastRecovery?.era ?? 0
        let isRecovery =
            next.keepsTransactions
            && root.oracle.faults.contains {
                $0.fault.isSealed && ($0.fault.era, $0.fault.height) == (era, next.height + 1)
            }
        offences.removeAll {
            $0.height > next.height && !(next.keepsTransactions && ($0.era, $0.height) == (era, next.height + 1))
        }
        for index in offences.indices where offences[index].height > next.height && !isRecovery {
            offences[index].isOptional = true
        }
        lastRecovery = next
    }

    /// Each slashing needs an offence of its own.
    func violation(in totals: ChainTotals) -> Oracle.Violation? {
        let wrong = totals.slashings.first { slashing in
            totals.slashings.count { $0 == slashing }
                > offences.count { $0.height == slashing.height && $0.offenders.contains(slashing.validator) }
        }
        return wrong.map { .wronglySlashed($0.validator, height: $0.height) }
    }

    /// A validator that keeps its stake although the ranger has a proof of its offence.
    func unpunished(in root: World) -> Oracle.Violation? {
        guard root.genesis.rules.economy != nil else { return nil }
        let sight = root.sight()
        for (_, fault) in root.machines[root.ranger].disk.faults {
            let offence = offences.first { !$0.isOptional && ($0.era, $0.height) == (fault.era, fault.height) }
            for member in fault.guilty.compactMap(root.genesis.council.member)
            where offence?.offenders.contains(member.address) == true {
                let arguments = (member.address, member.rewardAddress, fault.height)
                let isDrill = !fault.isSealed && root.oracle.drills.contains { $0 == (member.address, fault.height) }
                if !isDrill, sight.read(StakingABI.seizable, arguments, of: SystemAddress.staking)?.isZero != true {
                    return .unpunished(member.address, height: fault.height)
                }
            }
        }
        return nil
    }
}
