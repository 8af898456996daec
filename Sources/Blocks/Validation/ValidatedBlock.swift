public import Chain
public import EVM
public import Primitives
public import Trie

/// A block that was executed and found valid, with all that came of it.
public struct ValidatedBlock: Sendable {
    public let block: Block
    package let outcome: BlockOutcome
    /// Hashes of candidates that `build` left out because they read more state than a whole block may.
    public internal(set) var oversizedCandidates: [Hash32] = []
    /// By transaction hash. Empty without `BuildRequest.explainsOmissions`.
    public internal(set) var omissions: [Hash32: Omission] = [:]

    /// For `validate` and `build`, which know that `outcome` is what comes of the block.
    package init(block: Block, outcome: BlockOutcome) {
        self.block = block
        self.outcome = outcome
    }

    public var hash: Hash32 { block.hash }
    public var number: Height { block.number }

    /// One a transaction.
    public var receipts: [Receipt] { outcome.receipts }
    /// The sender of each transaction.
    public var senders: [Address] { outcome.senders }
    public var changes: StateChanges { outcome.changes }
    public var storedChanges: StateChanges { outcome.storedChanges }
    /// What its contracts have told the node's operator.
    public var remarks: [ContractRemark] { outcome.remarks }
    /// What each transaction read and wrote; its root is in the block's extension.
    public var accessList: BlockAccessList { outcome.accessList }
    /// The account trie's new root, and its changed nodes.
    public var accountTrie: TrieUpdate { outcome.accountTrie }
    /// The changed storage tries, in ascending order of owner: the hash of the account's address.
    public var storageTries: [StorageTrieUpdate] { outcome.storageTries }
    /// The root of the new state, which the header names.
    public var stateRoot: Hash32 { outcome.stateRoot }
}

/// What changed in the storage trie of one account.
public struct StorageTrieUpdate: Sendable {
    /// keccak(address).
    public let owner: Hash32
    public let update: TrieUpdate

    public init(owner: Hash32, update: TrieUpdate) {
        self.owner = owner
        self.update = update
    }
}

/// A valid block and the certificate that makes it final: what storage appends, and nothing less.
public struct SealedBlock: Sendable {
    public let validated: ValidatedBlock
    /// The certificate, whose seals hold.
    public let seals: Verified<CommitCertificate>

    /// - Throws: Where the certificate is about another block.
    public init(_ validated: ValidatedBlock, seals: Verified<CommitCertificate>) throws(CertificateError) {
        try seals.value.check(isFor: validated.hash, at: validated.number)
        self.validated = validated
        self.seals = seals
    }

    public var certificate: CommitCertificate { seals.value }

    public var block: Block { validated.block }
    public var hash: Hash32 { validated.hash }
    public var number: Height { validated.number }
}
