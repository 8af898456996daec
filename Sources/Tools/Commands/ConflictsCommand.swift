import ArgumentParser
import IncidentClient
import Incidents
import JSON
import Launcher
import NodeAPI

struct ConflictsCommand: CheckCommand, FormattedCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "conflicts", abstract: "Compare the nodes' branches, and show a fork with its double spends.",
        discussion: """
            It works during a partition, and after the nodes have halted. It exits with 0 without a fork, with 1 for a \
            fork, and with 2 if a node that might have another branch could not be compared.
            """)

    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        let network: any NetworkView = try await options.open()
        let conflicts: Conflicts = try await FaultLab(network).inquiry().conflicts()
        for line in conflicts.lines { say(line) }
        return Verdict(conflicts.isForked.map { $0 ? .no : .yes } ?? .unknown, document: conflicts.json)
    }
}
