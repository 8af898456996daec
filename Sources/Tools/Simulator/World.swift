import Blobs
public import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
import Misconduct
public import Node
package import Primitives
import Validation

/// A council and its rangers on a virtual network, clock and disk: the same `Node` as in the processes.
///
/// Single-threaded and a pure function of its scenario: the same scenario gives the same trace, byte for byte.
public struct World: Sendable {
    /// Steps after which a run is given up: something is looping.
    public static let stepsMax = 2_000_000
    /// Unix milliseconds when every run begins.
    static let epoch: UInt64 = 1_700_000_000_000

    public let scenario: SimulatedScenario
    public package(set) var machines: [SimulatedMachine] = []
    public package(set) var now: Duration = .zero
    public package(set) var oracle: Oracle
    /// What the nodes told people, up to `notesMax` notes.
    /// Those that the lab has not read yet, if it reads them.
    var notices: [(machine: Int, sign: FaultSign)]?
    public internal(set) var notes: [(time: Duration, machine: Int, note: Note)] = []
    static let notesMax = 100_000
    /// Whether the notes are kept; oracles and digest take them in in either case.
    public var keepsNotes = true
    /// What happened, line by line, up to `traceMax` lines.
    public internal(set) var trace: [String] = []
    public var keepsTrace = false
    static let traceMax = 100_000
    /// A running digest of everything that happened, for comparing runs.
    public internal(set) var digest: UInt64 = 0xcbf2_9ce4_8422_2325
    public private(set) var steps = 0
    /// A lab run has a timeout instead, and renews this limit whenever time has passed.
    var stepsAllowed: Int = Self.stepsMax
    /// By machine: whether it has handled an event since the lab last looked at it.
    var hasNews: [Bool] = []
    /// Blocks that machines made their heads or follow, faults they recorded, starts of machines, ends of conspiracies.
    var milestones: UInt64 = 0
    /// How often a ranger has validated a block and made it its head.
    public internal(set) var rangerBlocks: UInt64 = 0

    var agenda = Agenda<Happening>()
    package var generator: SeededGenerator
    var links: [Link] = []
    /// The number of the link that is up between two machines, by `pair`.
    var linkByPair: [PeerNumber?]
    package var partition: [Int]?
    /// Directions in which everything is lost, as `from * machines + to`.
    var lossy: [Int] = []
    package var isCalm = false
    var linkModel: SimulatedLinks = .init()
    /// Machines that a scenario of the lab has frozen, and what waits for those.
    var paused: [Int] = []
    var held: [Happening] = []
    /// The proofs that machines recorded, where somebody wants to look at them.
    var keepsProofs = false
    /// Whether the oracle learns the culprits from the nodes' injection records, because their turns cannot be predicted.
    var followsRecords: Bool = false
    var proofs: [Hash32: FaultProof] = [:]
    var plot: Plot?
    var evidence: Evidence?
    var detection: DetectionLedger?
    /// What the fork came to, if there was one.
    public internal(set) var finding: ForkFinding?
    let executions = ExecutionCache()
    /// Transactions that some machine has decoded, with their senders.
    var recovered: [Bytes: SentTransaction] = [:]
    static let recoveredMax = 4_096
    /// The latest sidecars that some machine has verified.
    var verifiedSidecars: [BlobSidecar] = []
    public var genesis: Genesis { origin.spec.genesis }
    package let origin: SimulatedNetwork.Origin
    /// The receipts of each block with transactions that a machine has appended.
    package var receipts: [Hash32: [Receipt]] = [:]
    /// The access list of each block that a machine has appended, on a chain with an economy.
    var accessLists: [Hash32: BlockAccessList] = [:]
    let calls = SimulatedCalls()
    var thief: Thief?
    var nonces: [UInt64]
    /// What clients have handed in; the number of a ticket is one more than the place here.
    var deposits: [Deposit] = []
    /// How often the run was where, by `Reach`.
    public internal(set) var reached = [UInt64](repeating: 0, count: Reach.allCases.count)

