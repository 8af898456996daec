public import FaultProofs

// What is to be said of each fault: to people who order one, and to the lab.
extension Injection.Fault {
    /// Its row in faults.md.
    public var catalogueID: String {
        switch self {
        case .wrongStateRoot: "B1"
        case .wrongTransactionsRoot: "B3"
        case .badTransactionSignature: "B9"
        case .nonceReplay: "B10"
        case .overspend: "B11"
        case .wrongReward: "B14"
        case .hiddenMint: "B15"
        case .wrongProposer: "B16"
        case .tooFewSeals: "B18"
        case .fork: "B26"
        case .wrongStorageWrite: "B27"
        case .wrongFeePayer: "B31"
        case .forgedFeePayer: "B32"
        case .replacedKey: "B33"
        case .wrongBlobGas: "B34"
        case .wrongExcessBlobGas: "B35"
        case .tooManyBlobs: "B36"
        case .lowBlobFeeCap: "B37"
        case .unpaidBlobFee: "B38"
        case .wrongBlob: "B39"
        case .unsignedWrongBlob: "B40"
        case .withheldBlob: "B41"
        case .equivocatingProposer: "C1"
        case .doubleCommit: "C3"
        case .amnesia: "C5"
        case .silentValidator: "C7"
        case .silentProposer: "C8"
        case .unjustifiedProposal: "C10"
        case .crossRoundFork: "C22"
        case .lyingRanger: "C23"
        case .censorship: "C16"
        case .custom: "custom"
        }
    }

    /// The levels at which the fault can be injected, the usual one first.
    public var levels: [Injection.Level] {
        switch self {
        case .wrongStateRoot, .badTransactionSignature, .nonceReplay, .overspend, .wrongReward, .hiddenMint,
            .wrongStorageWrite, .wrongFeePayer, .forgedFeePayer, .replacedKey, .wrongBlobGas, .wrongExcessBlobGas,
            .tooManyBlobs, .lowBlobFeeCap, .unpaidBlobFee:
            [.sealed, .proposal]
        case .wrongBlob, .unsignedWrongBlob, .withheldBlob: [.availability, .proposal]
        case .wrongTransactionsRoot, .wrongProposer: [.proposal]
        case .tooFewSeals: [.ranger]
        case .custom: [.sealed, .proposal, .conduct]
        case .fork, .crossRoundFork: [.fork]
        case .equivocatingProposer, .doubleCommit, .amnesia, .silentValidator, .silentProposer, .unjustifiedProposal,
            .lyingRanger, .censorship:
            [.conduct]
        }
    }

    /// A block whose blob is withheld is valid, so sealing it is the level `availability`.
    public func level(requestedAs level: Injection.Level) -> Injection.Level {
        level == .sealed && withholdsBlob ? .availability : level
    }

    /// Whether its block is valid, but the proposer does not deliver the block's real blob.
    public var withholdsBlob: Bool { levels.contains(.availability) }

    /// Whether it needs a chain with blob transactions.
    public var needsBlobs: Bool { sendsBlob || self == .wrongBlobGas || self == .wrongExcessBlobGas }

    /// Whether the proposer makes up a blob transaction for it.
    var sendsBlob: Bool { withholdsBlob || [.tooManyBlobs, .lowBlobFeeCap, .unpaidBlobFee].contains(self) }

    /// The rounds in which it can be committed, the usual one first.
    public var rounds: ClosedRange<UInt64> {
        switch self {
        // Neither belongs to a round: the one lasts as long as its height, the other is no part of consensus.
        case .silentValidator, .lyingRanger: 0...0
        case .censorship: 0...0
        // In round 0 there is nothing to justify.
        case .unjustifiedProposal: 1...Injection.roundMax
        default: 0...Injection.roundMax
        }
    }

    /// Whose deed it is.
    public enum Author: String, Sendable, Hashable, CaseIterable {
        /// The proposer of its height and round. At level S a quorum seals it with its eyes shut.
        case proposer
        /// Any one validator; the proposer of the next round, if nobody is named.
        case validator
        /// More validators than the council withstands, and fewer than a quorum.
        case liars
        case ranger
    }

