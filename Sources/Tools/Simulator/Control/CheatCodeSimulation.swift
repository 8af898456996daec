import Chain
import Coordination
import Crypto
import EVM
import LinkModel
import Node
import Primitives
import Validation

/// One client sets balances, and sends and drops transactions, at any node. Validators are cut off, paused and restarted.
struct CheatCodeSimulation {
    private enum Failure {
        case partition, pause, crash
    }

    /// What the client has been told about a transaction.
    private enum Report {
        case accepted, dropped, uncertain
    }

    private static let callsMax: Int = 40
    private static let callTimeout: Duration = .seconds(3)
    private static let accounts: [Address] = (1...3).map { Address(word0: 7, word1: 7, word2: $0) }
    private static let addition: UInt256 = 1_000
    private static let transfers: [Transaction] = Array(ControlSimulation.transfers.prefix(8))

    private(set) var world: World
    private(set) var counts: [String: UInt64] = [:]
    private var generator: SeededGenerator
    private var failures: [(machine: Int, kind: Failure)] = []
    /// By account: the value of the latest successful call, and those of the incomplete calls after it.
    private var allowed: [[UInt256]] = accounts.map { _ in [0] }
    /// The balances that each account of a race may end with.
    private var raced: [[UInt256]] = []
    private var reports: [Report?] = transfers.map { _ in nil }
    /// What barriers would have waited for, and the node that has reported it.
    private var targets: [(position: Position, machine: Int, life: Int)] = []

    init(seed: Seed, keepsTrace: Bool) {
        generator = SeededGenerator(seed: seed.value ^ 0xd409)
        var scenario: SimulatedScenario = SimulatedScenario(seed: seed)
        scenario.council = generator.oneOf([4, 4, 5])
        scenario.transfers = 0
        scenario.safetyPhase = .seconds(100_000)
        scenario.blockTime = .seconds(2)
        scenario.initialMining = generator.oneOf([.byHand, .byHand, .onDemand, .configured])
        world = World(scenario, on: ControlSimulation.origins[scenario.council - 1])
        world.keepsTrace = keepsTrace
        world.keepsNotes = false
    }

    mutating func run() {
        pass(.seconds(1))
        for call in 1...Self.callsMax where world.oracle.violation == nil {
            let machine: Int = generator.oneOf(Array(world.machines.indices))
            let transfer: Int = generator.oneOf(Array(Self.transfers.indices))
            switch generator.pick(0...21) {
            case 0...2: injectFailure(into: machine)
            case 3: endFailures()
            case _ where !isServing(machine): break
            case 4...8: setBalance(to: UInt256(UInt64(call)), at: machine)
            case 20...21: raceAddition(with: UInt256(UInt64(call)), at: machine)
            case 9...12: send(transfer, at: machine)
            case 13...16: drop(from: transfer, at: machine)
            case 17...18: mine(at: machine)
            default: rollBack(at: machine)
            }
            pass(.milliseconds(generator.pick(2...(generator.chance(50) ? 12 : 300))))
        }
        endFailures()
        // A validator's round may have become long, and a transaction that a link has lost is sent again after 30 s.
        pass(.seconds(65))
        for _ in 1...3 {
            mine(at: 0)
            pass(.seconds(3))
        }
        for machine in world.machines.indices { check(machine) }
    }

    private mutating func pass(_ duration: Duration) {
        let end: Duration = world.now + duration
        _ = world.run(until: end)
        world.now = max(world.now, end)
    }

    private mutating func count(_ outcome: String, _ details: String) {
        world.log("client: \(outcome) \(details)")
        counts[outcome, default: 0] += 1
    }

    // MARK: Failures

    private func isServing(_ machine: Int) -> Bool {
        world.machines[machine].node?.isRollingBack == false && !world.paused.contains(machine)
    }

    private func links(of machine: Int) -> [(Int, Int)] { world.machines.indices.map { (machine, $0) } }

    private mutating func injectFailure(into machine: Int) {
        guard failures.count < 2, isServing(machine) else { return }
        let kind: Failure = generator.oneOf([.partition, .partition, .pause, .crash])
        world.log("\(kind) of \(world.name(machine))")
        failures.append((machine, kind))
        switch kind {
        case .partition: world.disturb(links(of: machine)) { $0.isCut = true }
        case .pause: world.pause(machine)
        case .crash: world.cutPower(of: machine, lasting: world.scenario.safetyPhase)
        }
    }

