import ArgumentParser
import ChainRPC
import Configuration
import Health
import Incidents
import JSON
import Launcher
import NodeAPI

struct StatusCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the state of every node and the health of the network, with advice for each problem.")

    @Flag(
        help: "Print a JSON array with one object per node. The fields \"chain\" and \"health\" describe the network.")
    var json = false
    @Flag(
        help: ArgumentHelp(
            "Exit with 1 if a health check finds a problem or `follow` has a finding, and with 2 if a check could not "
                + "run, or `follow` is blocked or could not verify everything."))
    var check = false
    @OptionGroup var options: NetworkOptions

    var isCheck: Bool { check }

    func verdict() async throws -> Verdict {
        let followed = FollowedFolder(options.place.folder.path)
        if options.url == nil, followed.isThere {
            let status = try await followed.status()
            json ? sayJSON(status.json) : status.lines.forEach { say($0) }
            return check ? status.verdict : .yes
        }
        let network: any NetworkView = try await options.open()
        let health =
            check
            ? await NetworkHealth.settled(of: network) : await NetworkHealth(of: network, asking: network.surveyor())
        let status: NetworkStatus = health.status
        let services: [ServiceStatus] = try ServiceStatus.all(of: network)
        let twins: [ServiceStatus] = ServiceStatus.twins(of: network)
        if json {
            var condition: ChainCondition = status.diagnosis.condition
            condition.text = network.pastable(condition.text)
            var fields: [String: JSONValue] = [
                "chain": condition.json,
                "health": health.report.json, "services": .array(services.map(\.json)),
                "childChains": .texts(network.descendantNames), "twins": .array(twins.map(\.json)),
            ]
            for hook in Feature.installed.compactMap(\.statusFields) { fields.merge(await hook(network)) { $1 } }
            sayJSON(.array(status.nodes.map { status.json(of: $0).setting(fields) }))
        } else {
            for line in Reports.status(status, of: network) { say(line) }
            for (title, rows) in [("TWIN", twins), ("SERVICE", services)] where !rows.isEmpty {
                var table: Table = Table(title, "STATE", "PID", "URL")
                for one in rows {
                    table.add(
                        one.service.name, one.service.isDisabled ? "disabled" : one.presence.rawValue,
                        one.processID.map(String.init) ?? "-", one.service.url ?? "-")
                }
                for line in [""] + table.lines + [""] { say(line) }
            }
            for hook in Feature.installed.compactMap(\.statusLines) {
                for line in await hook(network) { say(line) }
            }
            for line in health.lines { say(line) }
        }
        return check ? health.verdict : .yes
    }
}

/// The row of a service or a twin in `status`.
private struct ServiceStatus {
    let service: ServiceRecord
    let presence: NodePresence
    let processID: Int32?

    static func all(of network: any NetworkView) throws -> [ServiceStatus] {
        // The roster needs the files of all chains, and `status` must work while another chain's are damaged.
        if let launched = network.launched {
            return try launched.services().map {
                ServiceStatus(
                    service: ServiceRecord(name: $0.name, url: $0.url, isDisabled: $0.isDisabled),
                    presence: $0.process.presence, processID: $0.processID)
            }
        }
        guard let chain = try network.currentRoster()[network.location.child] else { return [] }
        return chain.services.map {
            ServiceStatus(service: $0, presence: chain.presence[$0.name] ?? .unreachable, processID: nil)
        }
    }

    static func twins(of network: any NetworkView) -> [ServiceStatus] {
        guard let launched = network.launched else { return [] }
        return launched.twins.map { twin in
            let process: NodeProcess = launched.process(twin)
            return ServiceStatus(
                service: ServiceRecord(name: twin.name, url: twin.url, isDisabled: false), presence: process.presence,
                processID: process.state == .stopped ? nil : process.identity?.id)
        }
    }

    var json: JSONValue {
        service.json.setting(["state": .string(presence.rawValue), "pid": processID.map(JSONValue.integer) ?? .null])
    }
}

struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Show new blocks, their signers, proven faults and console.log lines as they arrive, until Ctrl-C.")

    @OptionGroup var options: NetworkOptions

    func run() async throws {
        await Watch(try await options.open()).run()
    }
}
