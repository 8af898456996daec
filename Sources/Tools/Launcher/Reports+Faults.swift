import Configuration
internal import Primitives

// What commands print of faults.
extension Reports {
    /// One line a fault, with the id that `faults show` takes; who sealed a wrong block before who proposed it.
    public static func flags(_ flags: [FaultLab.Flag], _ network: LocalNetwork) -> [String] {
        let observers = FaultLab(network).observers
        let isUnguarded = !observers.contains { $0.role == .ranger }
        let caution =
            isUnguarded
            ? [
                "No ranger is running, so this list comes from the validators. They prove invalid votes but not "
                    + "invalid blocks; \(network.command("logs")) shows the blocks that they reject."
            ] : []
        guard !flags.isEmpty else {
            return ["No fault is known to \(observers.map(\.name).enumeration)."] + caution
        }
        var table = Table("ID", "KNOWN TO", "PROOF", "FAULT")
        for (flag, rangers) in unique(flags) {
            let words = network.record.nodes.naming(flag.summary)
            table.add(
                String(flag.id.prefix(10)), rangers.joined(separator: ", "),
                WatchFrame.cut(flag.proofName, 60), WatchFrame.cut(words, 400))
        }
        let hints = flags.gravest.map { gravest in
            let isAlone = flags.allSatisfy { $0.id == gravest.id }
            let command = network.command("faults show \(gravest.id.prefix(10))")
            return ["", "\(command) explains \(isAlone ? "it" : "the most severe one")."]
        }
        return table.lines + (hints ?? []) + caution
    }

    /// Each fault once, with all who know it: in the order of heights, those with the most culprits first.
    private static func unique(_ flags: [FaultLab.Flag]) -> [(flag: FaultLab.Flag, rangers: [String])] {
        var faults: [(flag: FaultLab.Flag, rangers: [String])] = []
        var places: [String: Int] = [:]
        for flag in flags {
            if let place = places[flag.id] {
                faults[place].rangers.append(flag.ranger)
            } else {
                places[flag.id] = faults.count
                faults.append((flag, [flag.ranger]))
            }
        }
        return faults.sorted { ($0.flag.height, -$0.flag.guiltyCount) < ($1.flag.height, -$1.flag.guiltyCount) }
    }

    /// The faults that can be injected, and what their levels mean.
    public static func faultKinds(_ kinds: [FaultLab.Kind]) -> [String] {
        var table = Table("FAULT", "LEVELS", "PROOF", "WHAT HAPPENS")
        for kind in kinds {
            table.add(kind.name, kind.levels.joined(separator: ", "), kind.proof ?? "-", kind.summary)
        }
        return table.lines + [""] + levels
    }

    private static let proofKinds: [String: String] = [
        "PAIR": "conflicting votes", "HEADER": "invalid header", "BODY": "invalid body", "EXEC": "wrong execution",
        "JUSTIFICATION": "unjustified proposal", "FORK": "two sealed blocks",
    ]

    /// Words before codes: "wrong execution (EXEC stateRoot)". A rule that only repeats the kind is left out.
    package static func proofName(kind: String, rule: String) -> String {
        let code: String = kind.lowercased() == rule.lowercased() ? kind : "\(kind) \(rule)"
        return proofKinds[kind].map { "\($0) (\(code))" } ?? code
    }

    /// What the levels of faults mean, one line each.
    public static let levels = [
        "S  sealed: a quorum signs the block; honest nodes halt before it",
        "P  proposal: honest validators reject the block; the chain stays live",
        "F  fork: two blocks are sealed at the same height",
        "G  gossip: the block is sent to rangers without enough seals",
        "C  conduct: the fault is in a node's messages or silence, not in a block",
    ]
}

extension FaultLab.Flag {
    var proofName: String { Reports.proofName(kind: kind, rule: rule) }
}