    private mutating func endFailures() {
        world.log("all failures end")
        for (machine, kind) in failures {
            if let node = world.machines[machine].node {
                targets.append((node.position, machine, world.machines[machine].life))
            }
            switch kind {
            case .partition: world.disturb(links(of: machine)) { $0 = LinkRule() }
            case .pause: world.resume(machine)
            case .crash: world.boot(machine)
            }
        }
        failures = []
        // A process serves no client before it has read its log.
        pass(.milliseconds(1))
    }

    // MARK: Calls

    /// As the host does before it numbers an entry.
    private mutating func nodeWithCurrentClock(_ machine: Int) -> Node<SimulatedScheme>? {
        world.deliver(.clockSet(World.epoch + UInt64(world.now.milliseconds), skew: 0), to: machine)
        return world.machines[machine].node
    }

    /// Returns whether the node has met the condition within the client's timeout.
    private mutating func wait(at machine: Int, until condition: (Node<SimulatedScheme>) -> Bool) -> Bool {
        let start: Duration = world.now
        while world.now - start < Self.callTimeout {
            if world.machines[machine].node.map(condition) == true { return true }
            pass(max(.milliseconds(2), (world.now - start) / 4))
        }
        return false
    }

    private mutating func setBalance(to value: UInt256, at machine: Int) {
        let account: Int = generator.oneOf(Array(Self.accounts.indices))
        let isDone: Bool = set(Self.accounts[account], to: value, at: machine) { _ in }
        allowed[account] = isDone ? [value] : allowed[account] + [value]
        count(isDone ? "set done" : "set incomplete", "account \(account) to \(value) at \(world.name(machine))")
    }

    /// Sets the balance of a new account. During that call, a second client adds to it and mines through another node.
    private mutating func raceAddition(with value: UInt256, at machine: Int) {
        let other: Int = generator.oneOf(world.machines.indices.filter { $0 != machine })
        guard isServing(other) else { return }
        let address: Address = Self.racedAccount(raced.count)
        // The first node's messages are slow, so that the addition can be sealed first.
        let delayed: [(Int, Int)] = failures.isEmpty ? links(of: machine) : []
        let delay: Duration = .milliseconds(generator.pick(0...60))
        world.disturb(delayed) { $0.delay = delay }
        let isDone: Bool = set(address, to: value, at: machine) { simulation in
            simulation.pass(.milliseconds(1))
            let changes: [Override.Change] = [.addedBalance(address, Self.addition), .mine(step: nil, run: 0)]
            guard let overrides = simulation.nodeWithCurrentClock(other)?.numbered(changes) else { return }
            simulation.world.deliver(.overridden(overrides), to: other)
        }
        world.disturb(delayed) { $0 = LinkRule() }
        raced.append(isDone ? [value, value + Self.addition] : [value, value + Self.addition, Self.addition])
        count(isDone ? "race won" : "race lost", "\(address) at \(world.name(machine))")
    }

    private static func racedAccount(_ number: Int) -> Address { Address(word0: 8, word1: 8, word2: .init(number)) }

    /// Returns whether the call has succeeded.
    private mutating func set(
        _ address: Address, to value: UInt256, at machine: Int, meanwhile: (inout CheatCodeSimulation) -> Void
    ) -> Bool {
        guard let node = nodeWithCurrentClock(machine), let overrides = node.numbered([.balance(address, value)])
        else { return false }
        world.deliver(.overridden(overrides), to: machine)
        let serial: UInt64 = world.machines[machine].node?.overrideSerial ?? .max
        meanwhile(&self)
        let validators: VotingSet = VotingSet(world.genesis.council)
        return wait(at: machine) {
            !validators.hasQuorum(without: Set($0.peers(confirming: serial) + [$0.address]))
                && $0.status(of: overrides, pendingAt: node.tail.height) == .effective
        }
    }

    private mutating func mine(at machine: Int) {
        guard let overrides = nodeWithCurrentClock(machine)?.numbered([.mine(step: nil, run: 0)]) else { return }
        world.deliver(.overridden(overrides), to: machine)
        count("mine", "at \(world.name(machine))")
    }

