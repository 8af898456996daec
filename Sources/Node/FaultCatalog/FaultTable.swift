import FaultProofs

/// The faults that a node can be told to commit. The raw value is the name on the command line.
///
/// A new case goes after `censorship`, so that seeds keep drawing the same faults.
public enum FaultKind: String, Sendable, Hashable, CaseIterable {
    case wrongStateRoot = "wrong-state-root"
    case wrongTransactionsRoot = "wrong-transactions-root"
    case badTransactionSignature = "bad-transaction-signature"
    case nonceReplay = "nonce-replay"
    case overspend
    case wrongReward = "wrong-reward"
    case hiddenMint = "hidden-mint"
    case wrongProposer = "wrong-proposer"
    case tooFewSeals = "too-few-seals"
    case fork
    case wrongStorageWrite = "wrong-storage-write"
    case wrongFeePayer = "wrong-fee-payer"
    case forgedFeePayer = "forged-fee-payer"
    case replacedKey = "replaced-key"
    case wrongBlobGas = "wrong-blob-gas"
    case wrongExcessBlobGas = "wrong-excess-blob-gas"
    case tooManyBlobs = "too-many-blobs"
    case lowBlobFeeCap = "low-blob-fee-cap"
    case unpaidBlobFee = "unpaid-blob-fee"
    case wrongBlob = "wrong-blob"
    case unsignedWrongBlob = "unsigned-wrong-blob"
    case withheldBlob = "withheld-blob"
    case equivocatingProposer = "equivocating-proposer"
    case doubleCommit = "double-commit"
    case amnesia
    case silentValidator = "silent-validator"
    case silentProposer = "silent-proposer"
    case unjustifiedProposal = "unjustified-proposal"
    case crossRoundFork = "cross-round-fork"
    case lyingRanger = "lying-ranger"
    case censorship
    /// What a fault file defines.
    case custom

    public var row: FaultRow {
        switch self {
        case .wrongStateRoot: .wrongStateRoot
        case .wrongTransactionsRoot: .wrongTransactionsRoot
        case .badTransactionSignature: .badTransactionSignature
        case .nonceReplay: .nonceReplay
        case .overspend: .overspend
        case .wrongReward: .wrongReward
        case .hiddenMint: .hiddenMint
        case .wrongProposer: .wrongProposer
        case .tooFewSeals: .tooFewSeals
        case .fork: .fork
        case .wrongStorageWrite: .wrongStorageWrite
        case .wrongFeePayer: .wrongFeePayer
        case .forgedFeePayer: .forgedFeePayer
        case .replacedKey: .replacedKey
        case .wrongBlobGas: .wrongBlobGas
        case .wrongExcessBlobGas: .wrongExcessBlobGas
        case .tooManyBlobs: .tooManyBlobs
        case .lowBlobFeeCap: .lowBlobFeeCap
        case .unpaidBlobFee: .unpaidBlobFee
        case .wrongBlob: .wrongBlob
        case .unsignedWrongBlob: .unsignedWrongBlob
        case .withheldBlob: .withheldBlob
        case .equivocatingProposer: .equivocatingProposer
        case .doubleCommit: .doubleCommit
        case .amnesia: .amnesia
        case .silentValidator: .silentValidator
        case .silentProposer: .silentProposer
        case .unjustifiedProposal: .unjustifiedProposal
        case .crossRoundFork: .crossRoundFork
        case .lyingRanger: .lyingRanger
        case .censorship: .censorship
        case .custom: .custom
        }
    }
}

