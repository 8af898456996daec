import ChannelAgents
import PlasmaAgents
package import Primitives

/// The contracts that simulated features deploy.
package struct SimulatedContracts: Sendable {
    /// The creation code of contracts/TaskMarket.vy.
    package let marketCode: Bytes
    let channels: ChannelContracts
    let plasma: PlasmaContract

    /// - Parameter compiled: Returns the bytes under a key in a file of `configs`.
    package init(compiled: (_ file: String, _ key: String, _ directory: String) throws -> Bytes) throws {
        marketCode = try compiled("TaskMarket", "bytecode", "court")
        channels = try ChannelContracts(timeout: ChannelParties.timeout) { try compiled("contracts", $0, "channels") }
        plasma = try PlasmaParties.contract(compiled("contracts", "PlasmaCash", "plasma"))
    }
}
