import Chain
import FaultCatalog
import Misconduct
import Node
import Primitives

// Power and its loss, and everything else that befalls machines.
extension World {
    /// Starts a machine from what is on its disk.
    mutating func boot(_ index: Int) {
        guard machines[index].node == nil else { return }
        milestones += 1
        machines[index].boot(among: machines[index].disk.hasUnverifiedVotes ? witnesses(of: index) : .init())
        startStakingAgent(at: index)
        corrupt([index])
        (machines[index].ledgerFree, machines[index].voteLogFree) = (now, now)
        plan(.started, for: index, at: now)
        agenda.plan(
            .recall(machine: index, life: machines[index].life), at: now + .milliseconds(generator.pick(1...20)))
        if machines[index].clockError != 0 { tellClock(to: index) }
        let disk = machines[index].disk
        if let requests = disk.requests { plan(.requested(requests), for: index, at: now) }
        if !disk.overrides.isEmpty {
            let applied: Set<UInt64> = Set(disk.blocks.flatMap(\.block.extension.cheats.overrides).map(\.id))
            var sealed: SealedOverrides = SealedOverrides()
            for block in disk.blocks.map(\.block) { sealed.add(block.extension.cheats.overrides, at: block.number) }
            let pending: [Override] = disk.overrides.filter {
                !applied.contains($0.id) && !sealed.supersedes($0, pendingAt: 0)
            }
            plan(.overridden(pending), for: index, at: now)
        }
        if !disk.drops.isEmpty { plan(.dropped(disk.drops), for: index, at: now) }
        for injection in disk.injections where injection.height > disk.store.tail.height || injection.slack > 0 {
            agenda.plan(.order(injection, machine: index, life: machines[index].life), at: now)
        }
        // Who has sealed something wrong and was sent back has been told once.
        let isOver = machines[index].disk.eras.latest != nil
        for injection in scenario.injections
        where injection.fault != .lyingRanger && !(isOver && injection.level == .sealed) {
            agenda.plan(.order(injection, machine: index, life: machines[index].life), at: now)
        }
    }

    package mutating func befall(_ kind: Accident.Kind) {
        switch kind {
        case .powerCut(let machine, let lasting):
            cutPower(of: machine, lasting: lasting)
        case .blackout(let lasting):
            for index in machines.indices where machines[index].node != nil {
                let milliseconds = UInt64(max(1, lasting.milliseconds))
                cutPower(of: index, lasting: .milliseconds(generator.pick(1...milliseconds)))
            }
        case .brokenLink(let one, let other):
            if keepsTrace { record("the link \(name(one))-\(name(other)) breaks") }
            breakLinks { ($0.low, $0.high) == (min(one, other), max(one, other)) }
        case .partition(let side, let lasting):
            count(.partition)
            if keepsTrace { record("partition isolates \(side.map(name).joined(separator: ", "))") }
            partition = side
            breakLinks { side.contains($0.low) != side.contains($0.high) }
            agenda.plan(.heal, at: now + lasting)
        case .oneWayLoss(let from, let to, let lasting):
            if keepsTrace { record("\(name(from)) cannot reach \(name(to))") }
            lossy.append(from * machines.count + to)
            agenda.plan(.endLoss(direction: from * machines.count + to), at: now + lasting)
        case .lostData(let machine, let lasting):
            guard loseDisk(of: machine, lasting: lasting) else { return }
            machines[machine].disk = SimulatedMachine.Disk(origin)
            machines[machine].disk.lacksVotes = true
            releaseDeposits(of: machine)
        case .lostVotes(let machine, let lasting):
            guard loseDisk(of: machine, lasting: lasting) else { return }
            machines[machine].disk.loseVotes()
        case .backup(let machine): machines[machine].backup = machines[machine].disk
        case .restoredDisk(let machine, let lasting): restoreDisk(of: machine, lasting: lasting)
        case .damagedVotes(let machine, let lasting):
            if loseDisk(of: machine, lasting: lasting) { flipBit(at: machine) }
        case .crash(let machine, let actions, let lasting):
            if machines[machine].isOn { machines[machine].crash = (actions, lasting) }
        case .damagedBlock(let machine, let height):
            // Where the council withstands nobody, this may be the only copy of the block.
            guard origin.rota.council(at: height).whole.faultTolerance > 0 else { return }
            oracle.unreliable.insert(machines[machine].address)
            machines[machine].disk.damagedBlocks.append(height)
        case .doubled(let machine): startDouble(of: machine)
        case .clockSet(let machine, let milliseconds):
            count(.clock)
            machines[machine].clockError = milliseconds
            tellClock(to: machine)
        case .usurped(let machine, let blocks): usurp(at: machine, back: blocks)
        case .rollback(let machine, let blocks): decide(at: machine, back: blocks)
        }
    }

