import Chain
import CourtAgents
import JSON
import Launcher
import Primitives
import Wasm

extension MarketTask {
    var json: JSONValue {
        var members: [String: JSONValue] = result?.members ?? [:]
        let texts: [String: String] = [
            "state": "\(state)", "giver": giver.hex, "program": program.hex, "reward": "\(reward)",
            "deposit": "\(deposit)",
        ]
        var numbers: [String: UInt64] = [
            "task": id, "stepsMax": stepsMax, "stride": stride, "window": window, "deadline": deadline,
            "postedAt": postedAt,
        ]
        if hasSolver { (members["solver"], numbers["claim"]) = (JSONValue.string(solver.hex), claim) }
        for (key, text) in texts { members[key] = .string(text) }
        for (key, number) in numbers { members[key] = .integer(Int64(clamping: number)) }
        return .object(members)
    }

    static func table(of tasks: [MarketTask], format: ResultFormat) -> Table {
        var table = Table("task", "state", "reward", "program", "solver", "result")
        for task in tasks {
            table.add(
                "\(task.id)", "\(task.state)", task.reward.formattedKLAY, String(task.program.hex.prefix(10)),
                task.hasSolver ? task.solver.hex : "-", task.result.map(format.abbreviatedString) ?? "-")
        }
        return table
    }
}

extension RunEnding {
    /// Of an object in JSON.
    var members: [String: JSONValue] { ["status": .integer(Int64(status)), "output": .string(output.hex)] }
}