    /// Something that is going to happen, to a machine only unless it has restarted meanwhile.
    enum Happening: Sendable {
        indirect case event(Event, machine: Int, life: Int)
        /// An order to misbehave arrives.
        indirect case order(Injection, machine: Int, life: Int)
        case timer(NodeTimer, generation: Int, machine: Int, life: Int)
        /// Transactions are offered, with their senders as they stood in that era.
        indirect case offer([OfferedTransaction?], from: TransactionSource, era: Hash32, machine: Int, life: Int)
        /// The vote log of that era has synced.
        case synced([VoteRecord], era: Hash32, machine: Int, life: Int)
        case dialled(endpoint: String, machine: Int, life: Int)
        /// The disk has gone back to a block of the past; these later blocks are to be replayed.
        indirect case rolledBack(served: Set<UInt64>, machine: Int, life: Int)
        /// A machine takes up again what clients gave it before.
        case recall(machine: Int, life: Int)
        case accident(Accident.Kind)
        case heal
        case endLoss(direction: Int)
        case restart(machine: Int)
        /// What it had sent before it went off has arrived.
        case unplug(machine: Int)
        case transfer
        case insist(ticket: UInt64)
        case conspire
        case reveal
        case calm
    }

    public init(_ scenario: SimulatedScenario) {
        let origin: SimulatedNetwork.Origin =
            scenario.cheatCodes != nil
            ? SimulatedNetwork.developmentOrigin
            : scenario.rulesChange == nil
                ? SimulatedNetwork.origin(council: scenario.council, hasEconomy: scenario.hasEconomy)
                : SimulatedNetwork.earliestOrigin(council: scenario.council)
        let drawn: SimulatedNetwork.Origin = scenario.committeeSizeMax.map(origin.withCommittees) ?? origin
        self.init(scenario, on: (scenario.sendsBlobs ? drawn.acceptingBlobs : drawn).changing(scenario.handovers))
    }

    package init(_ scenario: SimulatedScenario, on origin: SimulatedNetwork.Origin) {
        self.scenario = scenario
        generator = SeededGenerator(seed: scenario.seed.value ^ 0x5eed)
        nonces = Array(repeating: 0, count: SimulatedNetwork.walletCount)
        self.origin = origin
        oracle = Oracle(origin, withstands: scenario.withstandsLiars)
        let count = scenario.council + scenario.rangers
        plot = scenario.conspiracy.map { Plot($0, council: scenario.council, machines: count) }
        if plot != nil { evidence = Evidence(origin) }
        let twins = plot?.twins ?? scenario.doubled
        linkByPair = Array(repeating: nil, count: (count + twins.count) * (count + twins.count))
        hasNews = Array(repeating: true, count: count + twins.count)
        for index in 0..<count { machines.append(newMachine(index, named: Self.name(of: index, in: scenario))) }
        // Who gets no seat needs no vote log.
        let voters = scenario.handovers.isEmpty ? scenario.council : count
        for index in 0..<voters where scenario.isHandmade { machines[index].disk.lacksVotes = true }
        for (number, liar) in twins.enumerated() { machines.append(newTwin(count + number, of: liar)) }
        // `recover` returns the valid ones among those transactions to the pool, and no user is to pay for them.
        for index in machines.indices where origin.hasElectedCouncil { machines[index].sponsor = TreeAccounts.sponsor }
        nameLiars()
        if scenario.hasEconomy {
            thief = origin.spec.rules.economy.map { Thief(key: SimulatedNetwork.thief, bond: $0.rangerBond.klay) }
        }
        for index in 0..<count { boot(index) }
        plan()
    }

