import Chain
import Configuration
import EthRPC
import NodeHost
import Platform
import Primitives
import ToolProfiles
import Validation

extension ToolProfile {
    /// Whether a plain reset gives block 0 the base fee that was set for the next block, unless the user has chosen one.
    var resetKeepsPendingBaseFee: Bool { tool == .anvil }
}

extension ChainReplacer {
    /// The base fee of block 0 after a plain reset. Nil if it is always the one that the network started with.
    func baseFeeAfterReset() throws -> UInt256? {
        let genesis: Genesis = node.chain.genesis
        let path: String = "\(directory)/\(ChainBaseline.fileName)"
        guard node.settings.emulation.profile.resetKeepsPendingBaseFee, genesis.origin == nil,
            !genesis.rules.hasFixedBaseFee, FileManager.default.fileExists(atPath: path)
        else { return nil }
        let initial: TestnetManifest = .init(try ChainBaseline(file: path))
        guard !initial.isChosen(\.baseFeePerGas), initial.baseFeePerGas == TestnetManifest.defaultBaseFee else {
            return nil
        }
        // With 0 in block 0, the chain would never have fees again.
        let pending: UInt256 = try context.overridden(above: context.chain.headHeight).baseFee ?? 0
        return pending.isZero ? TestnetManifest.defaultBaseFee : pending
    }
}
