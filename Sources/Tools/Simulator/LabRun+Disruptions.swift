import Chain
import Consensus
import Crypto
import FaultCatalog
import Incidents
import Lab
import LinkModel
import Misconduct
import Node
import Plans
import Primitives
import Ranger

// What a scenario does to the simulated network.
extension LabRun {
    mutating func act(_ step: Int) {
        var act = Observations.Act(step: step, at: seen.now, effect: nil)
        hasSubmitted = false
        if step == skippedStep { act.effect = seen.now } else { act.refusal = perform(scenario.steps[step], &act) }
        seen.tell(act, of: scenario.steps[step], isRefusal: act.refusal != nil && !hasSubmitted)
    }

    /// - Returns: Why it could not be done, or nil.
    mutating func perform(_ step: Scenario.Step, _ act: inout Observations.Act) -> String? {
        let named = step.disruption.names.map { index(of: $0) }
        switch step.disruption {
        case .inject(let fault, let level, let culprit):
            return inject(fault, level, by: culprit, in: step, &act)
        case .kill: for index in named { kill(index) }
        case .start: for name in step.disruption.names { start(name, byStep: act.step) }
        case .pause: for index in named { world.pause(index) }
        case .resume: for index in named { world.resume(index) }
        case .restart:
            for index in named { kill(index) }
            for name in step.disruption.names { start(name, byStep: act.step) }
        case .partition(let sides, let colluders):
            act.culprits = colluders
            if let refusal = divide(Partition(sides, colluders: colluders)) { return refusal }
        case .delay(let links, let delay, let jitter):
            world.changeLinks { [processes] in $0.delay(links.edges(among: processes), by: delay, jitter: jitter) }
        case .lose(let links, let percent):
            world.changeLinks { [processes] in $0.lose(links.edges(among: processes), percent: percent) }
        case .heal:
            _ = divide(Partition([]))
            world.changeLinks { $0.heal() }
        case .skew(let name, let skew):
            guard running.contains(named[0]) else { return "\(name) is not running" }
            world.befall(.clockSet(machine: named[0], by: skew.milliseconds))
        case .cancel:
            for index in running {
                world.perform(world.machines[index].byzantine?.callOff(at: time) ?? [], of: index)
                world.befall(.clockSet(machine: index, by: 0))
            }
        case .tearVoteLog(let name):
            guard world.tearVoteLog(of: named[0]) else { return "\(name) is running, or its vote log is empty" }
        case .recover(let keepsValidators, let preferred):
            let request: RecoveryRequest = .init(keepsValidators: keepsValidators, preferred: preferred)
            awaitProofs(for: request)
            if let refusal = carryOut(act.step, { lab throws(PlanRefusal) in try lab.recoveryPlan(request) }) {
                return refusal
            }
        case .snapshot: act.head = head
        case .rewind(let height):
            guard let height = height ?? seen.snapshotHeight else { return "there is no snapshot" }
            let refusal: String? = carryOut(act.step) { lab throws(PlanRefusal) in
                try RecoveryPlan(rollingBackTo: height, keepsTransactions: false, lab.recoveryFacts)
            }
            if let refusal { return refusal }
        case .vote(let motion):
            if let refusal = vote(for: motion) { return refusal }
            act.at = seen.now
        case .nothing: break
        case .twin, .garbageFrames, .oversizeFrame, .flood, .hugeRequest, .send, .feature:
            return "the simulator cannot run it"
        }
        act.effect = seen.now
        return nil
    }

    mutating func kill(_ index: Int) {
        guard world.machines[index].isOn else { return }
        readTimes(at: index)
        let durable: [Injection] = world.machines[index].byzantine?.durableInjections ?? []
        world.machines[index].disk.injections = durable
        world.machines[index].clockError = 0
        world.powerOff(index)
        // The next process is not paused.
        world.resume(index)
    }

    private mutating func start(_ name: String, byStep step: Int) {
        let index = index(of: name)
        guard !world.machines[index].isOn, let place = indices.firstIndex(of: index) else { return }
        seen.tellStart(of: name, byStep: step)
        // A restarted node must show that it still has its faults.
        (progress[place].faults, progress[place].notices) = (0, [])
        world.powerOn(index)
    }

