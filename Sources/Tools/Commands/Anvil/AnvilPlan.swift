import Chain
import ChainAccess
import ChainClient
import Configuration
import DebugRPC
import JSON
import Launcher
import NodeAPI
import Primitives
import Validation

/// A network in anvil's place, and the cheat codes that it gets before the first client.
struct AnvilPlan: Sendable {
    var manifest: TestnetManifest = TestnetManifest()
    var height: Height?
    var coinbase: Address?
    private var dump: AnvilDump?

    /// Leaves room in a block for the request to mine it, and for the other cheat codes of the start.
    private static let reservedOverrides: Int = 8
    /// A state up to this size stays pending, so that it takes no block, and no reward is added to its balances.
    private static let pendingChangesMax: Int = 4_096

    /// As in anvil, the height and the clock continue from the dump.
    mutating func load(_ dump: AnvilDump) {
        (self.dump, height) = (dump, dump.height ?? height)
        manifest.timestamp = dump.timestamp ?? manifest.timestamp
    }

    /// Whether a client would see a wrong state before `apply` has finished.
    var hasSetup: Bool { dump != nil || height ?? 0 > 0 || coinbase != nil }

    func apply(to network: LocalNetwork) async throws {
        let chain: ChainClient = network.chainClient()
        let genesis: Genesis = try network.genesis()
        var limits: (count: Int, weight: Int) = genesis.rules.overrideLimits
        limits.count -= Self.reservedOverrides
        limits.weight -= Self.reservedOverrides * Override(id: 0, .coinbase(.zero)).weight
        let batches: [[Override.Change]] = dump?.batches(within: limits, after: genesis) ?? []
        let isPending: Bool = batches.count == 1 && batches[0].count <= Self.pendingChangesMax
        let sealed: Height = try await chain.height() + (isPending ? 0 : Height(batches.count))
        if let height, height > sealed { try await chain.requestOnce(CheatCodeAPI.mineBlocks(height - sealed, 0)) }
        for batch in batches {
            try await chain.requestOnce(CheatCodeAPI.repeatCheatCodes(batch))
            if !isPending { try await chain.requestOnce(CheatCodeAPI.mineBlocks(1, 0)) }
        }
        if let coinbase { try await chain.requestOnce(CheatCodeAPI.setCoinbase(coinbase)) }
        // EIP-1559 would lower it after the empty genesis.
        if let fee = manifest.baseFeePerGas, !fee.isZero, manifest.fork == nil || manifest.isChosen(\.baseFeePerGas) {
            try await chain.requestOnce(CheatCodeAPI.setNextBaseFee(fee))
        }
    }
}
