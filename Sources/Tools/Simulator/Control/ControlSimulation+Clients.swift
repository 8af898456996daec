import Chain
import Coordination
import Crypto
import Node
import Primitives
import Validation

/// A client makes one call at a time, each at any node.
struct ControlClient {
    enum Call {
        case transfer(change: Int)
        case cheatCode(change: Int)
        case snapshot
        case revert(rollback: Int, to: ControlSnapshot)
        case replay(rollback: Int, order: [Int])
        /// `batch` is the last override of the blocks that it waits for.
        case mine(MiningSchedule, from: Height, batch: UInt64?)
        case wait
        case finalWait
    }

    var callsLeft: Int
    var call: Call = .wait
    var machine: Int = 0
    var startedAt: Duration = .zero
    var plannedEra: Hash32?
}

struct ControlSnapshot {
    let height: Height
    let block: Hash32
    let pending: [Override.Change]
    let changes: Set<Int>
}

extension ControlSimulation {
    static let callsMax: Int = 12
    private static let callTimeout: Duration = .seconds(8)
    private static let senders: [AccountKey] = (0..<callsMax).map(SimulatedNetwork.wallet)
    /// Later ones pay more, so that a pool would reverse their order. The value is the number of the change.
    static let transfers: [Transaction] = senders.enumerated().map { number, key in
        let content: Transaction.Content = Transaction.Content(
            chainID: SimulatedNetwork.chainID, nonce: 0,
            maxPriorityFeePerGas: UInt256(UInt64(number + 1) * 1_000_000_000),
            maxFeePerGas: 100_000_000_000, gasLimit: 21_000, to: key.address, value: UInt256(UInt64(number)), data: [])
        return .signed(content, by: key)
    }
    static let origins: [SimulatedNetwork.Origin] = (1...5).map { count in
        var rules: ChainRules = SimulatedNetwork.origin(council: 1).spec.rules
        (rules.isForDevelopment, rules.features) = (true, [.overrides])
        return SimulatedNetwork.Origin(
            SimulatedNetwork.genesis(
                council: count, rules,
                senders.map { GenesisAccount(address: $0.address, balance: SimulatedNetwork.klay(1)) }))
    }

    /// The changes that a machine shows, in their order.
    private func visible(at machine: Int) -> [Int] {
        func numbers(_ overrides: [Override]) -> [Int] {
            overrides.compactMap { if case .storage(_, let slot, _) = $0.change { slot.asInt } else { nil } }
        }
        let disk: SimulatedMachine.Disk = world.machines[machine].disk
        let sealed: [Int] = disk.blocks.flatMap {
            numbers($0.block.extension.cheats.overrides) + $0.block.transactions.compactMap(\.value.asInt)
        }
        return sealed + numbers(disk.overrides).filter { !sealed.contains($0) }
    }

    mutating func beginNextCall(of client: Int) {
        guard clients[client].callsLeft > 0 else { return }
        let machine: Int = generator.oneOf(Array(world.machines.indices))
        guard let node = world.machines[machine].node, !node.isRollingBack, !world.paused.contains(machine) else {
            return agenda.plan(.nextCall(client: client), at: now + .milliseconds(200))
        }
        clients[client].callsLeft -= 1
        let (change, rollback): (Int, Int) = (history.changes.count, history.rollbacks.count)
        let call: ControlClient.Call =
            switch generator.pick(0...15) {
            case 0...4: .transfer(change: change)
            case 5...7: .cheatCode(change: change)
            case 8...10 where !snapshots.isEmpty: .revert(rollback: rollback, to: generator.oneOf(snapshots))
            case 8...12: .snapshot
            case 13: .replay(rollback: rollback, order: history.required(at: now).sorted())
            case 14:
                .mine(
                    MiningSchedule(
                        blocks: generator.pick(1...8), secondsBetween: 60, after: [.timeIncrease(seconds: 3_600)]),
                    from: node.tail.height, batch: nil)
            default: .wait
            }
        begin(call, of: client, at: machine)
    }

