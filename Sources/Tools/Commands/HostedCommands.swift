import ArgumentParser
import EthRPC
import Launcher
import NodeAPI
import Synchronization
import Waiting

/// Runs the dashboard's commands inside a node that no launcher has started, so that no client can start a process.
///
/// They only call JSON-RPC methods. `testnet_command` has refused the options that name files or other networks.
final class HostedCommands: Sendable {
    private typealias Command = any (AsyncParsableCommand & SendableMetatype).Type

    private static let commands: [String: Command] = [
        "inject": InjectCommand.self, "partition": PartitionCommand.self, "delay": DelayCommand.self,
        "heal": HealCommand.self,
    ]

    private let network: OwnNetwork
    private let isRunning: Atomic<Bool> = .init(false)

    init(_ network: OwnNetwork) { self.network = network }

    static func includes(_ name: String) -> Bool { commands[name] != nil }

    /// The outcome has no exit code if the command is still running after `timeout`.
    func run(_ words: [String], timeout: Duration) async -> Result<NetworkOutcome, FaultRefusal> {
        guard let name = words.first, let command = Self.commands[name] else {
            return .failure(
                FaultRefusal("this node was not started by `firetower up`, so it cannot control other nodes' processes")
            )
        }
        guard !isRunning.exchange(true, ordering: .acquiring) else {
            return .failure(FaultRefusal("this node is still running another command"))
        }
        let (capture, end): (CommandCapture, ChangeSignal) = (.init(network), .init())
        let start: UInt64 = end.count
        let task: Task<Int32, Never> = Task {
            defer {
                isRunning.store(false, ordering: .releasing)
                end.notify()
            }
            return await CommandCapture.current.withValue(capture) {
                await Self.exitCode(of: command, Array(words.dropFirst()))
            }
        }
        await end.wait(beyond: start, atMost: timeout)
        return .success(NetworkOutcome(exitCode: end.count == start ? nil : await task.value, text: capture.text))
    }

    private static func exitCode(of type: Command, _ arguments: [String]) async -> Int32 {
        do {
            return try await RootCommand.exitCode(running: type.parse(arguments), arguments)
        } catch {
            if !(error is ExitCode) { Console.complain("Error: \(type.message(for: error))\n") }
            return type.exitCode(for: error).rawValue
        }
    }
}
