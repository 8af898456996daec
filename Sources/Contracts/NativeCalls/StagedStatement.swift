package import Chain
import Crypto
import FaultProofs
package import Primitives

/// The argument of the last transaction of a staged proof: who signed an invalid block, and which data shows that.
///
/// It has everything that a contract needs except the verdict. The verdict is a pure function of the statement and its
/// chunks, the same on every chain that accepts the statement. So one chain can find out what another should have found.
package struct StagedStatement: Sendable {
    package var chain: ChainIdentity
    /// If false, the statement is about the verifying chain itself, whose genesis may be too large to upload.
    var carriesGenesis: Bool
    /// The entries of that chain's rules, without their parameters.
    var features: [FeatureEntry]
    package var council: Council
    package var height: Height
    package var recovery: RecoveryRecord?
    package var guilty: [Address]
    /// Otherwise the guilty validator has only proposed the block.
    package var isSealed: Bool
    /// The hash of the evidence, to which the reporter has committed.
    package var evidenceID: Hash32
    /// What is paid for the verification.
    var gas: Gas
    /// The code hashes of the chunks. Those followed by `tail` are a `StagedContent`.
    var chunks: [Hash32]
    var tail: Bytes
    /// Set if the accused block verifies a staged proof itself.
    var assumption: StagedOutcome?

    /// The name of the broken rule, or nil if the data does not prove this statement.
    func verdict(on data: Bytes, by judge: ChainContext) -> String? {
        guard let content = try? StagedContent(rlp: data), keccak256(content.evidence) == evidenceID,
            content.price(of: nil) <= gas, let genesis = genesis(in: content, on: judge)
        else { return nil }
        let replayed = judge.replayedChain(of: genesis, verifying: judge.scheme, assuming: assumption)
        guard let fault = fault(shownBy: content, on: replayed, scheme: judge.scheme), !replayed.monitor.isAbandoned,
            fault.isSealed == isSealed, fault.height == height, fault.guilty == guilty,
            fault.recovery == recovery
        else { return nil }
        return fault.rule
    }

    private func genesis(in content: StagedContent, on judge: ChainContext) -> Genesis? {
        guard carriesGenesis else { return judge.genesis }
        guard let genesis = try? Genesis(rlp: content.genesis, versionMax: ChainRules.featureListVersion),
            genesis.identity == chain, genesis.rules.features.withoutParameters == features,
            (try? judge.features.enabled(in: genesis)) != nil
        else { return nil }
        return genesis
    }

    private func fault(
        shownBy content: StagedContent, on replayed: ReplayedChain, scheme: some SignatureScheme
    ) -> ProvenFault? {
        let councils = ProvenCouncils(of: council, in: recovery)
        if content.isOversizeEvidence {
            return try? OversizeEvidence(rlp: content.evidence)
                .verify(on: replayed.spec, in: recovery, councils: councils, scheme: scheme)
        }
        guard let proof = try? FaultProof(checking: content.evidence), proof.canBeStaged,
            content.price(of: proof) <= gas
        else {
            return nil
        }
        return try? verify(proof, on: replayed.spec, councils: councils, scheme: scheme)
    }
}

/// What is uploaded.
struct StagedContent: RLPEncodable, RLPDecodable, Sendable {
    /// Empty unless the statement carries it.
    var genesis: Bytes
    /// Otherwise `evidence` is a `FaultProof`.
    var isOversizeEvidence: Bool
    var evidence: Bytes

    /// - Parameter proof: The decoded evidence, or nil if that is not a `FaultProof` or not decoded yet.
    func price(of proof: FaultProof?) -> Gas {
        let work = min(proof?.cappedVerificationGas ?? SystemGas.hashing(evidence.count), .max / 2)
        return max(work + SystemGas.genesis(of: genesis.count), ProofStaging.verificationGas.lowerBound)
    }

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(genesis)
            list.append(isOversizeEvidence)
            list.append(evidence)
        }
    }
}

extension StagedContent {
    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        (genesis, isOversizeEvidence, evidence) = (try list.bytes(), try list.bool(), try list.bytes())
        try list.finish()
    }
}

/// A statement, by the hash of its encoding, and the verdict on it.
struct StagedOutcome: Hashable, RLPEncodable, RLPDecodable, Sendable {
    let statement: Hash32
    /// The name of the broken rule; empty if the statement was not proven.
    let rule: Bytes

    /// Where a chain records the outcomes that `verifyStaged` has found.
    var slot: UInt256 { UInt256(keccak256(Bytes("firetower/staged-outcome".utf8) + rlp)) }

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(statement)
            list.append(rule)
        }
    }
}

extension StagedOutcome {
    private static let ruleBytesMax = 64

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        (statement, rule) = (try list.hash(), try list.bytes(max: Self.ruleBytesMax))
        try list.finish()
    }
}

/// The last item in the witness of a block that verifies a staged proof. The chunks of the statement precede it.
struct StagedSummary: RLPEncodable, RLPDecodable {
    /// Of the block. It depends on the parent's state, so no code in that state can pass for a summary.
    let prevRandao: Hash32
    let statement: Bytes
    /// As in `StagedOutcome`.
    let rule: Bytes

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(prevRandao)
            list.append(statement)
            list.append(rule)
        }
    }
}

extension StagedSummary {
    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        (prevRandao, statement, rule) = (try list.hash(), try list.bytes(), try list.bytes())
        try list.finish()
    }
}

extension StagedStatement: RLPEncodable, RLPDecodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(chain.chainID)
            list.append(chain.genesis)
            list.append(carriesGenesis)
            list.append(list: features)
            list.append(council)
            list.append(height)
            list.append(list: recovery.map { [$0] } ?? [])
            list.append(list: guilty)
            list.append(isSealed)
            list.append(evidenceID)
            list.append(gas)
            list.append(list: chunks)
            list.append(tail)
            list.append(list: assumption.map { [$0] } ?? [])
        }
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        chain = ChainIdentity(chainID: try list.uint64(), genesis: try list.hash())
        carriesGenesis = try list.bool()
        features = try list.array(of: FeatureEntry.self, max: FeatureEntry.countMax)
        council = try Council(from: &list)
        height = try list.uint64()
        recovery = try list.array(of: RecoveryRecord.self, max: 1).first
        guilty = try list.array(of: Address.self, max: Council.memberMax)
        isSealed = try list.bool()
        evidenceID = try list.hash()
        gas = try list.uint64()
        chunks = try list.array(of: Hash32.self, max: ProofStaging.chunksMax)
        tail = try list.bytes(max: ProofStaging.tailBytesMax)
        assumption = try list.array(of: StagedOutcome.self, max: 1).first
        try list.finish()
    }
}

extension FaultProof {
    /// False for an empty proposal. It may be a drill, which only `claim` can recognize, and its proof is small.
    var canBeStaged: Bool {
        guard case .execution(let evidence) = evidence, case .proposed = evidence.accusation else { return true }
        return !evidence.block.transactions.isEmpty
    }
}

extension [FeatureEntry] {
    var withoutParameters: [FeatureEntry] { map { FeatureEntry(name: $0.name, version: $0.version) } }
}