    mutating func begin(_ call: ControlClient.Call, of client: Int, at machine: Int) {
        clients[client] = ControlClient(
            callsLeft: clients[client].callsLeft, call: call, machine: machine, startedAt: now)
        world.log(
            "client \(client) calls \(call.name) at \(world.name(machine)), after \(history.changes.count) changes")
        switch call {
        case .transfer(let change):
            history.changes.append(ClientHistory.Change(requestedAt: now))
            world.offer(Self.transfers[change].envelope, at: machine)
            poll(client)
        case .cheatCode(let change):
            history.changes.append(ClientHistory.Change(requestedAt: now))
            _ = submit([.storage(SimulatedNetwork.counter, slot: UInt256(UInt64(change)), value: 1)], at: machine)
            start(
                .cheatCode(eraID: world.machines[machine].disk.eras.identity.genesis), for: client, withServices: false)
        case .snapshot: start(.snapshot, for: client, withServices: false)
        case .revert, .replay:
            history.rollbacks.append(
                ClientHistory.Discard(requestedAt: now, isHarmless: isQuiet && call.name == "replay"))
            start(.rollback, for: client, withServices: true)
        case .mine: start(.barrier, for: client, withServices: true)
        case .wait, .finalWait: start(.connectedBarrier, for: client, withServices: true)
        }
    }

    private mutating func submit(_ changes: [Override.Change], at machine: Int) -> UInt64? {
        guard let overrides = world.machines[machine].node?.numbered(changes) else { return nil }
        world.deliver(.overridden(overrides), to: machine)
        return overrides.last?.id
    }

    mutating func endCall(of client: Int, as outcome: String) {
        world.log("client \(client): \(outcome)")
        counts["\(clients[client].call.name) \(outcome)", default: 0] += 1
        agenda.plan(
            .nextCall(client: client), at: now + .milliseconds(generator.pick(1...(generator.chance(70) ? 3 : 300))))
    }

    /// For the calls that wait for a block.
    mutating func poll(_ client: Int) {
        let machine: Int = clients[client].machine
        if case .transfer(let change) = clients[client].call, world.machines[machine].isOn,
            visible(at: machine).contains(change)
        {
            history.changes[change].confirmedAt = now
            // It may be the only node that has the block yet.
            if generator.chance(15) { injectFailure(into: machine) }
            return endCall(of: client, as: "done")
        }
        if case .mine(_, _, let batch?) = clients[client].call,
            world.machines[machine].node?.height(ofOverride: batch) != nil
        {
            return start(.barrier, for: client, withServices: true)
        }
        let waited: Duration = now - clients[client].startedAt
        guard waited < Self.callTimeout else { return endCall(of: client, as: "incomplete") }
        agenda.plan(.poll(client: client), at: now + max(.milliseconds(2), waited / 20))
    }

    mutating func planRollback(of client: Int) -> OperationEvent {
        let machine: Int = clients[client].machine
        let head: Height = world.machines[machine].disk.store.tail.height
        var (depth, restoring): (Height, [Override.Change]?) = (generator.pick(0...head), nil)
        if case .revert(_, let snapshot) = clients[client].call {
            guard snapshot.height <= head, world.hash(at: snapshot.height, of: machine) == snapshot.block else {
                return .objected("the snapshot is gone")
            }
            (depth, restoring) = (head - snapshot.height, snapshot.pending)
        }
        guard
            let decision = world.decision(
                at: machine, back: depth, by: World.decider, keepsTransactions: restoring == nil)
        else { return .objected("halted") }
        clients[client].plannedEra = decision.recovery.identity(of: world.genesis.identity).genesis
        return .planned(RollbackPlan(decision, of: world.genesis.identity, restoring: restoring ?? [], removing: []))
    }

    // MARK: Checking results

