public import Blobs
public import Chain
public import Primitives

/// What the host does with sidecars. Only its store has their bytes.
public enum SidecarAction: Sendable {
    /// Verify it and store it durably; answer with `.stored`, `.invalid` or `.notStored`.
    case accept(OfferedSidecar)
    /// Read it for a peer; answer with `.read`.
    case read(HeldSidecar, for: PeerNumber)
    /// Write this before any later `Action.append`.
    case change(SidecarChange)

    public static func store(_ sidecar: BlobSidecar, of transaction: Transaction, from peer: PeerNumber?) -> Self {
        .accept(
            OfferedSidecar(
                sidecar: sidecar, transaction: transaction.hash, versionedHashes: transaction.blobVersionedHashes,
                peer: peer))
    }
}

public enum SidecarEvent: Sendable {
    case stored(HeldSidecar)
    case invalid(OfferedSidecar, why: SidecarError)
    /// It is valid, but the disk has refused it.
    case notStored(OfferedSidecar, why: String)
    /// The sidecar is nil if it cannot be read.
    case read(transaction: Hash32, BlobSidecar?, for: PeerNumber)
    /// Its row is damaged or gone.
    case lost(HeldSidecar)
}

/// A sidecar that is not verified yet.
public struct OfferedSidecar: Sendable {
    public let sidecar: BlobSidecar
    public let transaction: Hash32
    /// Those that the transaction names.
    public let versionedHashes: [Hash32]
    public let peer: PeerNumber?

    package init(sidecar: BlobSidecar, transaction: Hash32, versionedHashes: [Hash32], peer: PeerNumber?) {
        (self.sidecar, self.transaction, self.versionedHashes, self.peer) = (
            sidecar, transaction, versionedHashes, peer
        )
    }
}

/// A sidecar of a sealed block that this node needs and lacks.
public struct MissingSidecar: Sendable, Hashable {
    public let height: Height
    public let block: Hash32
    public let transaction: Hash32
    public let versionedHashes: [Hash32]
    /// The node's uptime when it first needed the sidecar for this block.
    public let since: Duration
    /// Whether every connected peer has failed to deliver it, including one that has the block.
    public let askedAll: Bool
}

/// What a client may be told about a sidecar.
public enum SidecarStatus: Sendable, Hashable {
    case held(HeldSidecar)
    /// Its block is sealed, and some peers have yet to answer.
    case fetching
    case unavailable
    case expired
    /// The transaction is neither sealed nor pending, or it needs no sidecar and has none.
    case unknown
}
