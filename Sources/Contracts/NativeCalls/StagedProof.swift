import ABI
package import Chain
import Crypto
package import FaultProofs
package import Primitives
import Validation

/// Splits the proof against a block into steps, if it is too large or too costly for one transaction.
///
/// The next step depends only on the sessions on the chain, so a sender can resume after a restart or a rollback.
package struct StagedProof: Sendable {
    private let main: StagedUpload
    /// The staged proof that the accused block verifies. The judging chain must verify it first.
    private let nested: StagedUpload?
    /// Set if a contract cannot take the proof as it is.
    private let isRewritten: Bool
    private let inline: (byteCount: Int, gas: Gas)

    /// A longer proof is staged. This leaves room for a genesis and a council in a transaction of 96 KiB.
    private static let inlineBytesMax = 64 << 10

    /// Nil if the proof is about votes or an empty proposal, or exceeds what any chain verifies.
    ///
    /// - Parameters:
    ///   - genesis: Of the accused chain.
    ///   - isOwnChain: Whether that chain is also the judging one.
    package init?(_ proof: FaultProof, of genesis: Genesis, judgedBy council: Council, isOwnChain: Bool) {
        guard let (guilty, isSealed) = proof.accused, proof.canBeStaged else { return nil }
        var content = StagedContent(genesis: isOwnChain ? [] : genesis.rlp, isOversizeEvidence: false, evidence: [])
        let (shortened, nested) = proof.withoutStagedProof() ?? (proof, nil)
        if isSealed, case .body(let body) = proof.evidence, let oversize = OversizeEvidence(body, under: genesis.rules)
        {
            (content.isOversizeEvidence, content.evidence) = (true, oversize.rlp)
        } else {
            content.evidence = shortened.rlp
        }
        let data = content.rlp
        let head = data.dropLast(ProofStaging.tailBytesMax)
        let codes = stride(from: 0, to: head.count, by: ProofStaging.chunkBytesMax).map {
            ProofStaging.code(ofChunk: head[$0...].prefix(ProofStaging.chunkBytesMax))
        }
        let statement = StagedStatement(
            chain: genesis.identity, carriesGenesis: !isOwnChain, features: genesis.rules.features.withoutParameters,
            council: council, height: proof.height, recovery: proof.recovery, guilty: guilty,
            isSealed: isSealed, evidenceID: keccak256(content.evidence),
            gas: content.price(of: content.isOversizeEvidence ? nil : shortened), chunks: codes.map { keccak256($0) },
            tail: Bytes(data.suffix(ProofStaging.tailBytesMax)), assumption: nested?.outcome)
        guard codes.count <= ProofStaging.chunksMax, ProofStaging.verificationGas.contains(statement.gas) else {
            return nil
        }
        main = StagedUpload(statement: statement, encoded: statement.rlp, codes: codes)
        self.nested = nested?.upload
        isRewritten = statement.evidenceID != proof.id
        let genesisGas = SystemGas.genesis(of: content.genesis.count)
        inline = (
            proof.rlp.count + content.genesis.count,
            min(proof.verificationGas(ofBytes: proof.rlp.count), .max / 2) + genesisGas
        )
    }

    /// What the reporter commits to in place of the proof's id. It differs only if the proof must be staged.
    package var id: Hash32 { main.statement.evidenceID }

    /// Whether one transaction of `gasMax` is not enough.
    package func isNeeded(gasMax: Gas) -> Bool {
        isRewritten || inline.byteCount > Self.inlineBytesMax || inline.gas > main.directGas(gasMax: gasMax)
    }

    /// The slots of the contract that `nextStep` needs.
    package func sessionSlots(of sender: Address) -> [UInt256] {
        StagingSession.slots(of: sender, key: key(of: sender))
            + (nested == nil ? [] : StagingSession.slots(of: sender, key: nestedKey(of: sender)))
    }

    /// The call data of the next step. Nil if only the last transaction is left.
    ///
    /// - Parameters:
    ///   - words: The contents of `sessionSlots(of:)`.
    ///   - gasMax: The most gas that a transaction can have.
    package func nextStep(of sender: Address, sessions words: [UInt256], gasMax: Gas) -> Bytes? {
        if let nested, case let session = StagingSession(words: Array(words[StagingSession.slotCount...])),
            !session.isClosed
        {
            let key = nestedKey(of: sender)
            return nested.nextStep(key: key, in: session, gasMax: gasMax)
                ?? ProofStaging.verify.data((key, nested.encoded))
        }
        return main.nextStep(key: key(of: sender), in: StagingSession(words: words), gasMax: gasMax)
    }

    /// The arguments of `claimStaged` or `refuteStaged`. Only the statement has the end of the proof, so nobody can copy
    /// the proof before.
    package func lastArguments(of sender: Address) -> (key: Hash32, statement: Bytes) {
        (key(of: sender), main.encoded)
    }

    /// Names the session without revealing the proof's hash.
    private func key(of sender: Address) -> Hash32 { RangerCommitment.hash(of: id, by: sender) }
    private func nestedKey(of sender: Address) -> Hash32 { keccak256(key(of: sender).bytes) }
}

