import Chain
package import Health
import Primitives

// A diagnosis in sentences. They name commands without options, which the reader adds.
extension Diagnosis {
    private static let commandsShownMax: Int = 3

    /// The state of the chain and of every impaired node, with the remedies.
    package var text: String { sentences.joined(separator: " ") }

    private var sentences: [String] {
        let troubles: [String] = faultSentences + nodeSentences + disturbanceLines
        if cause == .down {
            // `up` needs the files of all nodes.
            return ["No node is running."] + (hasLostNode ? troubles : ["Run `firetower up` to resume the chain."])
        }
        if mayBeCutOff {
            let forward: String? = leader == nil ? survey.forwardCommand : nil
            return ["It is not known whether the chain is live: \(outOfReach)."]
                + (forward.map { ["Forward a port with `\($0)`."] } ?? troubles)
        }
        let place: String = head.map { "block \($0)" } ?? "an unknown block"
        guard isLive else {
            let since: String =
                headAge.map { "\(headClockTime.map { " since \($0)" } ?? "") (\(Self.text(ofAge: $0)))" } ?? ""
            return ["The chain has stalled at \(place)\(since): \(stallReason)."] + troubles + quorumAdvice
        }
        let moment: String = headAge.map { $0 < 2 ? ", just now" : ", \(Self.text(ofAge: $0)) ago" } ?? ""
        let next: String =
            switch leader?.status?.clock.rhythm {
            case .onDemand: " The next block is waiting for a transaction."
            case .byHand: " The next block is waiting for a mining call such as evm_mine."
            default: ""
            }
        return fault == nil
            ? ["The chain is live: \(place)\(moment).\(next)"] + troubles
            : troubles + ["Other nodes keep producing blocks despite the fault: \(place)\(moment).\(next)"]
    }

    /// What is injected.
    package var disturbanceLines: [String] { (stall?.disturbanceLines ?? []).map { $0.printable(atMost: 600) } }

    /// The findings that `text` leaves out.
    package var undescribed: [HealthFinding] {
        findings.filter { sentence($0.kind, about: [$0]) == nil && $0.kind != .stalled && $0.cause == nil }.map {
            $0.health(summary: "")
        }
    }

    /// What to do about a proven fault.
    package var faultAdvice: String? {
        guard case .fault(let stop) = fault?.kind else { return nil }
        let proof: [String] = [stop.fault].compactMap(\.self).map {
            "`firetower faults show \($0.hex.prefix(10))` explains the fault and how to save the proof."
        }
        let lines: [String] =
            fault?.remedy.map {
                [stop.advice.printable(atMost: 600)] + proof + ["To roll back this network, run \($0.command)."]
            }
            ?? proof + ["A ranger submits the proof to the parent chain, which decides on the rollback."]
        return lines.joined(separator: " ")
    }

    /// A word or two for the table of nodes.
    package func state(of node: Survey.Node) -> String {
        for finding in findings(about: node.name) {
            switch finding.kind {
            case .elsewhere: return "elsewhere"
            case .failed: return "halted"
            case .cutOff, .otherGenesis: return "cut off"
            case .missedRollback: return "missed rollback"
            case .votesLost: return "not voting"
            default: continue
            }
        }
        guard let status = node.status else {
            guard reach(of: node) != .absent else { return node.process == .paused ? "paused" : "stopped" }
            return node.process == .running && reach(of: node) == .peersOnly ? "busy" : "silent"
        }
        if let stopped = status.stopped { return "halted at \(stopped.lastGoodHeight)" }
        guard !node.isRanger else { return "running" }
        return isInCouncil(node) == false ? "not in council" : stall?.canAgree == true ? "running" : "no quorum"
    }

    /// "25 s", "3 min", "2 h", "3 days".
    package static func text(ofAge seconds: UInt64) -> String {
        switch seconds {
        case ..<120: "\(seconds) s"
        case ..<7_200: "\(seconds / 60) min"
        case ..<172_800: "\(seconds / 3_600) h"
        default: "\((seconds / 86_400).grouped) days"
        }
    }

    var outOfReach: String {
        leader == nil
            ? "no node can be reached from here"
            : "a quorum of the validators cannot be reached from here, and may be working behind a partition"
    }

    private var hasLostNode: Bool { survey.nodes.contains { $0.process == .lost } }

    private var linkAdvice: String {
        linkRemedy.map { "\($0.command) restores the links" } ?? "the nodes retry automatically"
    }

    private var stallReason: String {
        guard let stall else { return "no node responds" }
        guard let reason = stall.reason else {
            return "enough validators are running; check `firetower logs` for the cause"
        }
        return reason.printable(atMost: 600) + (stall.isPartitioned ? "; \(linkAdvice)" : "")
    }

