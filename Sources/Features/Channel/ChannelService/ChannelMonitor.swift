import ABI
import ChainAccess
import ChannelAgents
import NodeAPI
package import NodeHost
import Primitives
package import ServiceHost

extension ServiceKind {
    package static let channel = ServiceKind("channel", noun: "channel node")
}

/// What a chain node does for the channel nodes that run beside it.
package func channelMonitor(in node: NodeContext) -> NodeExtension {
    ServiceMonitor.nodeExtension(for: .channel, checkName: "channels", listing: .channel_nodes, in: node) { folder in
        let contracts = try ChannelContracts.shipped(timeout: folder.channelConfiguration().timeout)
        return RollbackGuard.Terms(contracts: [contracts.registry, contracts.token, contracts.network]) {
            $0.flatMap(commitments)
        }
    }
}

private func commitments(in log: ChainLog) -> [ChainCommitment] {
    guard let topic = log.topics.first, let account = log.topics.last.map(Address.init(lastBytesOf:)) else { return [] }
    let amount = UInt256(bigEndian: log.data.prefix(32))
    return switch topic {
    case ChannelABI.deposited.topic: [.duty(of: account), .progress(subject: log.topics, level: amount)]
    case ChannelABI.wrapped.topic: [.deposit(account, amount)]
    // A node or its watchtower has met a deadline.
    case ChannelABI.updated.topic, ChannelABI.revealed.topic: [.duty(of: nil)]
    default: []
    }
}