/// A statement with its chunks.
private struct StagedUpload: Sendable {
    let statement: StagedStatement
    let encoded: Bytes
    /// The chunks as they are stored.
    let codes: [Bytes]

    /// This keeps a transaction below 96 KiB.
    private static let chunksPerStepMax: Gas = 4
    /// Storage, call data and a new account.
    private static let chunkGas: Gas = 3_800_000
    /// What an upload or a prepayment needs besides.
    private static let stepGas: Gas = 200_000
    /// The call data of the largest statement, and the checks of the last transaction.
    private static let lastStepGas: Gas = 1_500_000

    /// How much of the verification the last transaction pays itself.
    func directGas(gasMax: Gas) -> Gas {
        let needed = Self.lastStepGas + ProofStaging.verdictGas(guiltyCount: statement.guilty.count)
        return min(gasMax - min(gasMax, needed), ProofStaging.verificationGas.lowerBound)
    }

    func nextStep(key: Hash32, in session: StagingSession, gasMax: Gas) -> Bytes? {
        let budget = max(gasMax, 2 * Self.stepGas) - Self.stepGas
        var data: Bytes = []
        let count = min(max(budget / Self.chunkGas, 1), Self.chunksPerStepMax)
        for code in codes.dropFirst(Int(clamping: session.chunkCount)).prefix(Int(count)) {
            data += code.dropFirst()
            // The contract splits an upload into full chunks and a remainder. A nested proof can have several remainders.
            guard code.count - 1 == ProofStaging.chunkBytesMax else { break }
        }
        guard data.isEmpty else { return ProofStaging.upload.data((key, session.chunkCount, data)) }
        let total = statement.gas - directGas(gasMax: gasMax)
        guard session.prepaid < total else { return nil }
        return ProofStaging.prepay.data((key, min(total, session.prepaid + budget)))
    }
}

private struct NestedProof {
    let upload: StagedUpload
    let outcome: StagedOutcome

    /// Takes the chunks and the summary off the end of `witness`. Nil if the block verifies no staged proof.
    init?(takingFrom witness: inout [Bytes], of header: Header) {
        guard let last = witness.last, let summary = try? StagedSummary(rlp: last),
            summary.prevRandao == header.prevRandao, let statement = try? StagedStatement(rlp: summary.statement),
            statement.chunks.count < witness.count
        else { return nil }
        let codes = Array(witness.dropLast().suffix(statement.chunks.count))
        witness.removeLast(codes.count + 1)
        upload = StagedUpload(statement: statement, encoded: summary.statement, codes: codes)
        outcome = StagedOutcome(statement: keccak256(summary.statement), rule: summary.rule)
    }
}

extension FaultProof {
    /// Nil for a proof about votes.
    fileprivate var accused: (validators: [Address], isSealed: Bool)? {
        if case .blob(let evidence) = evidence { return ([evidence.attestation.validator], false) }
        return switch accusation {
        case .sealed(let certificate): (certificate.signers, true)
        case .proposed(let proposal): ([proposal.validator], false)
        case nil: nil
        }
    }

    private var accusation: Accusation? {
        switch evidence {
        case .header(let evidence): evidence.accusation
        case .body(let evidence): evidence.accusation
        case .transaction(let evidence): evidence.accusation
        case .execution(let evidence): evidence.accusation
        case .pair, .justification, .fork, .blob: nil
        }
    }

    /// This proof without the staged proof that its block verifies, and that one. Nil if there is none.
    fileprivate func withoutStagedProof() -> (FaultProof, NestedProof?)? {
        switch evidence {
        case .execution(var evidence):
            let header = evidence.block.header
            guard let nested = NestedProof(takingFrom: &evidence.witness, of: header) else { return nil }
            return (FaultProof(.execution(evidence), in: recovery), nested)
        case .transaction(var evidence):
            guard var execution = evidence.execution,
                let nested = NestedProof(takingFrom: &execution.witness.preimages, of: evidence.header)
            else { return nil }
            evidence.execution = execution
            return (FaultProof(.transaction(evidence), in: recovery), nested)
        default: return nil
        }
    }
}