    /// Replaces the present partition and its twins.
    ///
    /// - Returns: Why it could not be done, or nil.
    private mutating func divide(_ new: Partition) -> String? {
        if !new.colluders.isEmpty {
            do {
                try TwinPlan.check(colluders: new.colluders, under: world.genesis.rules, follower: nil, in: diagnosis)
            } catch { return error.reason }
        }
        for machine in world.machines.indices.dropFirst(indices.count)
        where partition.colluders.contains(original(of: machine)) {
            world.powerOff(machine)
        }
        partition = new
        world.changeLinks { [names] in $0.partition(cutting: new.cutLinks(among: names).map { LinkEdge($0, $1) }) }
        for machine in new.colluders.map(index) {
            world.oracle.expectsForks = true
            world.oracle.liars.insert(world.machines[machine].address)
            world.befall(.doubled(machine: machine))
        }
        return nil
    }

    /// The name of the node whose key a machine has.
    private func original(of machine: Int) -> String { seen.name(of: world.machines[machine].address) ?? "" }

    private var processes: [String] { names + partition.twins }

    // MARK: Faults inside nodes

    private mutating func inject(
        _ fault: String, _ level: FaultLevel, by culprit: Disruption.Culprit, in step: Scenario.Step,
        _ act: inout Observations.Act
    ) -> String? {
        var (height, round) = (seen.nextFaultHeight.height, UInt64?.none)
        if case .height(let given, let givenRound) = step.moment { (height, round) = (given, givenRound) }
        if step.isFlexible { height = max(height, head + 2) }
        guard let kind = FaultKind(rawValue: fault), FaultLevel.injectable.contains(level) else {
            return "\(fault) cannot be injected into a node"
        }
        var actor: Address?
        let colluders: Colluders<Address>? = step.colluders?.map { world.machines[index(of: $0)].address }
        if case .node(let name) = culprit { actor = world.machines[index(of: name)].address }
        actor = actor ?? colluders?.members.first
        let custom: FaultDefinition?
        do {
            custom = try step.edits.map {
                try FaultDefinition($0).resolved(
                    among: world.machines.map {
                        (
                            $0.name, $0.address, !world.isRanger($0.index),
                            rewardAddress(of: $0.index)
                        )
                    })
            }
        } catch { return "\(error)" }
        let audience: InjectionAudience
        do {
            audience = try InjectionAudience(
                of: kind, by: actor, outlastsPartition: step.censors != nil || custom?.messages.isEmpty == false,
                in: diagnosis)
        } catch { return error.reason }
        actor = audience.actor
        var injection = Injection(
            fault: kind, level: level, height: height, round: round, actor: actor, seed: scenario.seed, custom: custom)
        (injection.id, injection.colluders) = (UInt64(act.step + 1), colluders)
        injection.censorship = step.censors.map { names in
            CensorshipTarget(
                account: SimulatedNetwork.wallet(Self.censoredWallet).address,
                censors: names.map { world.machines[index(of: $0)].address })
        }
        let isFlexible: Bool = step.isFlexible || step.moment != .height(height, round: round)
        injection.setTiming(isFlexible: isFlexible, repeats: step.repeats)
        if let refusal = schedule(&injection, for: audience) { return views(of: nil).naming(refusal) }
        world.order(injection)
        act.arm(
            fault, id: injection.id, height: injection.height, round: injection.round, actor: actor,
            isFlexible: isFlexible)
        act.isAtAnyHeight = custom?.forgesHeights == true
        // A ranger needs no turn: it lies at once.
        if kind.row.duration == .instant { act.effect = seen.now }
        return nil
    }

    private func rewardAddress(of machine: Int) -> Address? {
        guard !world.isRanger(machine) else { return nil }
        return world.genesis.council.member(world.machines[machine].address)?.rewardAddress
            ?? Self.voter(of: machine).address
    }

    var head: Height { indices.map { world.machines[$0].disk.store.tail.height }.max() ?? 0 }

    var running: [Int] { indices.filter { world.machines[$0].isOn && !world.paused.contains($0) } }

    /// Completes the injection with its absent nodes and its height.
    ///
    /// - Returns: Why nodes refuse it, or nil.
    private func schedule(_ injection: inout Injection, for audience: InjectionAudience) -> String? {
        let machines: [SimulatedMachine] = indices.map { world.machines[$0] }
        var refusal: String?
        for chosen in [audience.preferred, audience.responding].compactMap(\.self) {
            let nodes: [ByzantineNode<SimulatedScheme>] = machines.filter { chosen.contains($0.address) }
                .compactMap(\.byzantine)
            injection.absent = machines.map(\.address).filter { !chosen.contains($0) }
            let moved: Injection = injection.moved(to: nodes[0].effectiveHeight(of: injection))
            refusal = nodes.compactMap { $0.refusal(of: moved) }.first
            guard refusal == nil else { continue }
            injection = moved
            break
        }
        return refusal
    }
}
