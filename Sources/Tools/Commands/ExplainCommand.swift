import ArgumentParser
import Configuration
import Health
import IncidentClient
import Incidents
import JSON
import Launcher
import NodeAPI
import Studies

struct ExplainCommand: ResultCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "explain", abstract: "Show what happened at one height, or why the chain has halted or stalled.",
        discussion: """
            For each round, it names the proposer, the validators that rejected the block and why, and the missing votes. \
            Nodes keep the votes of the latest 64 heights, and of heights with a fault proof.
            """)

    @Argument(help: "A block number (default: that of the present halt or stall, or else the latest block).")
    var height: UInt64?
    @Option(help: ArgumentHelp("Also write it to this HTML file, with a timeline of all nodes.", valueName: "file"))
    var report: String?
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let network: any NetworkView = try await options.open()
        let explanation: HeightExplanation = try await FaultLab(network).inquiry().explanation(of: height)
        for line in explanation.lines { say(line) }
        // The explanation itself is about a halt or a stall.
        let others: [HealthFinding] = explanation.findings.filter { ![.chainFault, .chainStalled].contains($0.code) }
        for line in NetworkHealth.lines(of: height == nil ? others : []) { say(network.pastable(line)) }
        if [.invalid, .forked].contains(explanation.ending),
            let advice = await NetworkRollback(network).recoveryAdvice()
        {
            say("\n\(advice)")
        }
        if let report {
            let page: IncidentReport = .init(explanation, injections: try await FaultLab(network).inquiry().outcomes())
            try UserFile(report).write(Array(page.html.utf8))
        }
        return explanation.json
    }
}
