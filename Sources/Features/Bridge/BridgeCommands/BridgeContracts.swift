import ABI
import Chain
import ChainAccess
import Configuration
import Primitives

/// The contracts of the bridge between two chains, and their addresses.
///
/// All of them are created through the CREATE2 proxy, so their addresses depend only on their code and on the two chain
/// ids. Nothing has to be recorded, and the chains alone say whether the bridge exists.
struct BridgeContracts: Sendable {
    /// The creation code of each contract, in the order of deployment. The last one creates and joins the bridge.
    let creationCodes: [Bytes]
    /// The same on both chains.
    let bridge: Address

    init(parent: UInt64, child: UInt64) throws {
        let proxy = try DeploymentProxy()
        let blueprints = [try Self.code("TwinToken"), try Self.code("TwinCollectible")]
        let arguments =
            [parent.abiValue, child.abiValue] + blueprints.map { proxy.address(of: $0).abiValue }
            + [.bytes(try Self.code("TokenBridge"))]
        let deployer = try Self.code("BridgeDeployer") + ABIValue.encode(arguments)
        creationCodes = blueprints + [deployer]
        // A contract's first nonce is 1 (EIP-161).
        bridge = createAddress(sender: proxy.address(of: deployer), nonce: 1)
    }

    private static func code(_ contract: String) throws -> Bytes {
        try ShippedFile.compiled("contracts", contract, in: "bridge")
    }
}
