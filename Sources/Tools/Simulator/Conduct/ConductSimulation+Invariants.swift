import Chain
import FaultCatalog
import FaultProofs
import Incidents
import Lab
import Node
import Primitives
import Ranger

/// The heights at which each node was not running, or not reachable in time.
struct ReachabilityLog {
    /// Messages that were delayed can arrive this long after the links are restored.
    static let settlingTime: Duration = .seconds(1)

    var disturbed: [String] = []
    /// These nodes have not yet reconnected and caught up. The time is when they were last disturbed.
    var recovering: [String: Duration] = [:]
    private var heights: [String: Set<Height>] = [:]

    mutating func mark(_ range: ClosedRange<Height>) {
        for name in recovering.keys.sorted() { heights[name, default: []].formUnion(range) }
    }

    func wasUnreachable(_ node: String, at height: Height) -> Bool { heights[node]?.contains(height) == true }
}

extension ConductSimulation {
    mutating func noteReachability() {
        for name in truth.disturbed { truth.recovering[name] = lab.time }
        truth.mark(lab.head...lab.head + 2)
        let (others, head): (Int, Height) = (lab.indices.count - 1, lab.head)
        truth.recovering = truth.recovering.filter { name, since in
            lab.time < since + ReachabilityLog.settlingTime || node(name)?.tail.height != head
                || node(name)?.peers.count(where: { $0.hello != nil }) != others
        }
    }

    /// The kind of observation that the fault must lead to. Nil if it leads only to proofs.
    private var expectedKind: ConductObservation.Kind? {
        switch fault {
        case .silentValidator: .silence
        case .silentProposer, .overspend, .custom: .failedTurns
        case .censorship: .censorship
        default: nil
        }
    }

    /// The culprits that some ranger does not name.
    var unnamedCulprits: [String] {
        let rangers: [Node<SimulatedScheme>] = lab.scenario.rangerNames.compactMap(node)
        let named: [[Address]] = rangers.map { ranger in
            guard let expectedKind else { return ranger.ranger.desk.retention.entries.flatMap(\.fault.guilty) }
            return ranger.scores.filter { $0.observed.contains { $0.kind == expectedKind } }.map(\.validator)
        }
        return culprits.filter { name in !named.allSatisfy { $0.contains { lab.seen.name(of: $0) == name } } }
    }

    /// A censor votes and proposes like anybody else.
    private func mayBeMissed(_ name: String, at height: Height) -> Bool {
        culprits.contains(name) && fault != .censorship || truth.wasUnreachable(name, at: height)
    }

    mutating func checkAccounts() {
        for ranger in lab.scenario.rangerNames {
            for score in node(ranger)?.scores ?? [] {
                let name: String = lab.seen.name(of: score.validator) ?? ""
                if let height = score.lastUnheard, !mayBeMissed(name, at: height),
                    !truth.wasUnreachable(ranger, at: height)
                {
                    fail("\(ranger) counts \(name) as unheard at height \(height)")
                }
                for seen in score.observed {
                    // No outage excuses a report of censorship.
                    let isTrue: Bool =
                        seen.kind == .censorship
                        ? fault == .censorship && culprits.contains(name) && seen.account == censoredAccount
                        : mayBeMissed(name, at: seen.last)
                    if !isTrue { fail("\(ranger) reports that \(name) \(seen.text)") }
                }
            }
        }
    }

    mutating func checkExplanations() {
        for height in [lab.head, lab.head + 1] {
            let explanation: HeightExplanation = lab.explanation(of: height)
            var blamed: [String] = explanation.rounds.flatMap(\.silent)
            if height > lab.head, let diagnosis = explanation.diagnosis {
                blamed += diagnosis.unavailable.map(\.node) + (diagnosis.blockedRound?.missingRoundChanges ?? [])
                for name in explanation.committee
                where !lab.running.contains(lab.index(of: name)) && !blamed.contains(name) {
                    fail(
                        "the explanation does not name the absent \(name): \(explanation.lines.joined(separator: " "))")
                }
            }
            if let round = explanation.rounds.first, round.isRecorded, round.hasFailed, round.blocks.isEmpty,
                round.votes.isEmpty,
                !blamed.contains(round.proposer)
            {
                fail(
                    "the explanation does not name \(round.proposer), which made no proposal: \(explanation.lines.joined(separator: " "))"
                )
            }
            for name in blamed where !mayBeMissed(name, at: height) {
                fail("the explanation blames \(name): \(explanation.lines.joined(separator: " "))")
            }
        }
    }
}
