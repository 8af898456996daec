internal import Chain
internal import Crypto
public import EVM
public import Primitives
public import Trie
public import Validation

/// The state after one block of the past, flat and as tries: for proofs, and for executing a block again.
///
/// The file has the tries of some heights only. Those above the last of them differ by what recent blocks left in
/// memory; those between are computed by undoing, from the history, what blocks up to the next one have changed.
public struct PastLedger: LedgerReader {
    private let view: StoreView
    public let height: Height
    public let stateRoot: Hash32
    private let stored: StoredTries
    /// The nodes that differ from the stored ones because blocks were undone; nil where there was none.
    private let undone: [TrieKey: Bytes?]

    /// Accounts and slots that may be undone for one proof: more than one flush holds, and some seconds of work.
    public static let undoneChangesMax = 120_000

    init(
        view: StoreView, height: Height, undoneChangesMax: Int = PastLedger.undoneChangesMax
    ) throws(StorageError) {
        try view.checkState(at: height)
        guard let root = try view.stateRoot(at: height) else { throw view.missing("block \(height)") }
        self.view = view
        self.height = height
        stateRoot = root
        guard height < view.flushedHeight else {
            let flushed: Hash32 = try view.tables.meta.state().root
            let own: Hash32 = view.recent.last { $0.height <= height }?.stateRoot ?? flushed
            guard own == root else { throw .noState(height, signedRoot: root) }
            (stored, undone) = (try StoredTries(latestIn: view), [:])
            return
        }
        guard let checkpoint = try view.tables.trieHistory.checkpoint(from: height) else {
            throw view.missing("trie checkpoint after block \(height)")
        }
        func undo() throws(StorageError) -> Undo.Tries {
            try Undo(view: view, checkpoint: checkpoint, height: height).tries(changesMax: undoneChangesMax)
        }
        let tries: Undo.Tries =
            if let cache = view.undoCache { try cache.tries(withRoot: root, from: checkpoint, undo: undo) } else {
                try undo()
            }
        guard tries.root == stateRoot else {
            // Only a proof against the block tells collusion from damage.
            let block: Hash32? = try view.hash(at: height)
            for kind in ["EXEC", "HEADER", "BODY"]
            where try view.faults(kind: kind, from: height).contains(where: { $0.block == block }) {
                throw .noState(height, signedRoot: root)
            }
            throw .corrupted(
                path: view.tables.path, what: "history after block \(height)", expected: stateRoot.hex,
                found: tries.root.hex)
        }
        (stored, undone) = (StoredTries(at: checkpoint, in: view), tries.nodes)
    }

    public func account(_ address: Address) throws(StorageError) -> Account? {
        try view.account(address, at: height)
    }

    public func storage(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        try view.storage(address, slot, at: height)
    }

    public func code(_ hash: Hash32) throws(StorageError) -> Bytes {
        try view.code(hash)
    }

    public func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(StorageError) -> Bytes {
        let key = TrieKey(owner, path)
        for block in view.recent.reversed() where block.height <= height {
            guard let changed = block.node(key) else { continue }
            guard let node = changed else { throw .malformedNode(hash) }
            return node
        }
        if let changed = undone[key] {
            guard let node = changed else { throw .malformedNode(hash) }
            return node
        }
        return try stored.node(hash, at: path, in: owner)
    }
}

extension StoreView {
    /// The state after block `height` with its tries. Below the flushed height this undoes what came after, at most
    /// `undoneChangesMax` changes.
    public func ledger(at height: Height, undoneChangesMax: Int = PastLedger.undoneChangesMax) throws(StorageError)
        -> PastLedger
    {
        try PastLedger(view: self, height: height, undoneChangesMax: undoneChangesMax)
    }

    /// The same of a chain that a `ForeignStore` holds.
    public func foreignLedger(at height: Height) throws(StorageError) -> HashedLedger<PastLedger> {
        HashedLedger(try ledger(at: height)) { number throws(StorageError) in
            guard let hash = try hash(at: number) else { throw missing("block \(number)") }
            return hash
        }
    }

    /// The account and the words in `slots` after block `height`, with proofs from that block's state root
    /// (EIP-1186).
    ///
    /// - Parameter layer: Unless it is empty, the proofs start at its root.
    public func proof(
        of address: Address, slots: [UInt256], at height: Height, under layer: StateLayer = StateLayer()
    ) throws(StorageError) -> StoredProof {
        let ledger = try ChangedLedger(ledger(at: height), layer)
        let owner = keccak256(address)
        let encodedLeaf = try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.value(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
        }
        let leaf = try encodedLeaf.map { (leaf) throws(StorageError) in try decodeLeaf(leaf, of: address) }
        let nodes = try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.proof(of: owner, root: ledger.stateRoot, owner: nil, source: ledger)
        }
        let storageRoot = leaf?.storageRoot ?? MerkleTrie.emptyRoot
        let proofs = try slots.map { (slot) throws(StorageError) in
            let nodes = try inLedgerTerms { () throws(TrieFailure<StorageError>) in
                try MerkleTrie.proof(of: keccak256(slot.hash), root: storageRoot, owner: owner, source: ledger)
            }
            return StoredProof.Slot(slot: slot, value: try ledger.storage(address, slot), nodes: nodes)
        }
        return StoredProof(address: address, leaf: leaf, nodes: nodes, slots: proofs)
    }

    /// Whether any slot of `address` was not zero after block `height`: read off its leaf, like a proof of it.
    public func hasStorage(_ address: Address, at height: Height) throws(StorageError) -> Bool {
        guard try account(address, at: height) != nil else { return false }
        return try PastLedger(view: self, height: height).hasStorage(address)
    }

    func decodeLeaf(_ leaf: Bytes, of address: Address) throws(StorageError) -> AccountLeaf {
        do { return try AccountLeaf(rlp: leaf) } catch {
            throw .corrupted(
                path: tables.path, what: "leaf of \(address)", expected: "an account", found: "\(error)")
        }
    }
}

/// Runs a walk over a trie, whose two kinds of failure are one to us.
func inLedgerTerms<Result>(
    _ walk: () throws(TrieFailure<StorageError>) -> Result
) throws(StorageError) -> Result {
    do { return try walk() } catch {
        switch error {
        case .unreadable(let failure): throw failure
        case .malformedNode(let hash): throw .malformedNode(hash)
        }
    }
}