    public var deed: Author {
        switch self {
        case .silentValidator, .doubleCommit, .amnesia, .tooFewSeals, .wrongProposer, .censorship: .validator
        case .fork, .crossRoundFork: .liars
        case .lyingRanger: .ranger
        default: .proposer
        }
    }

    /// Whether it is committed by whoever proposes a block, or first by them.
    public var isByProposer: Bool { deed == .proposer || deed == .liars }

    /// Whether the round it belongs to must really be reached, or it is said out of the blue.
    var needsItsRound: Bool { self != .unjustifiedProposal && self != .wrongProposer }

    /// Whether it is made of Klaytn's transactions, which some account pays for.
    public var takesFeePayer: Bool { self == .wrongFeePayer || self == .forgedFeePayer || self == .replacedKey }

    /// Whether a proof comes of it; what else there is shows in scores and logs only.
    public var isProvable: Bool { !proofs.isEmpty }

    /// A sort of proof: `ProvenFault.kind`, and the rules that it may name.
    public struct ProofSort: Sendable, Hashable {
        public let kind: FaultProof.Kind
        public let rules: [String]

        init(_ kind: FaultProof.Kind, _ rules: String...) { self.init(kind, rules: rules) }

        public init(_ kind: FaultProof.Kind, rules: [String]) {
            (self.kind, self.rules) = (kind, rules)
        }

        public func fits(kind: String, rule: String) -> Bool { kind == self.kind.name && rules.contains(rule) }
    }

    /// The proofs that can come of it, the usual one first.
    public var proofs: [ProofSort] {
        switch self {
        case .wrongStateRoot, .hiddenMint: [ProofSort(.execution, "stateRoot")]
        case .wrongTransactionsRoot: [ProofSort(.body, "transactionsRoot")]
        case .badTransactionSignature: [ProofSort(.body, "transactionSignature")]
        case .nonceReplay: [ProofSort(.execution, "nonce")]
        case .overspend: [ProofSort(.execution, "balance")]
        case .wrongReward, .wrongStorageWrite, .wrongFeePayer, .unpaidBlobFee: [ProofSort(.execution, "accessListRoot")]
        case .forgedFeePayer: [ProofSort(.execution, "feePayerKey")]
        case .replacedKey: [ProofSort(.execution, "senderKey")]
        case .tooManyBlobs, .lowBlobFeeCap: [ProofSort(.body, "blobs")]
        case .wrongExcessBlobGas, .wrongBlobGas: [ProofSort(.header, "fixedFields")]
        case .wrongBlob: [ProofSort(.blob, "wrongBlob")]
        case .wrongProposer: [ProofSort(.header, "proposer")]
        case .fork: [ProofSort(.fork, "fork"), ProofSort(.pair, "E1", "E2", "E3", "E6")]
        case .crossRoundFork: [ProofSort(.fork, "fork"), ProofSort(.pair, "E3", "E4", "E5")]
        case .equivocatingProposer: [ProofSort(.pair, "E6")]
        // A second commit contradicts its author's prepare too, whichever of the two is noticed first.
        case .doubleCommit: [ProofSort(.pair, "E1", "E3")]
        case .amnesia: [ProofSort(.pair, "E4")]
        case .unjustifiedProposal: [ProofSort(.justification, "justification")]
        case .tooFewSeals, .silentValidator, .silentProposer, .lyingRanger, .unsignedWrongBlob, .withheldBlob,
            .censorship:
            []
        case .custom: FaultProof.Kind.allCases.map { ProofSort($0, rules: ProvenFault.rules) }
        }
    }

