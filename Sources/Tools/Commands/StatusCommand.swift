import ArgumentParser
import ChainRPC
import Configuration
import Health
import JSON
import Launcher
import NodeAPI

struct StatusCommand: AsyncParsableCommand {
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
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let followed = FollowedFolder(options.folder.path)
        if followed.isThere {
            let status = try await followed.status()
            json ? sayJSON(status.json) : status.lines.forEach { say($0) }
            if check, status.exitCode != 0 { throw ExitCode(status.exitCode) }
            return
        }
        let network: LocalNetwork = try options.network()
        let view: any NetworkView = try await network.observed()
        let health = check ? await NetworkHealth.settled(of: view) : await NetworkHealth(of: view)
        let (statuses, condition) = (health.statuses, health.condition)
        // Processes on other hosts cannot be seen from here.
        let services: [NetworkProcess] = try view.launched?.services() ?? []
        if json {
            var fields: [String: JSONValue] = [
                "health": health.report.json, "services": .array(services.map(\.json)),
                "childChains": .texts(network.folder.descendants.map(\.name)),
            ]
            for hook in Feature.installed.compactMap(\.statusFields) { fields.merge(await hook(network)) { $1 } }
            sayJSON(.array(statuses.map { $0.json(in: condition, adding: fields) }))
        } else {
            for line in Reports.status(statuses, condition, of: network) { say(line) }
            var table: Table = Table("SERVICE", "STATE", "PID", "URL")
            for one in services {
                table.add(
                    one.name, one.isDisabled ? "disabled" : one.process.state.rawValue,
                    one.processID.map(String.init) ?? "-", one.url ?? "-")
            }
            if !services.isEmpty { for line in [""] + table.lines + [""] { say(line) } }
            for hook in Feature.installed.compactMap(\.statusLines) {
                for line in await hook(network) { say(line) }
            }
            for line in health.lines { say(line) }
        }
        if check, health.exitCode != 0 { throw ExitCode(health.exitCode) }
    }
}

struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Show new blocks, their signers, proven faults and console.log lines as they arrive, until Ctrl-C.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        await Watch(try options.network()).run()
    }
}