    private mutating func newMachine(_ index: Int, named name: String) -> SimulatedMachine {
        let key = SimulatedNetwork.nodeKey(index)
        let skew = generator.pick(0...2 * scenario.clockSkew)
        let endpoint = Self.name(of: index, in: scenario)
        var pool: PoolLimits = scenario.pool
        if genesis.rules.hasFixedBaseFee { pool.tipMin = 0 }
        if scenario.strictPools.contains(index) { pool.tipMin = 2_000_000_000 }
        var settings = NodeSettings(
            name: name, chain: origin.spec, publicKey: key, listen: endpoint,
            bootstrap: (0..<scenario.council + scenario.rangers).filter { $0 != index }.map {
                Self.name(of: $0, in: scenario)
            },
            blockTime: scenario.blockTime,
            timeouts: TimeoutPolicy(blockTime: scenario.blockTime, base: scenario.roundTimeout),
            wallClockStart: Self.epoch + skew - scenario.clockSkew, pool: pool,
            rulesChange: scenario.untold.contains(index) ? nil : scenario.rulesChange, deciders: [Self.decider])
        settings.initialMining = scenario.initialMining
        settings.blobRetention = scenario.blobRetention ?? settings.blobRetention
        return SimulatedMachine(index: index, publicKey: key, settings: settings, disk: SimulatedMachine.Disk(origin))
    }

    /// A second machine with the key, the name and the address of a liar, for the second story.
    private mutating func newTwin(_ index: Int, of liar: Int) -> SimulatedMachine {
        let original = newMachine(liar, named: machines[liar].name + "b")
        return SimulatedMachine(
            index: index, publicKey: original.publicKey, settings: original.settings, disk: original.disk)
    }

    private static func name(of index: Int, in scenario: SimulatedScenario) -> String {
        guard index < scenario.council else { return "rn\(index + 1 - scenario.council)" }
        return scenario.councilNames.isEmpty ? "cn\(index + 1)" : scenario.councilNames[index]
    }

    private mutating func plan() {
        for accident in scenario.accidents { agenda.plan(.accident(accident.kind), at: accident.time) }
        for number in 0..<scenario.transfers {
            agenda.plan(.transfer, at: scenario.safetyPhase * number / max(1, scenario.transfers))
        }
        if let conspiracy = scenario.conspiracy {
            agenda.plan(.conspire, at: conspiracy.begins)
            agenda.plan(.reveal, at: conspiracy.begins + conspiracy.lasts)
        }
        for number in 0..<(scenario.cheatCodes ?? 0) {
            let entry: Override = Override(
                id: (number + 1) << 32, .addedBalance(Address(word0: 1, word1: 2, word2: 3), 1))
            plan(.overridden([entry]), for: Int(number) % machines.count, at: .milliseconds(generator.pick(1...1_500)))
        }
        agenda.plan(.calm, at: scenario.safetyPhase)
        for injection in scenario.injections where injection.fault == .lyingRanger {
            for index in scenario.council..<scenario.council + scenario.rangers {
                agenda.plan(.order(injection, machine: index, life: 1), at: scenario.safetyPhase / 2)
            }
        }
    }

    // MARK: Running

    /// Runs until `isDone` or `deadline`, or until an oracle objects. Returns whether it was done.
    ///
    /// - Parameter isDone: Asked anew after each milestone: a block, a fault, a start, the end of a conspiracy.
    public mutating func run(until deadline: Duration, _ isDone: (World) -> Bool = { _ in false }) -> Bool {
        var asked: UInt64?
        while let time = agenda.nextTime, time <= deadline, case .none = oracle.violation {
            if asked != milestones {
                if isDone(self) { return true }
                asked = milestones
            }
            step()
            if steps > stepsAllowed { oracle.report(.endless(steps: steps)) }
        }
        return isDone(self)
    }

