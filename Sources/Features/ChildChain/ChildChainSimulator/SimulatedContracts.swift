import ChannelAgents
import ChannelSimulator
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

    package init(compiled: CompiledCode) throws {
        marketCode = try compiled("TaskMarket", "bytecode", "court")
        bridge = try SimulatedBridge(compiled)
        (channels, plasma) = try (ChannelParties.contracts(compiled), PlasmaParties.contract(compiled))
    }
}
