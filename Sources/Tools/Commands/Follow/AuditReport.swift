import EthereumChain
import Follower
import Launcher
import Primitives
import Seals

/// What an audit found, for people.
struct AuditReport {
    let subject: AuditSubject
    let end: FollowEnd
    /// The block that it was to reach; nil where it was to go on.
    let last: UInt64?
    let compares: FollowOptions.Comparison
    /// All that does not agree, in sentences, oldest first.
    let findings: [String]
    /// How many of them are of earlier runs.
    let earlierCount: Int
    /// Whether this run or an earlier one in the same directory has passed blocks without a node's receipts.
    let lacksReceipts: Bool

    private var start: UInt64 { subject.network.start }
    private var isExecuted: Bool { subject.network.isExecuted }

    /// Whether everything that was asked for was checked.
    private var isWhole: Bool {
        guard end.doubt == nil, end.unverified == nil, start == 0 || last ?? .max > start else { return false }
        guard !lacksReceipts else { return false }
        let lacksState: Bool = isExecuted && end.firstState == nil
        return last == nil || (end.isComplete && !lacksState && end.silent.isEmpty && !isMissingAnswers)
    }

    /// Why the audit is not whole; nil if it is.
    var unverified: String? {
        guard !isWhole else { return nil }
        return end.doubt?.description ?? end.unverified?.description
            ?? "the last audit did not verify everything that was asked for; see its report"
    }

    private var isMissingAnswers: Bool { compares == .all && !end.untold.isEmpty }

    var lines: [String] {
        let tally = end.tally
        let blocks = end.height == start ? "no blocks" : "blocks \(start + 1) to \(end.height)"
        let accounts: String = isExecuted ? ", \(end.accounts.counted("account"))" : ""
        let origin: String = isExecuted || start == 0 ? "genesis" : "block \(start)"
        var lines = [
            "checked   \(blocks), \(tally.transactions.counted("transaction"))\(accounts)",
            "network   chain \(subject.network.chainID), \(origin) \(subject.network.genesisHash)",
        ]
        if let profile = subject.profile { lines.append("client    \(profile)") }
        if let executed { lines.append("executed  \(executed)") }
        if tally.privateTransactions > 0 {
            lines.append("private   \(tally.privateTransactions.counted("transaction")), visible only to the parties")
        }
        if !tally.validators.isEmpty {
            // Kaia does not enforce turns, and signs rounds only since its Permissionless hardfork.
            if isExecuted { lines += ["", "\(tally.lostRounds.counted("round")) ended without a block"] }
            lines += [""] + validators
        }
        let skipped: [String] =
            compares == .none
            ? [isExecuted ? "the nodes' receipts and accounts" : "other nodes' transactions and receipts"] : []
        lines += Self.list(subject.unchecked + skipped, "not checked:")
        lines += Self.list(subject.trusted + end.trusted + end.untold, "taken on trust:")
        lines += Self.list(subject.caveats, "caveats:")
        if last != nil { lines += Self.list(end.silent, "never compared:") }
        return lines + [""] + conclusion
    }

    private static func list(_ items: [String], _ title: String) -> [String] {
        items.isEmpty ? [] : ["", title] + items.map { "  \($0)" }
    }

    private var conclusion: [String] {
        var lines: [String] = []
        if let last, !end.isComplete { lines.append("not finished: block \(last) was not reached") }
        if !findings.isEmpty {
            lines += ["\(findings.count.counted("finding")):"] + findings.map { "  \($0)" }
            if earlierCount > 0 {
                lines.append("\(earlierCount.grouped) from earlier runs; use another --dir to start over")
            }
        }
        if lacksReceipts {
            lines.append(
                "the receipts of some blocks were not compared: audit a node that serves them in a new --dir, or pass "
                    + "--compare none")
        }
        if let blocks = end.unverified { lines.append(blocks.description) }
        if let doubt = end.doubt { return lines + [doubt.description] }
        guard findings.isEmpty else { return lines }
        guard end.height > start else { return lines + ["nothing was checked"] }
        guard isWhole else { return lines + ["no mismatch was found, but not everything could be verified"] }
        return lines + [isExecuted && last != nil ? "everything agrees" : "what was checked agrees"]
    }

    /// Which blocks were executed, where it is not all of them.
    private var executed: String? {
        guard isExecuted else { return "none, so a wrong state root would not be found" }
        guard let first = end.firstState else { return "none: the state from --state matches no block so far" }
        guard first > start || end.executed < end.height else { return nil }
        let range = end.executed > first ? "blocks \(first + 1) to \(end.executed)" : "none"
        return "\(range); of the other blocks, headers and seals were verified"
    }

    private var validators: [String] {
        var table = Table("VALIDATOR", "PROPOSED", "SEALED", "OF", "MISSED TURNS")
        for (validator, work) in end.tally.validators.sorted(by: { $0.key < $1.key }) {
            let missed: String = isExecuted ? work.missed.grouped : "-"
            table.add(cells: ["\(validator)"] + [work.proposed, work.sealed, work.due].map(\.grouped) + [missed])
        }
        return table.lines
    }
}
