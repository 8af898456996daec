import ChannelAgents
import ChannelSimulator
import NativeCalls
import PlasmaAgents
import PlasmaSimulator
package import Primitives
package import Simulator

/// The contracts that simulated features deploy.
package struct SimulatedContracts: Sendable {
    /// The creation code of contracts/TaskMarket.vy.
    package let marketCode: Bytes
    let channels: ChannelContracts
    let plasma: PlasmaContract
    let bridge: SimulatedBridge
    let rewardCode: RewardContracts.Code

    package init(compiled: CompiledCode) throws {
        marketCode = try compiled("TaskMarket", "bytecode", "court")
        bridge = try SimulatedBridge(compiled)
        rewardCode = try RewardContracts.Code(compiled)
        (channels, plasma) = try (ChannelParties.contracts(compiled), PlasmaParties.contract(compiled))
    }
}
