internal import Chain
internal import Primitives
package import Storage

// What the database of a node shows while the node does not respond.
extension LocalNetwork {
    /// Nil if this directory lacks the node's database.
    package func reader(of node: NodeRecord) throws -> StoreReader? {
        let path: String = "\(folder.directory(of: node.name))/data/chain.sqlite"
        return System.exists(path) ? try StoreReader(path: path) : nil
    }

    /// Nil also for a damaged database, because `recover --without` must work after a validator's disk has failed.
    package func era(inDatabaseOf node: NodeRecord) -> UInt64? {
        let identity: ChainIdentity = .init(chainID: record.chainID, genesis: record.genesisHash)
        return try? reader(of: node)?.read { view throws(StorageError) in try view.eras(of: identity).latest?.era }
    }

    /// Nil unless the node has followed the rollback with this number, and its database can be read.
    func replayTotals(inDatabaseOf node: NodeRecord, inEra era: UInt64) -> ReplayTotals? {
        guard self.era(inDatabaseOf: node) == era else { return nil }
        return try? reader(of: node)?.read { view throws(StorageError) in try view.replay.totals() }
    }
}
