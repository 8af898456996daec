internal import ChainClient
internal import Configuration
internal import FaultCatalog
internal import Incidents
internal import Lab
public import Launcher
internal import Misconduct
internal import Primitives
import Ranger
internal import Waiting

/// A fault that is committed in a network that runs already, and who notices it: what `inject --wait` does, with the
/// lab's own watch and judgement.
public struct FaultTrial: Sendable {
    let order: FaultOrder
    /// The names of the nodes that can detect it. The trial waits for the first group. A later group counts only if no earlier one has detected the fault.
    let observers: [[String]]
    let requirement: DetectionRequirement
    /// How long after the fault somebody may notice it.
    private(set) var patience: Duration
    /// Whether the trial sends the transactions that are to be censored.
    private var sendsTransfers: Bool = false
    /// Whether the user has not chosen the edit, so that a valid block is no failure.
    package var isRandom: Bool = false

    /// - Precondition: `observers` is not empty.
    public init(_ order: FaultOrder, observers: [[String]], requirement: DetectionRequirement, patience: Duration) {
        precondition(!observers.isEmpty, "a trial needs observers")
        (self.order, self.observers, self.requirement, self.patience) = (order, observers, requirement, patience)
    }

    /// Adds the time of the turns that a report of censorship needs.
    package mutating func allowForCensorship(in network: any NetworkView, sendingTransfers: Bool) {
        let blocks: Int = (CensorshipWatch.omissionsMin + 1) * network.record.council.count
        patience += max(network.record.blockTime, Self.censoredBlockInterval) * blocks
        sendsTransfers = sendingTransfers
    }

    /// On a chain that mines on request, a transaction needs this long to reach the proposer and count as waiting.
    private static let censoredBlockInterval: Duration = .milliseconds(600)

    /// Without a new block for so long the fault is not going to happen. The last round that can be ordered begins
    /// after half a minute.
    static let standstill = Duration.seconds(60)
    /// Nodes have so long to answer for the first time, and to say at the end who took part.
    private static let readingDeadline = Duration.seconds(3)
    private static let lookInterval = Duration.milliseconds(20)

    var mayBeHarmless: Bool { isRandom || order.custom?.mayBeHarmless == true }

    /// Whether the nodes that the requirement names have validated the height of the fault.
    func isWitnessed(_ seen: Observations, rangers: [String]) -> Bool {
        guard let act = seen.act(of: 0) else { return false }
        return requirement.isMet(
            by: seen.witnesses(of: act.height ?? 0, after: act, except: act.culprits),
            rangers: rangers.filter { !act.culprits.contains($0) })
    }

    private var needsCounts: Bool {
        order.fault.row.signs.contains { if case .score = $0 { true } else { false } }
    }

