import ArgumentParser
import Configuration
import Coordination
import JSON
import Launcher
import NodeAPI
import Primitives

struct RollbackCommand: ActionCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollback", abstract: "Roll back the chain to an earlier block and continue from there.",
        discussion: "Stopped nodes roll back when they start again.")

    @Argument(help: "The last block to keep.")
    var height: UInt64
    @Flag(help: "Run the transactions of the discarded blocks again, as `recover` does.")
    var keepTransactions = false
    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        let network: any NetworkView = try await options.open()
        let way = NetworkRollback(network)
        let height = height
        let keeps = keepTransactions
        let outcome = try await interruptible { () throws(TestnetError) in
            try await way.rollBack(from: height, keepsTransactions: keeps)
        }
        say(outcome.text(of: "rolled back to"))
        outcome.replay.tell(of: "the discarded blocks", in: network)
        await network.updateDisruptionBudget { say($0) }
        return Verdict(outcome.replay.isComplete ? .yes : .unknown, document: .object(outcome.fields))
    }
}

extension NetworkRollback.Outcome {
    var fields: [String: JSONValue] {
        replay.fields.merging(["height": .integer(height), "absent": absent.json]) { _, own in own }
    }

    var nodes: String {
        absent.isEmpty ? "every running node" : "every node except \(absent.text)"
    }

    func text(of action: String) -> String {
        "\(action) block \(height) on \(nodes) in \(duration.seconds(digits: 2)) s"
    }
}
