import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Node
import Plans
import Primitives
import Ranger
import Simulator

// The operator follows the advice of `status`. It sees only what nodes report, so a problem that no health check finds
// is never repaired.
extension CombinedSimulation {
    static let responseMilliseconds: ClosedRange<UInt64> = 0...2_500
    /// Enough to request missing blocks.
    private static let relayerFunds = SimulatedNetwork.klay(20)

    mutating func repair() {
        recoverRoot()
        fundAgents()
        for link in links where !operations.registering.contains(link.level) && !isHealthy(link) {
            if nextRegistrationStep(of: link) != nil { operations.registering.append(link.level) }
        }
        for link in links where operations.registering.contains(link.level) {
            operations.lastDisturbance = now
            guard let (level, call) = nextRegistrationStep(of: link) else {
                operations.registering.removeAll { $0 == link.level }
                continue
            }
            if let call, generator.chance(60) { worlds[level].send(call, gas: 4_000_000, from: TreeAccounts.founder) }
        }
    }

    /// `recover`, `recover --keep-validators`, or a rollback to before the invalid block.
    private mutating func recoverRoot() {
        guard !worlds[0].stoppedMachines.isEmpty else { return operations.recoveryTime = nil }
        let time = operations.recoveryTime ?? now + .milliseconds(generator.pick(Self.responseMilliseconds))
        (operations.recoveryTime, operations.lastDisturbance) = (time, now)
        guard now >= time else { return }
        guard !generator.chance(20) else {
            if rollBack(.revert, blocks: generator.pick(0...3)) { worlds[0].log("operator: revert") }
            return
        }
        // Two records for the same era would compete.
        guard !operations.started.contains(where: { $0.kind.isRollback }) else { return }
        let era: ChainIdentity = worlds[0].oracle.eras.identity
        do {
            let plan: RecoveryPlan = try worlds[0].recoveryPlan(RecoveryRequest(keepsValidators: !generator.chance(50)))
            guard worlds[0].carryOut(plan) else { return }
            track(.recover, on: 0, within: 1) { $0.oracle.eras.identity != era }
            worlds[0].log("operator: recover, removing \(plan.removed.count.counted("validator"))")
        } catch {
            // The operator tries again.
            worlds[0].log("operator: recover is refused: \(error.reason)")
        }
    }

    /// What `up` still has to do for a child: a call and its chain, or no call while it waits. Nil if nothing.
    private func nextRegistrationStep(of link: SimulatedLink) -> (level: Int, call: ContractCall?)? {
        let (level, child) = (link.level - 1, worlds[link.level].genesis)
        let (parent, id) = (worlds[level].sight(), child.rules.chainID)
        guard parent.read(RegistryABI.rangers, id, of: SystemAddress.chainRegistry) != nil else {
            if parent.account(TreeAccounts.founder.address).balance >= TreeAccounts.childStake {
                let data = RegistryCall.register(child, window: plan.challengePeriod, rangers: [link.endorser])
                return (level, .registry(data, value: TreeAccounts.childStake))
            }
            return deposit(TreeAccounts.childStake, for: TreeAccounts.founder.address)
        }
        return level > 0 && !parent.isFrozen(id) && parent.account(link.endorser).balance.isZero
            ? deposit(Self.relayerFunds, for: link.endorser) : nil
    }

    /// A deposit on the root's child, unless that is unregistered or one is in transit.
    private func deposit(_ amount: UInt256, for account: Address) -> (level: Int, call: ContractCall?) {
        let (root, child) = (worlds[0].genesis.rules.chainID, worlds[1].genesis.rules.chainID)
        let isInTransit = totals[0][child].sent.dropFirst(totals[1][root].opened).contains { $0.to == account }
        return (0, isInTransit || operations.registering.contains(1) ? nil : .transfer(amount, to: account, on: child))
    }
}
