import ArgumentParser
import ChainClient
import Coordination
import Incidents
import JSON
import Launcher
import NodeAPI

struct WaitCommand: CheckCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "wait", abstract: "Wait until every reachable node and service has caught up.",
        discussion: """
            Afterwards they all show every block, cheat code and rollback that any node had when the command began. \
            Stopped, paused, partitioned and banned ones are named. The exit code is 1 if nodes have different \
            blocks at one height or have halted at an invalid one, and 2 if another one is late.
            """)

    @Option(
        help: ArgumentHelp(
            "The longest time to wait, such as 10s (default: as long as the late nodes make progress).",
            valueName: "time"))
    var timeout: DurationArgument?
    @Flag(help: "Print a JSON object with the fields \"position\" and \"absent\".")
    var json: Bool = false
    @OptionGroup var options: NetworkOptions

    func validate() throws {
        guard timeout?.duration != .zero else { throw ValidationError("--timeout: expected more than 0") }
    }

    func verdict() async throws -> Verdict {
        let (network, timeout): (any NetworkView, Duration?) = (try await options.open(), timeout?.duration)
        let progress: Task<Void, Never> = network.showSyncProgress()
        defer { progress.cancel() }
        let (position, absent) = try await interruptible { () throws(TestnetError) in
            try await network.barrier(includingServices: true, awaiting: nil, timeout: timeout)
        }
        let diagnosis: Diagnosis = await network.diagnosis()
        if json { sayJSON(BarrierReceipt(position, absent: absent).json) }
        guard diagnosis.fault == nil else {
            Console.complain("Error: the nodes do not agree on one chain: \(network.pastable(diagnosis.text))\n")
            return .no
        }
        guard !json else { return .yes }
        say(
            "every node and service has reached block \(position.height)"
                + (absent.isEmpty ? "" : ", except \(absent.text)"))
        if !diagnosis.isLive { say(network.pastable(diagnosis.text)) }
        return .yes
    }
}
