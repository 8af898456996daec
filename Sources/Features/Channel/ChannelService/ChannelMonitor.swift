import ABI
import ChainAccess
import ChannelAgents
package import NodeHost
import Primitives
package import ServiceHost

extension ServiceKind {
    package static let channel = ServiceKind("channel", noun: "channel node")
}

/// What a chain node does for the channel nodes that run beside it.
package func channelMonitor(in node: NodeContext) -> NodeExtension {
    ServiceMonitor.nodeExtension(for: .channel, checkName: "channels", in: node) { folder in
        let contracts = try ChannelContracts.shipped(timeout: folder.channelConfiguration().timeout)
        return RollbackGuard.Terms(contract: contracts.network) { logs in
            logs.filter { $0.topics.first == ChannelABI.deposited.topic && $0.topics.count == 3 }.map {
                ChainCommitment(
                    $0.topics, level: UInt256(bigEndian: $0.data), sender: Address(lastBytesOf: $0.topics[2]))
            }
        }
    }
}
