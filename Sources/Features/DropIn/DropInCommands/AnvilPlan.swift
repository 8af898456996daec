import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import JSON
import Launcher
import NodeAPI
import Primitives
import StateFiles
import ToolProfiles

/// A network in anvil's place, and the cheat codes that it gets before the first client.
struct AnvilPlan: Sendable {
    var manifest: TestnetManifest = TestnetManifest()
    var height: Height?
    var coinbase: Address?
    /// Whether only --fork-chain-id has set the chain id.
    var hasOriginChainID: Bool = false
    var state: (path: String, dump: AnvilDump)?

    /// Whether a client would see a wrong state before `apply` has finished.
    var hasSetup: Bool {
        height ?? 0 > 0 || coinbase ?? state?.dump.environment?.coinbase ?? .zero != .zero
            || manifest.fork?.transactionHash != nil
    }

    /// The manifest of a chain that continues from the origin and the state file.
    func continuedManifest(in temporary: TemporaryNetwork) async throws -> TestnetManifest {
        var manifest: TestnetManifest = manifest
        // As in anvil, the first block has the base fee of block 0, although that is empty.
        manifest.continuation.start.baseFee = manifest.tool == .anvil ? manifest.baseFeePerGas : nil
        if hasOriginChainID { manifest.tieChainIDToOrigin() }
        manifest = try await pin(manifest, in: temporary)
        for warning in manifest.pinned?.warnings ?? [] { warn(warning) }
        guard let (path, dump) = state else { return manifest }
        do { for warning in try manifest.load(dump, into: temporary.folder) { warn("\(path): \(warning)") } } catch {
            throw TestnetError.operation("cannot load \(path)", reason: error.readableDescription)
        }
        return manifest
    }

    /// A fork without a block number returns to the block on which the blocks of its state file were built.
    private func pin(_ manifest: TestnetManifest, in temporary: TemporaryNetwork) async throws -> TestnetManifest {
        guard let fork = manifest.fork, fork.blockNumber == nil, fork.transactionHash == nil, let (path, dump) = state,
            // Loading reports a damaged file.
            let base = try? DumpedChain.base(of: dump)
        else { return try await temporary.pin(manifest) }
        var continued: TestnetManifest = manifest
        continued.fork?.blockNumber = Int64(base.number)
        var reason: String = "the origin has another block at that height"
        do {
            continued = try await temporary.pin(continued)
            if continued.pinned?.origin.pin == base { return continued }
        } catch { reason = error.readableDescription }
        let latest: TestnetManifest = try await temporary.pin(manifest)
        warn("\(path) continues block \(base.number), but the fork starts at the latest block: \(reason)")
        return latest
    }

    private func warnOfReplacedAccounts(in genesis: Genesis) {
        let code: [Address: Bytes] = .init(uniqueKeysWithValues: genesis.accounts.map { ($0.address, $0.code) })
        for account in manifest.alloc where code[account.address] ?? account.code != account.code {
            warn("the account given for \(account.address) is ignored, because a system contract has that address")
        }
    }

    func apply(to network: LocalNetwork) async throws {
        if state == nil, !manifest.alloc.isEmpty { warnOfReplacedAccounts(in: try network.genesis()) }
        guard hasSetup else { return }
        let chain: ChainClient = network.chainClient()
        if let height, state?.dump.height == nil, case let sealed = try await chain.height(), height > sealed {
            try await chain.requestOnce(CheatCodeAPI.mineBlocks(height - sealed, 0))
        }
        if let coinbase = try coinbase ?? state?.dump.coinbase(besides: network.genesis().council) {
            try await chain.requestOnce(CheatCodeAPI.setCoinbase(coinbase))
        }
    }
}