    /// One line for people.
    public var summary: String {
        switch self {
        case .wrongStateRoot: "the block's state root does not match the result of its transactions"
        case .wrongTransactionsRoot: "the header's transactions root does not match the block's body"
        case .badTransactionSignature: "a transaction has an invalid signature (high s)"
        case .nonceReplay: "a transaction is included a second time"
        case .overspend: "a transaction spends more than its sender has"
        case .wrongReward: "the proposer's share of the reward is paid to the wrong account"
        case .hiddenMint: "KLAY is minted into an account without a transaction"
        case .wrongProposer: "a validator proposes a block out of turn"
        case .tooFewSeals: "rangers receive a block that has too few seals"
        case .fork: "colluding validators sign two blocks in one round, and both are sealed"
        case .wrongStorageWrite: "a storage slot is set to a value that the contract did not write"
        case .wrongFeePayer: "a fee is charged to an account that did not sign as the fee payer"
        case .forgedFeePayer: "a transaction has a forged fee payer signature"
        case .replacedKey: "a transaction is signed with a key that its sender has just replaced"
        case .wrongBlobGas: "the header's blob gas does not match the block's transactions"
        case .wrongExcessBlobGas: "the header's excess blob gas does not follow from its parent"
        case .tooManyBlobs: "the block has more blobs than the chain allows"
        case .lowBlobFeeCap: "a transaction's blob fee cap is below the blob base fee"
        case .unpaidBlobFee: "the sender of a blob is not charged the blob fee"
        case .wrongBlob: "the proposer signs and serves a blob that does not match its commitment"
        case .unsignedWrongBlob: "the proposer serves a wrong blob without signing it"
        case .withheldBlob: "a valid block has a blob that no node serves"
        case .equivocatingProposer: "the proposer signs two different blocks in one round"
        case .doubleCommit: "a validator commits to two blocks in one round"
        case .amnesia: "a validator commits to a block and denies it in the next round"
        case .silentValidator: "a validator sends no votes for one height"
        case .silentProposer: "the proposer does not propose in its round"
        case .unjustifiedProposal: "a validator proposes in a later round without a quorum of round changes"
        case .crossRoundFork: "colluding validators seal a block, deny it, and seal another in a later round"
        case .lyingRanger: "a ranger accuses honest validators with false proofs"
        case .censorship: "validators leave an account's transactions out of their blocks until it is cancelled"
        case .custom: "block edits and message rules from --file and --set"
        }
    }

    /// What is to be seen when it happens.
    public var observable: String {
        switch self {
        case .wrongStateRoot, .hiddenMint: "EXEC, rule stateRoot"
        case .wrongTransactionsRoot: "BODY, rule transactionsRoot, against the proposer; the next round seals a block"
        case .badTransactionSignature: "BODY, rule transactionSignature"
        case .nonceReplay: "EXEC, rule nonce"
        case .overspend: "EXEC, rule balance"
        case .wrongReward, .wrongStorageWrite, .wrongFeePayer, .unpaidBlobFee: "EXEC, rule accessListRoot"
        case .forgedFeePayer: "EXEC, rule feePayerKey"
        case .replacedKey: "EXEC, rule senderKey"
        case .tooManyBlobs, .lowBlobFeeCap: "BODY, rule blobs"
        case .wrongExcessBlobGas, .wrongBlobGas: "HEADER, rule fixedFields"
        case .wrongBlob: "BLOB against the proposer; the chain stays live"
        case .unsignedWrongBlob: "nodes reject the blob and disconnect the sender; no validator is accused"
        case .withheldBlob: "nodes report the blob as unavailable, or reject the proposal; no validator is accused"
        case .wrongProposer: "HEADER, rule proposer, against the signer; no round change"
        case .tooFewSeals: "each ranger rejects the block and disconnects the sender; no validator is accused"
        case .fork: "FORK with E1 pairs against the colluding validators, and two certificates for one height"
        case .equivocatingProposer: "PAIR E6 against the proposer; at most one round change"
        case .doubleCommit: "PAIR E1; no round change"
        case .amnesia: "PAIR E4; no round change"
        case .silentValidator: "the block's certificate lacks the seal, and the validator's score records it"
        case .silentProposer: "the block is sealed one round later, and the proposer's score records a missed proposal"
        case .unjustifiedProposal: "JUSTIFICATION against the proposer; no round change"
        case .crossRoundFork: "FORK with E4 pairs against the colluding validators, and certificates from two rounds"
        case .lyingRanger: "every node rejects the report and disconnects the ranger; no validator is accused"
        case .censorship: "rangers report each censor after about four of its turns; no validator is convicted"
        case .custom: "what a dry run reports"
        }
    }
}
