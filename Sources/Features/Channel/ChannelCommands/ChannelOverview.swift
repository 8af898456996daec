import Chain
import ChainAccess
import ChannelAgents
import ChannelService
import Commands
import JSON
import Launcher
import Primitives
import ServiceHost

/// The state of all channel nodes, for people and as JSON.
struct ChannelOverview {
    private let reports: [ServiceReport]
    private let findings: [String]
    private let hint: String

    init(of fleet: ChannelFleet) async throws {
        hint = "there are no channel nodes: run \(fleet.network.command("channel up"))"
        reports = try await fleet.reports()
        findings = fleet.findingLines(of: reports)
    }

    var json: JSONValue { .array(reports.map(\.json)) }

    func lines() throws(JSONMismatch) -> [String] {
        guard !reports.isEmpty else { return [hint] }
        var nodes = Table("node", "role", "state", "account balance", "API")
        var channels = Table("channel", "state", "can send", "can receive", "locked", "net", "watchtower")
        let isWatched: Bool = reports.contains { $0.role == ChannelRole.watchtower.rawValue && $0.status != nil }
        for report in reports {
            let status: ChannelStatus? = try report.status.map(ChannelStatus.init(json:))
            nodes.add(
                report.name, report.role, status == nil ? "down" : "running",
                status?.balance.formattedKLAY ?? "", status == nil ? "" : report.url ?? "")
            for channel in status?.channels ?? [] {
                channels.add(
                    "\(report.name) > \(channel.partner)", channel.state.rawValue, channel.spendable.formattedKLAY,
                    channel.receivable.formattedKLAY, channel.locked.formattedKLAY, channel.net.formattedKLAY,
                    channel.isProtected.map { $0 ? "up to date" : isWatched ? "behind" : "down" } ?? "none")
            }
        }
        return [nodes.lines, channels.lines.count > 1 ? channels.lines : [], findings].filter { !$0.isEmpty }
            .joined(separator: [""]).map { $0 }
    }
}

extension PaymentReport {
    var text: String {
        let (amount, reasons): (String, [String]) = (amount.formattedKLAY, failures.map(\.message))
        guard status != .pending else { return "the payment of \(amount) to \(target) is still pending" }
        guard status == .succeeded else {
            return "could not pay \(amount) to \(target): \(reasons.joined(separator: "; "))"
        }
        let hubs = self.route.dropLast()
        let route =
            hubs.isEmpty
            ? "directly"
            : "over \(hubs.joined(separator: " and ")), for a fee of \(fee.formattedKLAY)"
        return "paid \(amount) to \(target) \(route)" + (reasons.isEmpty ? "" : " (\(reasons.joined(separator: "; ")))")
    }
}
