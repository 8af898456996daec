import ABI
import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import CourtCommands
import Primitives

/// The parameters of a bridge. They alone decide its address, so deploying again changes nothing, and a bridge that was
/// rolled back returns at the same address.
struct DogecoinDeployment: Sendable {
    let checkpoint: Hash32
    let payee: DogecoinPayee
    let workMin: UInt256
    let confirmations: UInt64
    let terms: TaskTerms

    private static let listedMax: UInt64 = 16

    private static func code(_ contract: String) throws -> Bytes {
        try ShippedFile.compiled("contracts", contract, in: "dogecoin")
    }

    /// The first bridges that were deployed on a chain.
    static func listed(on chain: ChainClient) async throws -> [Address] {
        let list: Address = try DeploymentProxy().address(of: code("DogeBridgeList"))
        guard try await !chain.code(of: list, at: .latest).isEmpty else { return [] }
        let count: UInt64 = try await chain.read(DogecoinABI.count, (), of: list)
        return try await chain.read(DogecoinABI.bridges, each: Array(0..<min(count, listedMax)), of: list)
    }

    /// Deploys whatever is missing.
    func run(with market: MarketClient) async throws -> (bridge: DogecoinBridge, isNew: Bool) {
        let (proxy, chain) = (try DeploymentProxy(), market.chain)
        let program: Hash32 = try await market.install(.dogecoinHeader())
        let blueprint: Bytes = try ShippedFile.compiled("contracts", "TwinToken", in: "bridge")
        let arguments: [ABIValue] = [
            market.market.address.abiValue, program.abiValue, (terms.deposit ?? 0).abiValue, terms.window.abiValue,
            terms.deadline.abiValue, proxy.address(of: blueprint).abiValue, payee.script.abiValue, checkpoint.abiValue,
            workMin.abiValue, confirmations.abiValue,
        ]
        let bridgeCode: Bytes = try Self.code("DogeBridge") + ABIValue.encode(arguments)
        let listCode: Bytes = try Self.code("DogeBridgeList")
        try await proxy.deploy([blueprint, listCode, bridgeCode], on: chain, from: market.payer)
        let (bridge, list) = (proxy.address(of: bridgeCode), proxy.address(of: listCode))
        let isNew: Bool = try await !chain.read(DogecoinABI.isListed, bridge, of: list)
        if isNew { try await chain.send(ContractCall(DogecoinABI.add, bridge, to: list), from: market.payer) }
        return (try await DogecoinBridge(at: bridge, on: chain), isNew)
    }
}
