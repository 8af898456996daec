public import Primitives

/// A verified sidecar that is in a node's store.
public struct HeldSidecar: Sendable, Hashable {
    /// Its row. Storing a sidecar again gives it a higher one, so a deletion that was ordered before cannot remove it.
    public let row: UInt64
    public let transaction: Hash32
    public let versionedHashes: [Hash32]
    /// The digest of each blob with its commitment and proofs.
    public let digests: [Hash32]

    public init(row: UInt64, transaction: Hash32, versionedHashes: [Hash32], digests: [Hash32]) {
        (self.row, self.transaction, self.versionedHashes, self.digests) = (row, transaction, versionedHashes, digests)
    }
}

/// A blob transaction in a sealed block, whether or not the node has its sidecar.
public struct BlobInclusion: Sendable, Hashable {
    public let height: Height
    public let block: Hash32
    public let transaction: Hash32
    public let versionedHashes: [Hash32]
    /// False if the transaction is valid without a sidecar, as that of an impersonated sender is.
    public let isRequired: Bool

    public init(height: Height, block: Hash32, transaction: Hash32, versionedHashes: [Hash32], isRequired: Bool) {
        (self.height, self.block, self.transaction) = (height, block, transaction)
        (self.versionedHashes, self.isRequired) = (versionedHashes, isRequired)
    }
}

/// Everything in a store of sidecars except their bytes.
public struct SidecarInventory: Sendable, Hashable {
    public var held: [HeldSidecar] = []
    /// In the order of the chain.
    public var inclusions: [BlobInclusion] = []
    /// The latest block of which a sidecar has expired.
    public var expiredThrough: Height = 0

    public init() {}
}

/// One atomic change of that store.
public struct SidecarChange: Sendable, Hashable {
    public var included: [BlobInclusion] = []
    /// The transactions whose inclusions have expired or were rolled back.
    public var excluded: [Hash32] = []
    /// Of those, the expired ones that had or needed a sidecar.
    public var expired: [BlobInclusion] = []
    public var deletedRows: [UInt64] = []
    /// Nil if it stays.
    public var expiredThrough: Height?

    public init() {}
}
