package import Chain
package import Crypto
package import Primitives
import Trie
package import Validation

/// Shows that a sealed block is too large by its first transactions alone. Contracts take this in place of a BODY proof,
/// which contains the whole block and can exceed what they accept.
package struct OversizeEvidence: Sendable {
    let header: Header
    let certificate: CommitCertificate
    /// Nodes of the transactions trie, for as many transactions as exceed a limit.
    let nodes: [Bytes]

    /// A transaction uses at least this much of its block: 21,000, less the largest refund (EIP-3529). From Amsterdam on,
    /// a transfer to its own sender costs less (EIP-2780), and refunds do not count (EIP-7778).
    private static func transactionGasMin(under rules: ChainRules) -> Gas {
        rules.hardfork < .amsterdam ? 16_800 : 12_000
    }

    /// Nil unless a quorum has sealed the block, and its transactions by themselves are too many or too large.
    package init?(_ evidence: BodyEvidence, under rules: ChainRules) {
        guard case .sealed(let certificate) = evidence.accusation else { return nil }
        let source = RecordingSource(ListTrie(evidence.block.transactions.map(\.envelope)))
        guard Self.fault(of: evidence.block.header, in: source, under: rules) != nil else { return nil }
        (header, self.certificate, nodes) = (evidence.block.header, certificate, source.nodes)
    }

    /// - Parameter recovery: The recovery record of the era in which the block was sealed.
    package func verify(
        on chain: ChainSpec, in recovery: RecoveryRecord?, councils: ProvenCouncils, scheme: some SignatureScheme
    ) throws(ProofRejection) -> ProvenFault {
        let verifier = Verifier(
            chain.inEra(of: recovery), councils: councils.inEra(of: recovery), scheme: scheme)
        try verifier.check(.sealed(certificate), of: header, hash: header.hash)
        guard let broken = Self.fault(of: header, in: WitnessSource(nodes), under: chain.rules) else { throw .noFault }
        var fault = verifier.convict(.sealed(certificate), kind: .body, fault: broken)
        fault.recovery = recovery
        return fault
    }

    private static func fault(of header: Header, in source: some TrieNodeSource, under rules: ChainRules) -> BlockFault?
    {
        let affordable: Gas = rules.gasCapacity(of: header) / transactionGasMin(under: rules)
        let countMax = Int(min(affordable, Gas(Block.transactionsMax)))
        var byteCount = 0
        for position in 0...countMax {
            guard let envelope = try? MerkleTrie.item(at: position, root: header.transactionsRoot, source: source)
            else { return nil }
            byteCount += envelope.count
            if byteCount > Block.encodedBytesMax {
                return BlockFault(
                    rule: .blockSize, expected: "at most \(Block.encodedBytesMax.grouped) bytes", found: "more")
            }
        }
        return BlockFault(rule: .blockSize, expected: "at most \(countMax.grouped) transactions", found: "more")
    }
}

extension OversizeEvidence: RLPEncodable, RLPDecodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(header)
            list.append(certificate)
            list.append(list: nodes)
        }
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        header = try Header(from: &list)
        certificate = try CommitCertificate(from: &list)
        nodes = try list.byteStrings(
            max: ExecutionEvidence.witnessNodesMax, eachMax: TransactionEvidence.branchNodeBytesMax,
            bytesMax: ExecutionEvidence.witnessBytesMax)
        try list.finish()
    }
}