    private mutating func step() {
        guard let (time, happening) = agenda.next() else { return }
        steps += 1
        now = max(now, time)
        if !paused.isEmpty, let machine = happening.machine, paused.contains(machine) {
            held.append(happening)
            return
        }
        switch happening {
        case .event(let event, let machine, let life):
            if machines[machine].life == life { deliver(event, to: machine) }
        case .order(let injection, let machine, let life):
            guard machines[machine].life == life else { return }
            perform(machines[machine].byzantine?.inject(injection, at: now) ?? [], of: machine)
        case .offer(let entries, let source, let era, let machine, let life):
            if machines[machine].life == life { offer(entries, from: source, readIn: era, at: machine) }
        case .timer(let timer, let generation, let machine, let life):
            guard machines[machine].life == life, machines[machine].timers[timer] == generation else { return }
            machines[machine].timers[timer] = nil
            deliver(.timer(timer), to: machine)
        case .synced(let records, let era, let machine, let life):
            // A new era begins a new log, behind all that was written before.
            guard machines[machine].life == life, machines[machine].disk.eras.identity.genesis == era else { return }
            machines[machine].disk.votes += records
            machines[machine].unsynced.removeFirst(records.count)
            deliver(.durable(records), to: machine)
        case .dialled(let endpoint, let machine, let life):
            if machines[machine].life == life { dialled(endpoint, by: machine) }
        case .rolledBack(let served, let machine, let life):
            if machines[machine].life == life { beginEra(at: machine, served: served) }
        case .recall(let machine, let life):
            if machines[machine].life == life { recallDeposits(at: machine) }
        case .accident(let kind): if !isCalm { befall(kind) }
        case .heal: partition = nil
        case .endLoss(let direction): lossy.removeAll { $0 == direction }
        case .unplug(let machine): breakLinks { $0.low == machine || $0.high == machine }
        case .restart(let machine):
            if keepsTrace { record("restart " + machines[machine].name) }
            boot(machine)
        case .transfer: transfer()
        case .insist(let ticket): insist(ticket)
        case .conspire: conspire()
        case .reveal: reveal()
        case .calm: calm()
        }
    }

    /// Lets time pass in which nothing happens.
    mutating func skip(_ duration: Duration) {
        if let next = agenda.nextTime, next > now { now = min(next, now + duration) }
    }

    mutating func calm() {
        if keepsTrace { record("calm") }
        isCalm = true
        partition = nil
        lossy = []
        reveal()
    }

    package mutating func deliver(_ event: Event, to index: Int) {
        fold(UInt64(index) << 40 ^ UInt64(now.milliseconds))
        witness(event, at: index)
        noteEvidence(in: event, at: index)
        perform(machines[index].byzantine?.handle(event, at: now) ?? [], of: index)
    }

    mutating func perform(_ actions: [Action], of index: Int) {
        if followsRecords { readCulprits(at: index) }
        hasNews[index] = true
        for (position, action) in actions.enumerated() {
            if let crash = machines[index].crash {
                guard crash.actions > 0 else {
                    if position > 0 { count(.crash) }
                    return cutPower(of: index, lasting: crash.lasting)
                }
                machines[index].crash?.actions -= 1
            }
            perform(action, of: index)
        }
    }

    package func name(_ index: Int) -> String { machines[index].name }

    package var rangers: ArraySlice<SimulatedMachine> {
        machines[scenario.council..<scenario.council + scenario.rangers]
    }

    // MARK: Trace

    /// FNV-1a over everything that happens.
    mutating func fold(_ word: UInt64) {
        digest = (digest ^ word) &* 0x0000_0100_0000_01b3
    }

    package mutating func count(_ reach: Reach) { reached[reach.rawValue] += 1 }

    package mutating func record(_ text: String) {
        guard keepsTrace, trace.count < Self.traceMax else { return }
        trace.append("\(now.milliseconds) ms  \(text)")
    }

    /// Adds a line to the digest and the trace.
    package mutating func log(_ text: String) {
        for byte in text.utf8 { fold(UInt64(byte)) }
        record(text)
    }

    package mutating func take(_ note: Note, of index: Int) {
        fold(note.digestWord)
        if keepsTrace { record("\(name(index)) \(note.logText)") }
        if case .unrequestedOverride = note { detection?.hasReportedOverride = true }
        if let reach = note.reach { count(reach) }
        if keepsNotes, notes.count < Self.notesMax { notes.append((now, index, note)) }
        if notices != nil, let sign = machines[index].node?.notice(of: note) { notices?.append((index, sign)) }
        oracle.noted(note, by: name(index), address: machines[index].address)
    }
}
