internal import Chain
internal import ChainAccess
internal import Configuration
import Health
import Incidents
internal import JSON
internal import NodeAPI
internal import Primitives
import Ranger

/// What `watch` shows at one moment, as text. Knows no terminal.
package struct WatchFrame {
    let record: NetworkRecord
    let status: NetworkStatus
    /// That of the diagnosis.
    let text: String
    /// As `faults` lists them.
    let incidents: [[FaultReport]]
    /// The latest console.log lines, oldest first. They fill the rows that everything else leaves.
    var consoleLines: [String] = []

    /// The status of the node that is furthest.
    var leader: NodeStatus? { status.nodes.first { $0.node.name == status.diagnosis.leader?.name } }

    /// "block 12 in round 0 by cn1, sealed by cn1 cn2 cn3".
    var headLine: String {
        guard let leader, let head = leader.head else { return "no node responds" }
        let round = leader.certificate.map { " in round \($0.round)" } ?? ""
        let proposer = proposerName(leader).map { " by \($0)" } ?? ""
        let sealers = leader.certificate?.seals.map { record.name(of: $0.validator.hex) } ?? []
        let overrides: [String] = head.overrides.map { $0.kind + ($0.address.map { " of \($0)" } ?? "") }
        return "block \(head.summary.height)\(round)\(proposer)"
            + (sealers.isEmpty
                ? ""
                : ", sealed by \(sealers.count > NetworkSize.smallMax / 2 ? sealers.listing : sealers.joined(separator: " "))")
            + (overrides.first.map { ", \(overrides.count.counted("override")) (first: \($0))" } ?? "")
    }

    private func proposerName(_ status: NodeStatus) -> String? {
        guard let beneficiary = status.head?.beneficiary else { return nil }
        return record.nodes.first { $0.rewardAddress == beneficiary }?.name
    }

    /// "deciding 13, round 1: cn2 proposes; round 0 failed, because nothing came from cn1".
    var decidingLine: String? {
        let summaries: [HeightSummary] = status.nodes.filter { status.diagnosis.isCurrent($0.node.name) }.compactMap(
            \.rounds)
        let latest: [(Height, RoundReport)] = summaries.compactMap { one in one.rounds.last.map { (one.height, $0) } }
        guard let (height, report) = latest.max(by: { ($0.0, $0.1.round) < ($1.0, $1.1.round) }) else { return nil }
        // As long as nothing is late, nobody has missed anything.
        let reason: String? = report.round > 0 || !status.diagnosis.isLive ? status.diagnosis.stall?.reason : nil
        return "deciding \(height), round \(report.round): \(record.name(of: report.proposer.hex)) proposes"
            + (reason.map { "; \($0)" } ?? "")
    }

    func faultLine(_ report: FaultReport) -> String {
        "\(report.holder)  \(record.nodes.naming(report.labeledHeadline)) : \(report.proofName)"
    }

    /// The frame in at most `rows` lines of at most `columns` characters, with ANSI colours.
    func lines(columns: Int, rows: Int) -> [String] {
        var lines = [
            Self.cut("firetower  chain \(record.chainID)  block time \(record.blockTime.text)", columns, .bold),
            Self.cut(headLine, columns),
            Self.cut(decidingLine ?? "", columns),
            "",
        ]
        let groups: [[NodeStatus]] = status.rows
        for (index, row) in table.enumerated() {
            let style: Style? =
                switch index == 0 ? nil : groups[index - 1][0] {
                case nil: .bold
                case .some(let first) where status.isConvicted(first.node): .red
                case .some(let first) where first.surveyed.status?.stopped != nil: .green
                case .some(let first) where status.state(of: first) != "running": .yellow
                case .some: nil
                }
            lines.append(Self.cut(row, columns, style))
        }
        lines.append("")
        lines += Self.folded(text, columns).map { Self.cut($0, columns, status.diagnosis.isLive ? nil : .yellow) }
        lines += observations.flatMap { Self.folded("\($0.subject): \($0.message)", columns) }.map {
            Self.cut($0, columns, .yellow)
        }
        let hasRangers = status.nodes.contains { $0.ranger != nil }
        let faults = faultLines
        let count = hasRangers ? "\(faults.count)" : "unknown (no ranger responds)"
        lines.append(Self.cut("faults: \(count)", columns, faults.isEmpty ? nil : .red))
        lines += faults.flatMap { Self.folded($0, columns) }.map { Self.cut($0, columns, .red) }
        lines += Reports.droppedProofs(status.nodes).map { Self.cut($0, columns) }
        lines += consoleLines.suffix(max(0, rows - 1 - lines.count)).map { Self.cut($0, columns) }
        return Array(lines.prefix(max(1, rows - 1)))
    }

    private var faultLines: [String] {
        incidents.map { proofs in
            let names: String = Set(proofs.map(\.holder)).sorted().listing
            return "\(record.nodes.naming(Reports.text(ofIncident: proofs))) (detected by \(names))"
        }
    }

    /// What the rangers have observed and cannot prove, and the findings that the text leaves out.
    var observations: [HealthFinding] {
        status.conductChecks.flatMap(\.findings).filter { $0.code != .validatorConvicted }
            + status.diagnosis.undescribed
    }

    private var table: [String] {
        var table = Table("NODE", "STATE", "HEIGHT", "ROUND", "PEERS", "VALIDATED", "PROOFS", "HEAD")
        for row in status.rows {
            table.add(
                row.map(\.node.name).listing, status.state(of: row[0]), row.cell(\.height),
                row.cell(\.certificate?.round), row.cell(\.peers), row.cell(\.ranger?.validatedHeight),
                row.cell(\.ranger?.faultCount), row[0].head.map { String($0.summary.hash.hex.prefix(10)) } ?? "-")
        }
        return table.lines
    }

    package enum Style: String {
        case bold = "1"
        case red = "1;31"
        case green = "32"
        case yellow = "33"
    }

    /// `text` in lines of at most `columns` characters, broken between words where there are some.
    static func folded(_ text: String, _ columns: Int) -> [String] {
        var lines = [""]
        for word in text.split(separator: " ") {
            let line = lines[lines.count - 1]
            if !line.isEmpty, line.count + 1 + word.count > columns {
                lines.append(String(word))
            } else {
                lines[lines.count - 1] = line.isEmpty ? String(word) : "\(line) \(word)"
            }
        }
        return lines
    }

    /// `text` cut to `columns` characters, without control characters, in `style`.
    ///
    /// Some of it comes from nodes that may lie: nothing in it may reach the terminal as a command.
    package static func cut(_ text: String, _ columns: Int, _ style: Style? = nil) -> String {
        let short = text.printable(atMost: columns)
        return style.map { "\u{1B}[\($0.rawValue)m\(short)\u{1B}[0m" } ?? short
    }
}
