import ChainAccess
import EconomyAgents
package import Primitives

/// What a running agent gives to its health check.
package struct SimulatedAgentStatus: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case relayer, challenger
        case shard = "shard agent"
        case staking = "staking agent"
        case channel = "channel node"
        case plasma = "Plasma node"

        /// The others notice an empty account only when they have something to send.
        package var watchesBalance: Bool { self == .staking || self == .channel || self == .plasma }
    }

    package let kind: Kind
    package let account: Address
    package let problem: String?

    package init(_ kind: Kind, _ account: Address, problem: String?) {
        (self.kind, self.account, self.problem) = (kind, account, problem)
    }
}

extension World {
    package var stakingAgents: [SimulatedAgentStatus] {
        machines.lazy.filter(\.isOn).compactMap(\.stakingAgent).map {
            SimulatedAgentStatus(.staking, $0.address, problem: $0.problem?.message)
        }
    }
}
