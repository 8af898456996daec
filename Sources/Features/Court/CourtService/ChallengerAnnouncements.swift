import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import EthRPC
import JSON
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import Synchronization
import Waiting

/// The challengers outside of nodes that are known to run. An idle one leaves no trace in the chain, so each announces
/// itself, and is forgotten soon after it has stopped.
final class ChallengerAnnouncements: Sendable {
    struct Challenger: Hashable, Sendable {
        let account: Address
        /// Nil if it checks all tasks.
        let tasks: [UInt64]?
    }

    private let expiries: Mutex<[Challenger: ContinuousClock.Instant]> = .init([:])

    private static let interval: Duration = .seconds(2)
    /// One announcement may be lost.
    private static let lifetime: Duration = .seconds(5)
    private static let forwardingTimeout: Duration = .seconds(1)
    private static let challengersMax: Int = 64

    private static let announce: MethodDeclaration<(Address, [UInt64]?, Bool?), Bool> = .init(
        NetworkMethod.council_announceChallenger,
        "Tells the health check `tasks` that a challenger with this account runs for the next 5 seconds, for all tasks "
            + "or the listed ones. With `forward`, the node tells the other nodes too.",
        .required("account", .addressArgument),
        .optional("tasks", .array(.quantityArgument, max: Int(TaskHealth.tasksMax))), .optional("forward", .bool),
        result: "true", .bool)

    var running: [Challenger] { expiries.withLock { $0.filter { $0.value > .now }.map(\.key) } }

    func method(of node: NodeContext) -> RPCMethod {
        .asking(Self.announce) { arguments throws(RPCError) in
            let challenger: Challenger = .init(account: arguments.0, tasks: arguments.1)
            guard self.add(challenger) else {
                throw .server("\(Self.challengersMax) other challengers have announced themselves")
            }
            if arguments.2 == true { await Self.forward(challenger, from: node) }
            return true
        }
    }

    private func add(_ challenger: Challenger) -> Bool {
        expiries.withLock { expiries in
            expiries = expiries.filter { $0.value > .now && $0.key != challenger }
            guard expiries.count < Self.challengersMax else { return false }
            expiries[challenger] = .now + Self.lifetime
            return true
        }
    }

    /// Every node runs the check, but a challenger may be able to reach only one.
    private static func forward(_ challenger: Challenger, from node: NodeContext) async {
        await withDiscardingTaskGroup { group in
            for other in node.network?.roster ?? [] where other.name != node.settings.name {
                let client: RPCClient = .init(other.rpc, token: node.settings.rpcToken, timeout: forwardingTimeout)
                group.addTask {
                    // A node that misses it reports the tasks as unchecked, or is itself reported as absent.
                    _ = try? await client.call(announce(challenger.account, challenger.tasks, nil))
                    client.close()
                }
            }
        }
    }

    /// Announces a challenger until the task is cancelled.
    static func keepAnnouncing(_ settings: CourtAgentSettings, on chain: ChainClient, warn: (String) -> Void) async {
        let tasks: [UInt64]? = settings.onlyTasks.map { Array($0.sorted().suffix(Int(TaskHealth.tasksMax))) }
        var hasWarned: Bool = false
        repeat {
            do throws(ChainError) { _ = try await chain.request(announce(settings.account, tasks, true)) } catch {
                // The challenger's own requests report an unavailable chain.
                guard !error.isUnavailable, !hasWarned, !Task.isCancelled else { continue }
                warn("`status` will not know that this challenger runs: \(error)")
                hasWarned = true
            }
            // This waits for time, because nodes conclude from a missing announcement that the challenger has stopped.
        } while await Poll(every: interval).next()
    }
}
