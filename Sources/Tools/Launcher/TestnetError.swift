public import ChainAccess
public import ChainClient
public import Configuration
internal import Primitives

/// Why a command on a local network failed. The text names the node and shows its last log lines.
public enum TestnetError: Error, Sendable, CustomStringConvertible {
    case configuration(ConfigurationError)
    /// The folder holds no network.
    case noNetwork(directory: String)
    /// The folder exists and was not made by this launcher; it is left alone.
    case notOurs(directory: String)
    /// The record of the network in the folder cannot be read.
    case damaged(directory: String, ConfigurationError)
    /// The network is running under another release, which is nil if it is too old to say.
    case otherRelease(String?, advice: String)
    /// A node's folder is gone, and its key with it.
    case lostNode(node: String, directory: String)
    /// `up` was asked for another shape than the network in the folder has.
    case otherShape(directory: String, difference: String)
    case unknownNode(name: String, known: [String])
    /// A node cannot have one of its ports, or not for itself: what is in the way, and what to do.
    case portTaken(String)
    /// No other node runs that could give this one its data again; in some networks there is none.
    case onlyNode(node: String, hasOthers: Bool, directory: String)
    /// Another launcher works on the same folder.
    case busy(directory: String)
    /// A node's process ended while it was awaited.
    case died(node: String, log: LogTail)
    /// A node did not reach what was awaited in time.
    case late(node: String, awaited: String, after: Duration, log: LogTail)
    /// No block comes while these council nodes may not vote. They were left running, for that passes by itself.
    case silentCouncil(nodes: [String], directory: String)
    /// The user ended the command; these nodes of those that it started still run.
    case interrupted(running: [String], directory: String)
    /// The command was interrupted while it waited for something that the network does.
    case waitGivenUp
    /// A node's process outlived even the kill signal, as a process in uninterruptible sleep does.
    case immortal(node: String, process: Int32)
    case notRunning(node: String)
    case stillRunning(nodes: [String])
    case unanswered(node: String, RPCClientError)
    case wrongAnswer(node: String, method: String, expected: String, found: String)
    case operation(String, reason: String)
    /// The state of the network rules the operation out. Nothing has been changed.
    case refused(String, reason: String)
    /// A demo has checked this claim, and found it false.
    case falseClaim(String)
    /// Reading the chain or sending a transaction failed.
    case chain(ChainError)

    public var description: String {
        switch self {
        case .configuration(let error): error.description
        case .noNetwork(let directory):
            NetworkFolder(directory).strandedChain?.description
                ?? "no network in \(directory): create one with `\(Invocation.testnet("up", in: directory))`, or pass --dir"
        case .notOurs(let directory):
            "\(directory) is not a Firetower network and was not changed: pass --dir with a new or empty directory"
        case .damaged(let directory, let error):
            "\(error). Restore the file from a backup, or stop the nodes and delete the network: "
                + Invocation.testnet("reset", in: directory)
        case .otherRelease(let release, let advice):
            "the network runs Firetower \(release ?? "0.4.0 or earlier"), but this program is \(Release.version). "
                + advice
        case .lostNode(let node, let directory):
            "\(directory)/\(node) is missing, including the private key of \(node). Restore it from a backup, or start "
                + "the other nodes one at a time with `\(Invocation.testnet("start NODE", in: directory))`, and then run "
                + "`\(Invocation.testnet("remove \(node)", in: directory))`. To start over with a new chain: "
                + Invocation.testnet("reset", in: directory)
        case .otherShape(let directory, let difference):
            "the network in \(directory) has \(difference): delete it first with "
                + "`\(Invocation.testnet("reset", in: directory))`, or use another --dir. To add nodes to a running "
                + "network, see `\(Invocation.testnet("add --help"))`"
        case .unknownNode(let name, let known): "no node \(name): this network has \(known.joined(separator: ", "))"
        case .portTaken(let text): text
        case .onlyNode(let node, let hasOthers, let directory):
            "\(node) cannot resync because no other node is running; its data was kept. "
                + (hasOthers
                    ? "Start the other nodes first: \(Invocation.testnet("up", in: directory))"
                    : "It is the only node. To start over with a new chain: "
                        + Invocation.testnet("reset", in: directory))
        case .busy(let directory): "another command is using \(directory): try again when it has finished"
        case .died(let node, let log): "\(node) exited unexpectedly\n\(log)"
        case .late(let node, let awaited, let after, let log):
            "\(node) did not reach \(awaited) within \(after.text)\n\(log)"
        case .silentCouncil(let nodes, let directory):
            "no new block yet: \(nodes.joined(separator: ", ")) cannot vote without a current vote log. The nodes are "
                + "still running, and recover once all of them can reach each other; see `\(Invocation.testnet("status", in: directory))`"
        case .interrupted(let running, let directory):
            running.isEmpty
                ? "interrupted: all nodes that this command started in \(directory) have been stopped"
                : "interrupted: \(running.joined(separator: ", ")) still running; "
                    + "`\(Invocation.testnet("down", in: directory))` stops all nodes"
        case .waitGivenUp: "interrupted: the network is still running, and the request may still take effect"
        case .immortal(let node, let process): "\(node): process \(process) did not exit even after SIGKILL"
        case .notRunning(let node): "\(node) is not running"
        case .stillRunning(let nodes): "\(nodes.joined(separator: ", ")) still running"
        case .unanswered(let node, .refused(let refusal)): "\(node): \(refusal.message)"
        case .unanswered(let node, let error): "\(node): \(error)"
        case .wrongAnswer(let node, let method, let expected, let found):
            "\(node): \(method): expected \(expected), found \(found)"
        case .operation(let what, let reason), .refused(let what, let reason): "\(what): \(reason)"
        case .falseClaim(let claim): "the demo failed: expected that \(claim)"
        case .chain(let error): error.description
        }
    }
}

extension TestnetError {
    /// Whether a plan or a node has turned the request down, as opposed to a timeout or a failure halfway.
    package var isRefusal: Bool {
        switch self {
        case .refused, .unanswered(_, .refused): true
        default: false
        }
    }

    /// Why `node` has not done what it was told: a network may have been made without faults on purpose.
    static func disobeyed(_ node: NodeRecord, _ error: RPCClientError) -> TestnetError {
        guard case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod else {
            return .unanswered(node: node.name, error)
        }
        return .operation(
            "fault injection is disabled on \(node.name)",
            reason: "the network was created with \"allowFaultInjection\": false")
    }
}

/// Runs `body` and says what went wrong with a file as a launcher's error.
package func configured<Value>(
    _ body: () throws(ConfigurationError) -> Value
) throws(TestnetError) -> Value {
    do throws(ConfigurationError) { return try body() } catch { throw .configuration(error) }
}