    mutating func conclude(_ client: Int, with result: OperationResult, among members: [Int]) {
        let call: ControlClient.Call = clients[client].call
        if world.machines.contains(where: { refusedEras.contains($0.disk.eras.identity.genesis) }) {
            fail("a refused rollback has happened")
        }
        guard case .done(let confirmation) = result else {
            if call.name == "final wait" || (isQuiet && result != .refused("the snapshot is gone")) {
                fail("\(call.name) without failures: \(result)")
            }
            guard case .refused = result else { return endCall(of: client, as: "incomplete") }
            if let rollback = call.rollback {
                (history.rollbacks[rollback].endedAt, history.rollbacks[rollback].isHarmless) = (now, true)
            }
            // Two clients may have planned the very same record.
            if let era = clients[client].plannedEra, clients.count(where: { $0.plannedEra == era }) == 1 {
                refusedEras.append(era)
            }
            return endCall(of: client, as: "refused")
        }
        let present: [Int] = members.filter { member in !confirmation.absent.contains { $0.name == name(of: member) } }
        for index in present.compactMap(service) {
            let target: Position = confirmation.position
            let hasReached: Bool = services[index].seen.contains {
                $0.isInLaterEra(than: target) || ($0.eraID == target.eraID && $0.height >= target.height)
            }
            if !hasReached { fail("\(call.name) has returned before service \(index + 1) had read its result") }
        }
        if let rollback = call.rollback { history.rollbacks[rollback].endedAt = now }
        if check(client, confirmation, at: present.filter { service($0) == nil }) { endCall(of: client, as: "done") }
    }

    /// Returns whether the call is over.
    private mutating func check(_ client: Int, _ confirmation: OperationReceipt, at machines: [Int]) -> Bool {
        let (own, required): (Int, Set<Int>) = (
            clients[client].machine, history.required(at: clients[client].startedAt)
        )
        switch clients[client].call {
        case .transfer: preconditionFailure("a transfer starts no operation")
        case .cheatCode(let change):
            history.changes[change].confirmedAt = now
            require(
                history.required(at: now + .milliseconds(1)).intersection([change]), at: machines, after: "a cheat code"
            )
        case .snapshot:
            require(required, at: [own], after: "a snapshot")
            guard let node = world.machines[own].node, !node.isRollingBack else { break }
            let pending: [Override.Change] = node.pendingOverrides.filter { !$0.isMining }.map(\.change)
            snapshots.append(
                ControlSnapshot(
                    height: node.tail.height, block: node.tail.hash, pending: pending, changes: Set(visible(at: own))))
        case .revert(let rollback, let snapshot):
            guard history.isAlone(rollback) else { break }
            require(snapshot.changes, at: machines, after: "a revert")
            for machine in machines {
                let left: Set<Int> = history.forbidden(after: rollback, keeping: snapshot.changes).intersection(
                    visible(at: machine))
                if !left.isEmpty { fail("\(world.name(machine)) still shows changes \(left.sorted()) after a revert") }
            }
        case .replay(_, let order):
            for machine in machines where isQuiet && visible(at: machine).filter(order.contains) != order {
                fail("\(world.name(machine)) has replayed \(order) as \(visible(at: machine))")
            }
        case .mine(var schedule, let first, _):
            guard schedule.remaining > 0 else {
                for height in first..<max(first, confirmation.position.height)
                where isQuiet && height > first && height.isMultiple(of: Self.deadlinePeriod) {
                    if services.contains(where: { !$0.seen.contains { $0.height == height } }) {
                        fail("mining has passed the deadline at block \(height)")
                    }
                }
                break
            }
            let batch: [Override.Change] = schedule.nextBatch(
                chainLimit: MiningSchedule.sealedBlocksMax, serviceLimit: confirmation.blocksAllowed, runStep: 1)
            clients[client].call = .mine(schedule, from: first, batch: submit(batch, at: own))
            poll(client)
            return false
        case .wait, .finalWait: if confirmation.absent.isEmpty { require(required, at: machines, after: "a wait") }
        }
        return true
    }

    private mutating func require(_ changes: Set<Int>, at machines: [Int], after call: String) {
        for machine in machines {
            let missing: [Int] = changes.subtracting(visible(at: machine)).sorted()
            if !missing.isEmpty { fail("\(world.name(machine)) lacks changes \(missing) after \(call)") }
        }
    }
}

extension ControlClient.Call {
    fileprivate var name: String {
        switch self {
        case .transfer: "transfer"
        case .cheatCode: "cheat code"
        case .snapshot: "snapshot"
        case .revert: "revert"
        case .replay: "replay"
        case .mine: "time jump"
        case .wait: "wait"
        case .finalWait: "final wait"
        }
    }

    fileprivate var rollback: Int? {
        switch self {
        case .revert(let rollback, _), .replay(let rollback, _): rollback
        default: nil
        }
    }
}
