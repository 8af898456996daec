import Chain
import ChainClient
import Configuration
import EthRPC
import Platform
import Primitives
import RPCServer
import Storage

/// The first block of a fork, if `--fork-transaction-hash` has replayed it.
///
/// Overrides give it the origin's coinbase and gas limit, and those of the next block undo that. A rollback must not
/// keep the former without the latter.
struct ReplayedBlock: Sendable {
    private let genesis: Genesis
    private let settingsPath: String
    private let readers: StoreReaderPool

    /// Nil if the chain cannot have such a block.
    init?(of genesis: Genesis, _ settings: NodeConfiguration, _ readers: StoreReaderPool) {
        guard genesis.origin?.pin.number == genesis.height else { return nil }
        self.genesis = genesis
        self.readers = readers
        settingsPath = SettingsPath.resolve(ForkSettings.fileName, besides: settings.genesisPath)
    }

    /// The cheat codes to apply after the rollback, in place of `request.restoring`.
    func changes(after request: RollbackRequest, in eras: Eras) throws(RPCError) -> [Override.Change] {
        let height: Height = genesis.height + 1
        // A rollback that keeps transactions keeps all overrides. A block of a later era has replaced the replayed one.
        guard request.height <= height, !request.keepsTransactions, eras.recovery(at: height) == nil else {
            return request.restoring
        }
        let replayed: [Override.Change] = try changes(at: height)
        guard request.height == height else {
            return request.restoring.filter { !replayed.contains($0) || BlockPrefix.undoing($0, on: genesis) == nil }
        }
        return BlockPrefix.undoing(replayed, on: genesis).filter { !request.restoring.contains($0) } + request.restoring
    }

    /// Empty unless the fork has replayed that block. The launcher records this after the node has started.
    private func changes(at height: Height) throws(RPCError) -> [Override.Change] {
        do {
            guard FileStatus(path: settingsPath) != nil, try ForkSettings(file: settingsPath).replayedTransaction != nil
            else { return [] }
            return try readers.read { view throws(StorageError) in try view.overrides(at: height) }.map(\.change)
        } catch {
            throw .server("cannot read the fork's first block: \(error.readableDescription)")
        }
    }
}