    private mutating func send(_ number: Int, at machine: Int) {
        let transaction: Transaction = Self.transfers[number]
        guard let node = world.machines[machine].node, !node.pool.contains(transaction.hash),
            let entry = world.entry(for: transaction.envelope, at: machine)
        else { return }
        world.deliver(.admitted([entry], from: .client(ticket: 0)), to: machine)
        guard world.machines[machine].node?.pool.contains(transaction.hash) == true else { return }
        world.machines[machine].disk.journal.append(transaction.envelope)
        // A drop that has not reached this node applies to this copy too.
        let lacksDrop: Bool = world.machines.flatMap(\.disk.drops).contains { drop in
            drop.transaction == transaction.hash
                && !node.drops.contains { $0.transaction == drop.transaction && $0.id >= drop.id }
        }
        count(reports[number] == .dropped ? "send again" : "send", "transfer \(number) at \(world.name(machine))")
        reports[number] = lacksDrop ? .uncertain : .accepted
    }

    /// Drops the first transfer from this one on that a running node has in its pool.
    private mutating func drop(from first: Int, at machine: Int) {
        let pools: [TransactionPool] = world.machines.indices.filter(isServing).compactMap {
            world.machines[$0].node?.pool
        }
        let found: Int? = Self.transfers.indices.map { ($0 + first) % Self.transfers.count }.first { number in
            pools.contains { $0.contains(Self.transfers[number].hash) } && !isMined(number, at: machine)
        }
        guard let number = found, let node = nodeWithCurrentClock(machine) else { return }
        let entries: [TransactionDrop] = node.numbered(dropping: [Self.transfers[number].hash])
        world.deliver(.dropped(entries), to: machine)
        guard let ticket = world.machines[machine].node?.ticket(for: entries) else { return }
        _ = wait(at: machine) { $0.status(of: ticket) != .open }
        let isFinal: Bool = world.machines[machine].node?.status(of: ticket) == .final
        let isDropped: Bool = isFinal && !isMined(number, at: machine)
        if isDropped || reports[number] != .dropped { reports[number] = isDropped ? .dropped : .uncertain }
        let outcome: String =
            isDropped
            ? (node.isReplaying || node.isNetworkReplaying ? "in a replay" : "done")
            : isFinal ? "too late" : "incomplete"
        count("drop \(outcome)", "transfer \(number) at \(world.name(machine))")
    }

    /// Keeps the transactions, so that they wait in the replay queue.
    private mutating func rollBack(at machine: Int) {
        guard failures.isEmpty, world.scenario.initialMining == .byHand else { return }
        pass(.seconds(10))
        let head: Height = world.machines[machine].disk.store.tail.height
        guard head > 0, world.machines.allSatisfy({ $0.disk.store.tail.height == head }) else { return }
        world.decide(at: machine, back: generator.pick(1...head), keepsTransactions: true)
        count("rollback", "at \(world.name(machine))")
        pass(.seconds(1))
    }

    // MARK: Checks

    private func isMined(_ number: Int, at machine: Int) -> Bool {
        world.machines[machine].chain.contains { $0.block.transactions.contains(Self.transfers[number]) }
    }

    private mutating func check(_ machine: Int) {
        func fail(_ reason: String) { world.oracle.report(.falseHistory("\(world.name(machine)) \(reason)")) }
        for (number, report) in reports.enumerated() {
            let isMined: Bool = isMined(number, at: machine)
            if report == .dropped, isMined { fail("has included transfer \(number), which was reported as dropped") }
            if report == .accepted, !isMined { fail("has never included transfer \(number)") }
        }
        let ledger: MemoryLedger = world.machines[machine].ledger
        for (address, values) in zip(Self.accounts + raced.indices.map(Self.racedAccount), allowed + raced) {
            let balance: UInt256 =
                readingWholeLedger { () throws(StateGap) in try ledger.account(address) }?.balance ?? 0
            if !values.contains(balance) { fail("has \(balance) in account \(address), expected one of \(values)") }
        }
        for target in targets where world.machines[target.machine].life == target.life {
            let progress: PositionReport.Progress? = world.machines[machine].node?.progress(
                towards: PositionRequest([target.position]))
            if progress != .reached { fail("never reaches the position of \(world.name(target.machine))") }
        }
    }
}

extension Simulation {
    /// Checks that no cheat code overwrites a later successful one, and that no dropped transaction is included.
    package static func runCheatCodes(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: CheatCodeSimulation = CheatCodeSimulation(seed: seed, keepsTrace: keepsTrace)
        simulation.run()
        var report: SimulationReport = SimulationReport(seed: seed, worlds: [simulation.world], named: ["root"])
        report.figures = simulation.counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        return report
    }
}
