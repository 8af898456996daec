internal import ChainClient
internal import Configuration
internal import FaultCatalog
package import Incidents
internal import Lab
package import Launcher
package import Misconduct
internal import Primitives
import Ranger
internal import Waiting

/// What `inject --wait` does: it injects a fault into a running network, and collects evidence for a `Judgment`.
package struct FaultTrial: Sendable {
    private let injection: Injection
    private let wish: HeightWish
    /// The names of the nodes that can detect it. The trial waits for the first group. A later group counts only if no earlier one has detected the fault.
    private let observers: [[String]]
    private let requirement: DetectionRequirement
    /// How long after the fault somebody may notice it.
    private var patience: Duration
    /// Whether the trial sends the transactions that are to be censored.
    private var sendsTransfers: Bool = false
    /// Whether the user has not chosen the edit, so that a valid block is no failure.
    package var isRandom: Bool = false

    /// - Precondition: `observers` is not empty.
    package init(
        _ injection: Injection, at wish: HeightWish, observers: [[String]], requirement: DetectionRequirement,
        patience: Duration
    ) {
        precondition(!observers.isEmpty, "a trial needs observers")
        self.injection = injection
        self.wish = wish
        self.observers = observers
        self.requirement = requirement
        self.patience = patience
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

    private var needsCounts: Bool {
        injection.fault.row.signs.contains { if case .score = $0 { true } else { false } }
    }

    /// Orders the fault and watches until everybody who can has noticed, or it is too late for that.
    ///
    /// - Parameter ordered: Is told where the fault is going to happen.
    /// - Throws: Where the fault could not be ordered: then nothing has happened.
    package func run(
        in network: any NetworkView,
        ordered: @Sendable @escaping (Injection) -> Void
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
                            onlySender: injection.censorship?.account
                        ).run()
                    }
                }
                if isIdle, !sendsTransfers {
                    // A recovery would mine the blocks again that were requested after a sealed fault.
                    group.addTask {
                        await network.keepMining(
                            every: injection.censorship == nil ? .zero : Self.censoredBlockInterval
                        ) {
                            notebook.observations.needsMoreBlocks
                        }
                    }
                }
                let isStuck = await watch(scheduled, network, notebook)
                let ending: InjectionWait.Ending = Task.isCancelled ? .interrupted : isStuck ? .stalled : .finished
                var seen = await ProofReader(network: network, notebook: notebook).run()
                await seen.readRecordsOfAccused(among: nodes, of: network)
                return .success(
                    answer(to: scheduled, seen, rangers: network.record.rangers.map(\.name), ending: ending))
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    private func commit(
        in network: any NetworkView, _ notebook: LabNotebook
    ) async throws(TestnetError) -> Injection {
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
        let scheduled = try await FaultLab(network).inject(injection, at: wish)
        var act = Observations.Act(step: 0, at: begin, effect: nil)
        act.arm(scheduled, isFlexible: wish.isFlexible)
        notebook.tell { $0.tell(act) }
        return scheduled
    }

    /// Hands all that was seen to the judge.
    ///
    /// - Parameters:
    ///   - rangers: All rangers of the network, whether or not they are running.
    ///   - ending: Nil while the wait lasts.
    func answer(to scheduled: Injection, _ seen: Observations, rangers: [String], ending: InjectionWait.Ending?)
        -> FaultAnswer
    {
        guard let act = seen.act(of: 0) else { preconditionFailure("the injection has not been scheduled") }
        let assessments: [Assessment] = observers.map { assess(scenario(scheduled), seen, observers: $0) }
        let assessment: Assessment =
            assessments.first { $0.findings.contains { !$0.detections.isEmpty } } ?? assessments[0]
        var evidence: FaultEvidence = seen.evidence(since: act)
        evidence.wait.requirement = requirement
        evidence.wait.mayBeHarmless = isRandom || scheduled.custom?.mayBeHarmless == true
        evidence.wait.rangers = rangers
        evidence.wait.observers = rangers.isEmpty ? observers[0] : rangers
        evidence.wait.ending = ending
        for detection in assessment.findings.flatMap(\.detections).sorted(by: { $0.after < $1.after })
        where !evidence.wait.detections.contains(where: { $0.node == detection.by }) {
            evidence.wait.detections.append((detection.by, detection.after))
        }
        evidence.wait.witnesses = seen.witnesses(of: act.height ?? 0, after: act, except: act.culprits)
        evidence.wait.verifiedProofs = seen.verifiedFaults.map(\.report.id)
        evidence.wait.wrongAccusations = assessment.wrongAccusations
        evidence.wait.unreadProofs = assessment.unreadProofs
        // Until a node has served its record, only the request is known.
        let outcome: InjectionOutcome = seen.outcome(of: act) ?? .init(scheduled.record(at: .zero, in: 0))
        return FaultAnswer(
            judgment: Judgment(outcome, evidence), scheduled: scheduled, patience: patience, proofs: assessment.proofs)
    }

    /// The trial as a scenario of one step.
    private func scenario(_ scheduled: Injection) -> Scenario {
        let name: String = injection.fault.rawValue
        let level: FaultLevel = scheduled.level
        return Scenario(
            name: name, summary: "", fault: name, level: level, seed: injection.seed,
            steps: [
                Scenario.Step(
                    .height(scheduled.height, round: scheduled.round),
                    .inject(fault: name, level: level, by: .proposer),
                    expecting: [Expectation(.detected, within: patience)])
            ])
    }

    /// - Returns: Whether the chain stood still before the fault could happen.
    private func watch(_ scheduled: Injection, _ network: any NetworkView, _ notebook: LabNotebook) async -> Bool {
        let scenario: Scenario = scenario(scheduled)
        var progress = Patience(Self.standstill, from: .now)
        var (isStuck, attempts): (Bool, Int) = (false, 0)
        await wait(notebook, atMost: nil) { seen in
            attempts = seen.missedAttemptCount
            let findings = findings(ofStep: 0, of: scenario, seen, observers: observers[0])
            // One rejection ends a round, so other validators may never see the fault.
            let isRejected: Bool =
                scenario.level != .availability && findings.contains { !$0.detections.isEmpty && $0.proofIDs.isEmpty }
                && !needsCounts && seen.nodes.allSatisfy { !$0.isRanger || !observers[0].contains($0.name) }
                && injection.fault.row.observers != .everyNode
            // A sign of the fault may come before the accusation that its file forbids.
            let awaitsAccusation: Bool =
                injection.custom?.expectedRule == "none" && seen.faults.isEmpty
                && seen.act(of: 0)?.effect.map { seen.now < $0 + patience } == true
            guard awaitsAccusation || !isRejected && findings.contains(where: \.isOpen) else { return true }
            let isDown = !seen.nodes.contains { network.exists($0.name) }
            if seen.act(of: 0)?.effect == nil {
                // Censorship occurs only if the account sends something.
                if injection.censorship != nil, seen.now > patience { return true }
                let head = seen.blocks.map(\.height).max().map { "\($0)" }
                isStuck = isDown || progress.isOver(head, at: .now)
            }
            return isDown || isStuck || seen.hasNothingToDetect
        }
        // A proof can arrive before the culprits have reported their parts.
        await wait(notebook, atMost: Self.readingDeadline) { seen in
            if injection.censorship != nil { return true }
            guard !isStuck, let outcome = seen.trialOutcome else { return isStuck }
            return seen.nodes.allSatisfy { !outcome.awaitsReport(of: $0.address) || !network.exists($0.name) }
        }
        // An attempt by too few colluders has failed only once another block is sealed in its place.
        await wait(notebook, atMost: patience) { seen in
            isStuck || seen.trialOutcome?.isTooFew != true
                || seen.act(of: 0).flatMap(seen.judgment)?.verdict != .occurred
        }
        let rangers: [String] = network.record.rangers.map(\.name)
        await wait(notebook, atMost: Self.readingDeadline) { seen in
            !answer(to: scheduled, seen, rangers: rangers, ending: nil).judgment.lacksWitness
        }
        // A culprit that has reported late may have begun another attempt, whose time is not over.
        guard !isStuck, !Task.isCancelled, notebook.observations.missedAttemptCount > attempts else { return isStuck }
        return await watch(scheduled, network, notebook)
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