    package var faultSentences: [String] {
        if let finding = fault?.health(summary: ""), branches != nil {
            return ["The chain has forked: \(finding.message).", finding.advice ?? ""]
        }
        return stopSentence.map { [$0] } ?? []
    }

    var stopSentence: String? {
        stop.map { report, witness in
            let halted: [String] = current.filter { $0.status?.stopped != nil }.map(\.name)
            let reason: String = report.reason.printable(atMost: 200)
            return halted.isEmpty
                ? "\(witness.name) has a proof that \(reason)."
                : "\(halted.enumeration) halted after block \(report.lastGoodHeight): \(reason)."
        }
    }

    /// One for all nodes with the same trouble.
    package var nodeSentences: [String] {
        func group(_ finding: NetworkFinding) -> NetworkFinding.Kind {
            if case .cutOff = finding.kind { .cutOff(nil) } else { finding.kind }
        }
        return findings.map(group).distinct.compactMap { kind in
            let alike: [NetworkFinding] = findings.filter { group($0) == kind }
            return sentence(alike[0].kind, about: alike)
        }
    }

    private func sentence(_ kind: NetworkFinding.Kind, about alike: [NetworkFinding]) -> String? {
        let names: [String] = alike.map(\.subject)
        let commands: String =
            alike.prefix(Self.commandsShownMax).compactMap(\.remedy?.command).joined(separator: ", ")
            + (alike.count > Self.commandsShownMax ? " and so on" : "")
        switch kind {
        case .down(.stopped):
            return
                "Stopped: \(names.listing) (\(names.count == 1 || hasLostNode ? commands : "`firetower up` starts them"))."
        case .down(.paused): return "Paused: \(names.listing) (\(commands))."
        case .down(.silent): return "Not responding: \(names.listing) (check \(commands))."
        case .directoryLost:
            return "The directory of \(names.enumeration) is gone. Restore it from a backup, or run "
                + "`firetower remove \(names.joined(separator: " "))` while the chain is live."
        case .otherGenesis(let expected):
            return "Refused for another genesis: \(names.listing). \(NetworkFinding.genesisAdvice(expected, commands))"
        case .failed(let why):
            return "Halted: \(names.listing): \(why.printable(atMost: 300))\(why.hasSuffix(".") ? "" : ".")"
                + (alike[0].remedy == nil ? "" : " Fix that, then run \(commands).")
        case .votesLost:
            return "Not voting: \(names.listing). The vote log is lost or may be out of date. Voting resumes once the "
                + "other nodes have supplied the earlier votes and blocks, so start any that are stopped or paused."
        case .cutOff(let refusal):
            if let other = survey.nodes.filter({ names.contains($0.name) }).compactMap(bannedBy).first {
                return "Banned for a minute for a protocol violation: \(names.listing) (see `firetower logs \(other)`)."
            }
            let detail: String =
                refusal.flatMap { linkRemedy == nil ? $0.text.printable(atMost: 300) : nil } ?? linkAdvice
            return "Cut off from \((stall?.sides.first ?? []).enumeration): \(names.listing) (\(detail))."
        case .missedRollback:
            return "Still serving blocks that a rollback has discarded: \(names.listing) (\(linkAdvice))."
        default: return nil
        }
    }

    /// Which validators the quorum needs, and the way out if they never return.
    private var quorumAdvice: [String] {
        guard let stall, let status = leader?.status, !stall.canAgree, stall.sides.count == 1, cause == .processes
        else { return [] }
        let absent: [String] = findings.filter { $0.role == .validator && $0.cause == .processes }.map(\.subject)
        let helpful: [String] = stall.unavailable.map(\.node).filter(absent.contains)
        let needed: Int = status.quorum - (status.committee.count - stall.unavailable.count)
        var advice: [String] = []
        if status.committee.count < status.council.count, (1..<max(1, absent.count)).contains(needed) {
            advice.append("The committee of the next block needs only \(needed) more of \(helpful.enumeration).")
        }
        guard !survey.hasParent, !absent.isEmpty else { return advice }
        return advice + [
            "If \(absent.count == 1 ? "\(absent[0]) is" : "they are") lost for good, "
                + "`firetower recover --without \(absent.joined(separator: ","))` continues with the others."
        ]
    }
}

extension String {
    /// At most this many characters, without control characters. Nodes may lie, and their text reaches a terminal.
    package func printable(atMost limit: Int) -> String {
        let plain: String = String(unicodeScalars.map { $0.isControl ? " " : Character($0) })
        return plain.count > limit ? String(plain.prefix(Swift.max(0, limit - 1))) + "…" : plain
    }
}
