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

    var lines: [String] {
        guard !reports.isEmpty else { return [hint] }
        var nodes = Table("node", "role", "state", "account balance", "API")
        var channels = Table("channel", "state", "can send", "can receive", "locked", "net", "watchtower")
        let isWatched: Bool = reports.contains { $0.role == ChannelRole.watchtower.rawValue && $0.status != nil }
        let protections: [JSONValue: String] = [true: "up to date", false: isWatched ? "behind" : "down"]
        for report in reports {
            let status = report.status
            nodes.add(
                report.name, report.role, status == nil ? "down" : "running",
                status?.amount("balance").formattedKLAY ?? "", status == nil ? "" : report.url ?? "")
            for channel in status?["channels"]?.array ?? [] {
                let protection: String = channel["protected"].flatMap { protections[$0] } ?? "none"
                channels.add(
                    cells: ["\(report.name) > \(channel["partner"]?.string ?? "")", channel["state"]?.string ?? ""]
                        + ["spendable", "receivable", "locked"].map { channel.amount($0).formattedKLAY }
                        + [channel.signedKLAY("net"), protection])
            }
        }
        return [nodes.lines, channels.lines.count > 1 ? channels.lines : [], findings].filter { !$0.isEmpty }
            .joined(separator: [""]).map { $0 }
    }

    static func text(ofPayment payment: JSONValue) -> String {
        let (amount, target) = (payment.amount("amount").formattedKLAY, payment["target"]?.string ?? "")
        let reasons: [String] = payment["failures"]?.array?.compactMap { $0["message"]?.string } ?? []
        guard payment["status"] != "pending" else { return "the payment of \(amount) to \(target) is still pending" }
        guard payment["status"] == "succeeded" else {
            return "could not pay \(amount) to \(target): \(reasons.joined(separator: "; "))"
        }
        let hubs = payment.strings("route").dropLast()
        let route =
            hubs.isEmpty
            ? "directly"
            : "over \(hubs.joined(separator: " and ")), for a fee of \(payment.amount("fee").formattedKLAY)"
        return "paid \(amount) to \(target) \(route)" + (reasons.isEmpty ? "" : " (\(reasons.joined(separator: "; ")))")
    }
}
