public import Blobs
package import Calls
public import Chain
public import Primitives
public import RPCServer

public enum SidecarLookup: Sendable {
    case found(BlobSidecar)
    /// Its block is sealed, and no peer has delivered it.
    case unavailable
    /// The retention limit has deleted it.
    case expired
    /// The transaction is neither sealed nor pending, or it needs no sidecar and has none.
    case unknown
}

/// The sidecars of blob transactions. A lookup waits briefly for one that the node is fetching.
public protocol SidecarService: Sendable {
    /// Stores a sidecar that the caller has verified, so that the pool accepts its transaction. It is durable on return.
    func keep(_ sidecar: BlobSidecar, of transaction: Transaction) async throws(TransactionRefusal)

    /// - Parameter height: Of its block. Nil for a pending transaction.
    func sidecar(of transaction: Transaction, at height: Height?) async throws(RPCError) -> SidecarLookup

    /// That of a sealed or pending transaction with this blob.
    func sidecar(containing versionedHash: Hash32) async throws(RPCError) -> SidecarLookup
}

/// A chain whose early blocks come from a state file, together with their sidecars.
package protocol SidecarArchive: Sendable {
    /// Empty for a block that is not from the file.
    func sidecars(at height: Height) throws(ChainReadError) -> [BlobSidecar]
    func sidecar(containing versionedHash: Hash32) throws(ChainReadError) -> BlobSidecar?
}