extension FaultRow {
    static let wrongStateRoot: FaultRow = .init(
        id: "B1", title: "Sign a wrong state root", group: .invalidBlocks, author: .proposer,
        summary: "the block's state root does not match the result of its transactions", levels: [.sealed, .proposal],
        duration: .round, requires: .nothing, proofs: [.init(.execution, "stateRoot")], signs: [],
        observers: .rangersFirst)
    static let wrongTransactionsRoot: FaultRow = .init(
        id: "B3", title: "Propose a wrong transactions root", group: .invalidBlocks, author: .proposer,
        summary: "the header's transactions root does not match the block's body", levels: [.proposal],
        duration: .round, requires: .nothing, proofs: [.init(.body, "transactionsRoot")], signs: [],
        observers: .rangersFirst)
    static let badTransactionSignature: FaultRow = .init(
        id: "B9", title: "Tamper with a signature", group: .invalidBlocks, author: .proposer,
        summary: "a transaction has an invalid signature (high s)", levels: [.sealed, .proposal], duration: .round,
        requires: .nothing, proofs: [.init(.body, "transactionSignature")], signs: [], observers: .rangersFirst)
    static let nonceReplay: FaultRow = .init(
        id: "B10", title: "Replay a transaction", group: .invalidBlocks, author: .proposer,
        summary: "a transaction is included a second time", levels: [.sealed, .proposal], duration: .round,
        requires: .nothing, proofs: [.init(.execution, "nonce")], signs: [], observers: .rangersFirst)
    static let overspend: FaultRow = .init(
        id: "B11", title: "Overspend a balance", group: .invalidBlocks, author: .proposer,
        summary: "a transaction spends more than its sender has", levels: [.sealed, .proposal], duration: .round,
        requires: .nothing, proofs: [.init(.execution, "balance")], signs: [], observers: .rangersFirst)
    static let wrongReward: FaultRow = .init(
        id: "B14", title: "Steal a block reward", group: .invalidBlocks, author: .proposer,
        summary: "the proposer's share of the reward is paid to the wrong account", levels: [.sealed, .proposal],
        duration: .round, requires: .nothing, proofs: [.init(.execution, "accessListRoot")], signs: [],
        observers: .rangersFirst)
    static let hiddenMint: FaultRow = .init(
        id: "B15", title: "Mint KLAY secretly", group: .invalidBlocks, author: .proposer,
        summary: "KLAY is minted into an account without a transaction", levels: [.sealed, .proposal], duration: .round,
        requires: .nothing, proofs: [.init(.execution, "stateRoot")], signs: [], observers: .rangersFirst)
    static let wrongProposer: FaultRow = .init(
        id: "B16", title: "Propose out of turn", group: .invalidBlocks, author: .validator,
        summary: "a validator proposes a block out of turn", levels: [.proposal], duration: .round, requires: .nothing,
        proofs: [.init(.header, "proposer")], signs: [], observers: .rangersFirst)
    static let tooFewSeals: FaultRow = .init(
        id: "B18", title: "Send a block with too few seals", group: .invalidBlocks, author: .validator,
        summary: "rangers receive a block that has too few seals", levels: [.gossip], duration: .round,
        requires: .nothing, proofs: [], signs: [.notice(.tooFewSeals)], observers: .rangersOnly)
    static let fork: FaultRow = .init(
        id: "B26", title: "Fork the chain", group: .forks, author: .liars,
        summary: "colluding validators sign two blocks in one round, and both are sealed", levels: [.fork],
        duration: .round, requires: .nothing,
        // Colluders that vote on both sides of a partition also change rounds on each side independently (E4, E5).
        proofs: [.init(.fork, "fork"), .init(.pair, "E1", "E2", "E3", "E4", "E5", "E6")], signs: [],
        observers: .rangersFirst)
    static let wrongStorageWrite: FaultRow = .init(
        id: "B27", title: "Corrupt contract storage", group: .invalidBlocks, author: .proposer,
        summary: "a storage slot is set to a value that the contract did not write", levels: [.sealed, .proposal],
        duration: .round, requires: .nothing, proofs: [.init(.execution, "accessListRoot")], signs: [],
        observers: .rangersFirst)
    static let wrongFeePayer: FaultRow = .init(
        id: "B31", title: "Charge the wrong fee payer", group: .invalidBlocks, author: .proposer,
        summary: "a fee is charged to an account that did not sign as the fee payer", levels: [.sealed, .proposal],
        duration: .round, requires: .feePayer, proofs: [.init(.execution, "accessListRoot")], signs: [],
        observers: .rangersFirst)
    static let forgedFeePayer: FaultRow = .init(
        id: "B32", title: "Forge a fee payer's signature", group: .invalidBlocks, author: .proposer,
        summary: "a transaction has a forged fee payer signature", levels: [.sealed, .proposal], duration: .round,
        requires: .feePayer, proofs: [.init(.execution, "feePayerKey")], signs: [], observers: .rangersFirst)
    static let replacedKey: FaultRow = .init(
        id: "B33", title: "Sign with a replaced key", group: .invalidBlocks, author: .proposer,
        summary: "a transaction is signed with a key that its sender has just replaced", levels: [.sealed, .proposal],
        duration: .round, requires: .feePayer, proofs: [.init(.execution, "senderKey")], signs: [],
        observers: .rangersFirst)
    static let wrongBlobGas: FaultRow = .init(
        id: "B34", title: "Misreport blob gas", group: .blobs, author: .proposer,
        summary: "the header's blob gas does not match the block's transactions", levels: [.sealed, .proposal],
        duration: .round, requires: .blobs, proofs: [.init(.header, "fixedFields")], signs: [], observers: .rangersFirst
    )
    static let wrongExcessBlobGas: FaultRow = .init(
        id: "B35", title: "Misreport excess blob gas", group: .blobs, author: .proposer,
        summary: "the header's excess blob gas does not follow from its parent", levels: [.sealed, .proposal],
        duration: .round, requires: .blobs, proofs: [.init(.header, "fixedFields")], signs: [], observers: .rangersFirst
    )
    static let tooManyBlobs: FaultRow = .init(
        id: "B36", title: "Include too many blobs", group: .blobs, author: .proposer,
        summary: "the block has more blobs than the chain allows", levels: [.sealed, .proposal], duration: .round,
        requires: .blobSender, proofs: [.init(.body, "blobs")], signs: [], observers: .rangersFirst)
    static let lowBlobFeeCap: FaultRow = .init(
        id: "B37", title: "Include an underpriced blob", group: .blobs, author: .proposer,
        summary: "a transaction's blob fee cap is below the blob base fee", levels: [.sealed, .proposal],
        duration: .round, requires: .blobSender, proofs: [.init(.body, "blobs")], signs: [], observers: .rangersFirst)
    static let unpaidBlobFee: FaultRow = .init(
        id: "B38", title: "Waive a blob fee", group: .blobs, author: .proposer,
        summary: "the sender of a blob is not charged the blob fee", levels: [.sealed, .proposal], duration: .round,
        requires: .blobSender, proofs: [.init(.execution, "accessListRoot")], signs: [], observers: .rangersFirst)
    static let wrongBlob: FaultRow = .init(
        id: "B39", title: "Sign a wrong blob", group: .blobs, author: .proposer,
        summary: "the proposer signs and serves a blob that does not match its commitment",
        levels: [.availability, .proposal], duration: .round, requires: .blobSender,
        proofs: [.init(.blob, "wrongBlob")], signs: [], observers: .rangersFirst)
    static let unsignedWrongBlob: FaultRow = .init(
        id: "B40", title: "Serve a wrong blob", group: .blobs, author: .proposer,
        summary: "the proposer serves a wrong blob without signing it", levels: [.availability, .proposal],
        duration: .round, requires: .blobSender, proofs: [], signs: [.notice(.blobRejected)],
        observers: .validatorsIfProposed)
    static let withheldBlob: FaultRow = .init(
        id: "B41", title: "Withhold a blob", group: .blobs, author: .proposer,
        summary: "a valid block has a blob that no node serves", levels: [.availability, .proposal], duration: .round,
        requires: .blobSender, proofs: [], signs: [.notice(.blobUnavailable), .notice(.proposalRefused)],
        observers: .validatorsIfProposed)
    static let equivocatingProposer: FaultRow = .init(
        id: "C1", title: "Propose two blocks at once", group: .misbehavior, author: .proposer,
        summary: "the proposer signs two different blocks in one round", levels: [.conduct], duration: .round,
        requires: .nothing, proofs: [.init(.pair, "E6")], signs: [], observers: .rangersFirst)
    /// A second commit contradicts its author's prepare too, whichever of the two is noticed first.
    static let doubleCommit: FaultRow = .init(
        id: "C3", title: "Vote twice", group: .misbehavior, author: .validator,
        summary: "a validator commits to two blocks in one round", levels: [.conduct], duration: .round,
        requires: .nothing, proofs: [.init(.pair, "E1", "E3")], signs: [], observers: .rangersFirst)
    static let amnesia: FaultRow = .init(
        id: "C5", title: "Deny an earlier vote", group: .misbehavior, author: .validator,
        summary: "a validator commits to a block and denies it in the next round", levels: [.conduct], duration: .round,
        requires: .nothing, proofs: [.init(.pair, "E4")], signs: [], observers: .rangersFirst)
    static let silentValidator: FaultRow = .init(
        id: "C7", title: "Withhold votes", group: .misbehavior, author: .validator,
        summary: "a validator sends no votes for one height", levels: [.conduct], duration: .height, requires: .nothing,
        proofs: [], signs: [.score(.unheard)], observers: .rangersFirst)
    static let silentProposer: FaultRow = .init(
        id: "C8", title: "Skip a proposal", group: .misbehavior, author: .proposer,
        summary: "the proposer does not propose in its round", levels: [.conduct], duration: .round, requires: .nothing,
        proofs: [], signs: [.score(.missedProposals)], observers: .rangersFirst)
    static let unjustifiedProposal: FaultRow = .init(
        id: "C10", title: "Propose without justification", group: .misbehavior, author: .proposer,
        summary: "a validator proposes in a later round without a quorum of round changes", levels: [.conduct],
        duration: .round, requires: .nothing, proofs: [.init(.justification, "justification")], signs: [],
        observers: .rangersFirst)
    static let crossRoundFork: FaultRow = .init(
        id: "C22", title: "Fork the chain across rounds", group: .forks, author: .liars,
        summary: "colluding validators seal a block, deny it, and seal another in a later round", levels: [.fork],
        duration: .round, requires: .nothing, proofs: [.init(.fork, "fork"), .init(.pair, "E3", "E4", "E5")], signs: [],
        observers: .rangersFirst)
    static let lyingRanger: FaultRow = .init(
        id: "C23", title: "Report a false fault", group: .misbehavior, author: .ranger,
        summary: "a ranger accuses honest validators with false proofs", levels: [.conduct], duration: .instant,
        requires: .nothing, proofs: [], signs: [.notice(.reportRejected)], observers: .everyNode)
    static let censorship: FaultRow = .init(
        id: "C16", title: "Censor an account", group: .misbehavior, author: .validator,
        summary: "validators leave an account's transactions out of their blocks until it is cancelled",
        levels: [.conduct], duration: .untilCancelled, requires: .nothing, proofs: [], signs: [.score(.censorship)],
        observers: .rangersOnly)
    static let custom: FaultRow = .init(
        id: "custom", title: "Edit a block or messages", group: .files, author: .proposer,
        summary: "block edits and message rules from --file and --set", levels: [.sealed, .proposal, .conduct],
        duration: .round, requires: .nothing,
        proofs: FaultProof.Kind.allCases.map { .init($0, rules: ProvenFault.rules) },
        signs: [.notice(.unrequestedOverride), .notice(.proposalRefused), .notice(.peerDropped)],
        observers: .rangersFirst)
}