    /// Orders the fault and watches until everybody who can has noticed, or it is too late for that.
    ///
    /// - Parameter ordered: Is told where the fault is going to happen.
    /// - Throws: Where the fault could not be ordered: then nothing has happened.
    package func run(
        in network: any NetworkView,
        ordered: @Sendable @escaping (FaultLab.Scheduled) -> Void
    ) async throws(TestnetError) -> FaultAnswer {
        let nodes = network.reachableNodes
        let notebook = LabNotebook(
            nodes: nodes.map {
                Observations.Node(name: $0.name, isRanger: $0.role == .ranger, address: $0.address)
            })
        let result = await withTaskGroup(of: Void.self, returning: Result<FaultAnswer, TestnetError>.self) { group in
            group.addTask {
                await LabWatch(network, notebook, nodes: nodes, skipsPast: true, readsCounts: needsCounts).run()
            }
            defer { group.cancelAll() }
            do throws(TestnetError) {
                let isIdle = try await network.minesOnRequest()
                let scheduled = try await commit(in: network, notebook)
                ordered(scheduled)
                if sendsTransfers {
                    group.addTask {
                        await LabTraffic(
                            network: network, kind: .transfers, notebook: notebook,
                            onlySender: order.censorship?.account
                        ).run()
                    }
                }
                if isIdle, !sendsTransfers {
                    // A recovery would mine the blocks again that were requested after a sealed fault.
                    group.addTask {
                        await network.keepMining(every: order.censorship == nil ? .zero : Self.censoredBlockInterval) {
                            notebook.observations.needsMoreBlocks
                        }
                    }
                }
                let isStuck = await watch(scenario(scheduled), network, notebook)
                let isInterrupted = Task.isCancelled
                var seen = await ProofReader(network: network, notebook: notebook).run()
                await seen.readRecordsOfAccused(among: nodes, of: network)
                return .success(
                    FaultAnswer(
                        self, scheduled, seen, rangers: network.record.rangers.map(\.name), isStuck: isStuck,
                        isInterrupted: isInterrupted))
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    private func commit(
        in network: any NetworkView, _ notebook: LabNotebook
    ) async throws(TestnetError) -> FaultLab.Scheduled {
        // What was there before must be known, or it would be taken for what comes of the fault.
        let oracles: [Observations.Oracle] = [.faults, .notices] + (needsCounts ? [.scores] : [])
        await wait(notebook, atMost: Self.readingDeadline) { seen in
            seen.nodes.allSatisfy { node in
                oracles.allSatisfy { oracle in
                    seen.lastReading(of: oracle, at: node.name) != nil
                }
            }
        }
        let begin = notebook.now
        let scheduled = try await FaultLab(network).inject(order)
        var act = Observations.Act(step: 0, at: begin, effect: nil)
        act.arm(order, as: scheduled)
        notebook.tell { seen in
            // Without ids, the records of a cancelled injection would be taken for those of this one, which repeats it.
            if scheduled.id == 0 { seen.forgetRecords(of: act) }
            seen.tell(act)
        }
        return scheduled
    }

    /// The trial as a scenario of one step.
    func scenario(_ scheduled: FaultLab.Scheduled) -> Scenario {
        let (name, level): (String, FaultLevel) = (order.fault.rawValue, scheduled.level)
        return Scenario(
            name: name, summary: "", fault: name, level: level, seed: order.seed,
            steps: [
                Scenario.Step(
                    .height(scheduled.height, round: scheduled.round),
                    .inject(fault: name, level: level, by: .proposer),
                    expecting: [Expectation(.detected, within: patience)])
            ])
    }

    /// - Returns: Whether the chain stood still before the fault could happen.
    private func watch(_ scenario: Scenario, _ network: any NetworkView, _ notebook: LabNotebook) async -> Bool {
        var progress = Patience(Self.standstill, from: .now)
        var (isStuck, attempts): (Bool, Int) = (false, 0)
        await wait(notebook, atMost: nil) { seen in
            attempts = seen.missedAttemptCount
            let findings = findings(ofStep: 0, of: scenario, seen, observers: observers[0])
            // One rejection ends a round, so other validators may never see the fault.
            let isRejected: Bool =
                scenario.level != .availability && findings.contains { !$0.detections.isEmpty && $0.proofIDs.isEmpty }
                && !needsCounts && seen.nodes.allSatisfy { !$0.isRanger || !observers[0].contains($0.name) }
                && order.fault.row.observers != .everyNode
            // A sign of the fault may come before the accusation that its file forbids.
            let awaitsAccusation: Bool =
                order.custom?.expectedRule == "none" && seen.faults.isEmpty
                && seen.act(of: 0)?.effect.map { seen.now < $0 + patience } == true
            guard awaitsAccusation || !isRejected && findings.contains(where: \.isOpen) else { return true }
            let isDown = !seen.nodes.contains { network.exists($0.name) }
            if seen.act(of: 0)?.effect == nil {
                // Censorship occurs only if the account sends something.
                if order.censorship != nil, seen.now > patience { return true }
                let head = seen.blocks.map(\.height).max().map { "\($0)" }
                isStuck = isDown || progress.isOver(head, at: .now)
            }
            return isDown || isStuck || seen.hasNothingToDetect
        }
        // A proof can arrive before the culprits have reported their parts.
        await wait(notebook, atMost: Self.readingDeadline) { seen in
            if order.censorship != nil { return true }
            guard !isStuck, let outcome = seen.trialOutcome else { return isStuck }
            return seen.nodes.allSatisfy { !outcome.awaitsReport(of: $0.address) || !network.exists($0.name) }
        }
        // An attempt by too few colluders has failed only once another block is sealed in its place.
        await wait(notebook, atMost: patience) { seen in
            isStuck || seen.trialOutcome?.isTooFew != true
                || seen.act(of: 0).flatMap { seen.judgment(of: $0) }?.verdict != .occurred
        }
        let rangers: [String] = network.record.rangers.map(\.name)
        await wait(notebook, atMost: Self.readingDeadline) { seen in
            guard let judgment = seen.act(of: 0).flatMap({ seen.judgment(of: $0) }), judgment.hasOccurred else {
                return true
            }
            return judgment.isAsExpected(
                isDetected: true, isWitnessed: isWitnessed(seen, rangers: rangers), mayBeHarmless: mayBeHarmless) != nil
        }
        // A culprit that has reported late may have begun another attempt, whose time is not over.
        guard !isStuck, !Task.isCancelled, notebook.observations.missedAttemptCount > attempts else { return isStuck }
        return await watch(scenario, network, notebook)
    }

    private func wait(
        _ notebook: LabNotebook, atMost limit: Duration?, until isDone: (Observations) -> Bool
    ) async {
        let begin = notebook.now
        repeat {
            if isDone(notebook.observations) { return }
            if let limit, notebook.now - begin > limit { return }
        } while await Poll(every: Self.lookInterval).next()
    }
}

extension NetworkView {
    /// Whether a node may still take part: a paused one may go on.
    fileprivate func exists(_ name: String) -> Bool {
        record.nodes.contains { $0.name == name && presence(of: $0) != .stopped }
    }
}

extension Observations {
    /// That of the trial's only step.
    var trialOutcome: InjectionOutcome? { act(of: 0).flatMap(outcome) }

    /// False once a quorum has sealed the fault.
    fileprivate var needsMoreBlocks: Bool {
        guard let outcome = trialOutcome else { return true }
        let isSealed: Bool = outcome.injection.level.map { $0.haltsChain || $0.needsQuorum } == true
        return !isSealed || outcome.isTooFew || !outcome.hasOccurred || outcome.isHarmless || outcome.isDiscarded
    }

    fileprivate var missedAttemptCount: Int { trialOutcome?.missedAttempts.count ?? 0 }

    /// Whether the fault will not occur, or its block is valid and in the chain.
    fileprivate var hasNothingToDetect: Bool {
        guard let outcome = trialOutcome else { return false }
        let isAccepted: Bool =
            outcome.isHarmless && outcome.injection.level != .conduct
            && blocks.contains { outcome.blocks.contains($0.hash) }
        // A file that expects no accusation asks to watch for one.
        return outcome.miss != nil || isAccepted && outcome.injection.expectedRule != "none"
    }
}
