import Chain
import Coordination
import Incidents
import Node
import Primitives

// What users do before and during the attack: payments, cheat codes, requests to mine, and a rollback.
extension ColluderSimulation {
    private static let requestPeriod: Duration = .milliseconds(300)
    private static let oneBlock: Override.Change = .mine(step: nil, run: 0)

    var hasPaid: Bool { clients.allSatisfy { $0.isDone(in: lab.world) } }

    func hasMined(at index: Int) -> Bool {
        lab.world.machines[index].node?.pendingOverrides.contains(where: \.isMining) == false
    }

    /// The history of the chain before the attack.
    mutating func prepare() {
        let ranger: Int = lab.index(of: ColluderPlan.rangers[0])
        begin(.preparation)
        endOutages()
        if plan.events.prunesBeforeAttack {
            let hasPruned: Bool = pass { $0.lab.world.machines[ranger].disk.history.prunedHeight > 0 }
            if !hasPruned { return fail("no state was pruned before the attack") }
        }
        if let blocks = plan.events.earlyRollback {
            clients = [PayingClient(machines: lab.indices, witness: ranger, sequences: [PaymentLoad.common])]
            if !pass(until: \.hasPaid) { return fail("the payments before the attack were not confirmed") }
            stopUsers()
            let height: Height = max(
                lab.world.machines[ranger].chain.dropLast(blocks).last?.block.lastHeight ?? 0,
                lab.indices.map { lab.world.machines[$0].disk.history.window.oldest }.max() ?? 0)
            let order: LabRun.RollbackOrder = .init(height: height, machine: ranger, keepsTransactions: true)
            if let refusal = lab.rollBack(order, 0) { return fail(refusal) }
            count("rollback before the attack")
        }
        if let blocks = plan.events.commonRun {
            lab.world.submit(changes(toMine: blocks), to: ranger)
            count("run before the attack")
        }
        if plan.events.minesOnDemand { lab.world.submit([.miningMode(.onDemand), Self.oneBlock], to: ranger) }
        // A cheat code returns once every node has its block, and a validator with a restored disk must vote again.
        let isReady: Bool = pass { run in
            run.lab.indices.allSatisfy { index in
                let node: Node<SimulatedScheme>? = run.lab.world.machines[index].node
                return run.hasMined(at: index) && node?.votingSilence == nil && node?.tail.height == run.lab.head
            }
        }
        if !isReady { fail("the network is not ready for the attack: \(lab.diagnosis.text)") }
    }

    mutating func startUsers(of side: Int, at machines: [Int], witness: Int) {
        if plan.events.hasCheatCodes {
            let gift: Override.Change = .addedBalance(PaymentLoad.beneficiary(of: side), PaymentLoad.gift)
            gifts[side] = lab.world.submit([gift], to: witness)?.first
        }
        guard let load = plan.events.load else { return }
        let sequences: [PaymentLoad.Sequence] = load.sequences(of: side, hasGift: gifts[side] != nil)
        clients.append(PayingClient(machines: machines, witness: witness, sequences: sequences))
    }

    mutating func stopUsers() {
        clients = []
        miners = []
    }

    mutating func sendRequests() {
        guard lab.time >= nextRequest else { return }
        nextRequest = lab.time + Self.requestPeriod
        for client in clients { client.send(in: &lab.world) }
        for index in miners where plan.events.minesOnDemand && hasMined(at: index) && !lab.world.paused.contains(index)
        {
            lab.world.submit([Self.oneBlock], to: index)
        }
    }

    /// Together, the sides then have more pending cheat codes than a node takes from its clients.
    mutating func floodCheatCodes(at machines: [Int]) {
        guard plan.events.floodsCheatCodes else { return }
        let change: Override.Change = .addedBalance(SimulatedNetwork.address("flooded"), 1)
        for index in machines {
            while lab.world.submit([change], to: index) != nil {}
        }
        count("heal with full queues of cheat codes")
    }

    /// Requests the side's run, if it has one and this is its time.
    mutating func mineRun(of side: Int, at index: Int, isEarly: Bool) {
        guard let run = plan.events.runs[side], run.isEarly == isEarly else { return }
        lab.world.submit(changes(toMine: run.blocks), to: index)
    }

    /// What `anvil_mine` submits.
    private func changes(toMine blocks: UInt64) -> [Override.Change] {
        var schedule: MiningSchedule = .init(blocks: blocks, secondsBetween: nil, after: [])
        var changes: [Override.Change] = []
        while schedule.remaining > 0 {
            changes += schedule.nextBatch(
                chainLimit: .max, serviceLimit: nil, runStep: plan.events.minesOnDemand ? 1 : 0)
        }
        return changes
    }

    /// Requires that these machines get three more blocks.
    ///
    /// - Returns: The height that all of them have reached.
    @discardableResult
    mutating func awaitNewBlocks(at machines: [Int]) -> Height {
        let goal: Height = lab.head + 3
        miners = [machines[0]]
        let hasContinued: Bool = pass { run in
            machines.allSatisfy { run.lab.world.machines[$0].chain.lastHeight >= goal }
        }
        if !hasContinued { fail("the chain has not continued to block \(goal): \(lab.diagnosis.text)") }
        miners = []
        return goal
    }
}