    private mutating func tellClock(to index: Int) {
        let time = Int64(Self.epoch) + now.milliseconds + machines[index].clockError
        plan(.clockSet(UInt64(time), skew: machines[index].clockError), for: index, at: now)
    }

    /// What was not synced is gone, or there in part.
    mutating func cutPower(of index: Int, lasting: Duration) {
        guard machines[index].node != nil else { return }
        if keepsTrace { record("power cut at " + name(index)) }
        machines[index].powerOff()
        forgetEvidence(at: index, withDisk: false)
        leaveTornVotes(at: index)
        losePower(at: index)
        breakLinks { $0.low == index || $0.high == index }
        agenda.plan(.restart(machine: index), at: now + lasting)
    }

    /// Takes along what the system had not written yet: the latest blocks, and what clients had handed in.
    private mutating func losePower(at index: Int) {
        guard scenario.losesLatestBlocks else { return }
        machines[index].disk.losePower(at: now)
        releaseDeposits(of: index)
    }

    /// A second machine with the same key and the same data goes its own way.
    private mutating func startDouble(of index: Int) {
        guard let position = scenario.doubled.firstIndex(of: index) else { return }
        let double = scenario.council + scenario.rangers + position
        machines[double].disk = machines[index].disk
        count(.double)
        boot(double)
    }

    /// The disk is gone, but not what has left the machine before: votes that nobody has, nobody can tell it of.
    private mutating func loseDisk(of index: Int, lasting: Duration) -> Bool {
        guard machines[index].node != nil else { return false }
        if keepsTrace { record(name(index) + " loses its disk") }
        machines[index].powerOff()
        forgetEvidence(at: index, withDisk: true)
        machines[index].unsynced = []
        losePower(at: index)
        let underway = Duration.milliseconds(scenario.delay.upperBound + 1)
        agenda.plan(.unplug(machine: index), at: now + underway)
        agenda.plan(.restart(machine: index), at: now + underway + lasting)
        return true
    }

    private mutating func restoreDisk(of index: Int, lasting: Duration) {
        guard let backup = machines[index].backup, loseDisk(of: index, lasting: lasting) else { return }
        count(.restoredDisk)
        machines[index].disk = backup
        machines[index].disk.hasUnverifiedVotes = true
        machines[index].disk.silentThrough = nil
        releaseDeposits(of: index)
    }

    /// What a restored validator reads from the other disks of a network that runs on one computer.
    private func witnesses(of index: Int) -> Witnesses {
        var found: Witnesses = .init()
        found.hasReadDisks = true
        let own: Address = machines[index].address
        var longest: (era: UInt64, head: Height) = machines[index].disk.end
        for other in machines.prefix(scenario.council + scenario.rangers) where other.address != own {
            guard !other.isOn || other.index >= scenario.council else { continue }
            if other.isOn { found.rangers.append(other.address) } else { found.stopped.append(other.address) }
            found.votes += other.disk.archive.filter { $0.validator == own }
            guard other.disk.end > longest else { continue }
            longest = other.disk.end
            found.longestChain = .init(
                holder: other.address, era: longest.era, height: longest.head,
                lastBlocks: other.disk.blocks.suffix(Witnesses.LongestChain.blocksMax))
        }
        return found
    }

    // MARK: Liars

    /// Everybody whom the scenario makes lie may be accused, and nobody else.
    mutating func nameLiars() {
        for index in scenario.deceivers {
            oracle.liars.insert(machines[index].address)
        }
        for injection in scenario.injections {
            if injection.level == .sealed { oracle.laxHeights.insert(injection.height) }
            oracle.liars.formUnion(actors(of: injection))
        }
    }

    func actors(of injection: Injection) -> [Address] {
        guard injection.fault != .lyingRanger else {
            return injection.actor.map { [$0] } ?? rangers.map(\.address)
        }
        return injection.culprits(in: origin.committee(at: injection.height)) { address in
            machines.first { $0.address == address }?.name ?? ""
        }
    }
}

extension SimulatedMachine.Disk {
    fileprivate var end: (era: UInt64, head: Height) { (eras.latest?.era ?? 0, store.tail.height) }
}
