import Configuration
import JSON
import NodeAPI
import NodeHost
import RPCServer
import Waiting

/// How the other nodes take part in a replacement. The node that asks locks another's directory, and that one closes its
/// files until the lock ends, which it also does if the first is killed.
func suspensionMethod(_ node: NodeContext) -> RPCMethod {
    let (directory, runner): (String, NodeRunner?) = (
        "\(node.settings.networkDirectory)/\(node.settings.name)", node.runner
    )
    return .asking(ForkAPI.suspend) { _ throws(RPCError) in
        guard let runner, AdvisoryLock.isTaken(on: directory) else {
            throw .server("no command is replacing this node's chain")
        }
        let (stopped, report): (AsyncStream<Void>, AsyncStream<Void>.Continuation) = AsyncStream.makeStream()
        Task.detached {
            await runner.restart(because: "the network is being reset") {
                report.yield()
                // Another process holds the lock, and its release sends no event.
                _ = await Poll(every: .milliseconds(5)).until { !AdvisoryLock.isTaken(on: directory) }
            }
            report.finish()
        }
        for await _ in stopped { return }
        throw .server("the node is starting or stopping")
    }
}
