import Blobs
import FaultProofs
import Health
public import Primitives

/// What a node logs about blobs that it cannot prove anything about.
public enum BlobNote: Sendable, Hashable {
    /// The block is nil for a pending transaction.
    case rejected(from: Address, block: Hash32?)
    case unavailable(height: Height, block: Hash32)
    case arrived(height: Height, block: Hash32)

    package var text: String {
        switch self {
        case .rejected(let sender, let block):
            "rejected a wrong blob from \(sender)" + (block.map { " for block \($0)" } ?? "")
        case .unavailable(let height, let block):
            "blobs unavailable: no peer delivers those of block \(height) (\(block))"
        case .arrived(let height, let block): "blobs arrived: block \(height) (\(block)) is complete"
        }
    }
}

/// What a node keeps to prove a wrong blob, and to tell a withheld blob from a late one.
struct BlobWatch: Sendable {
    /// A sidecar of a sealed block that every peer has failed to deliver once.
    struct Delay: Sendable {
        /// The time for peers to connect, or to fetch the sidecar themselves. After it, they must all fail again.
        static let grace: Duration = .seconds(2)

        let block: Hash32
        let since: Duration
        private(set) var excusedPasses: Int = 0
        private(set) var isUnavailable: Bool = false

        mutating func advance(to now: Duration, failedPasses: Int, canJudge: Bool) {
            if now - since < Self.grace || !canJudge { excusedPasses = failedPasses }
            if failedPasses > excusedPasses { isUnavailable = true }
        }
    }

    private static let attestationsPerSignerMax: Int = 32
    private static let attestationsMax: Int = 4_096
    private static let refusalsMax: Int = 16

    /// By transaction.
    var delays: [Hash32: Delay] = [:]
    /// What the log has reported as unavailable.
    var logged: [UnavailableBlobs] = []
    /// Oldest first. A signature is checked only if its blob turns out to be wrong.
    private var attestations: [BlobAttestation] = []
    /// The latest valid proposals that this node has refused for lack of their blobs.
    private var refusals: [(block: Hash32, why: String)] = []

    func delay(of missing: MissingSidecar) -> Delay? {
        delays[missing.transaction].flatMap { $0.block == missing.block ? $0 : nil }
    }

    func isUnavailable(_ missing: MissingSidecar) -> Bool { delay(of: missing)?.isUnavailable == true }

    mutating func keep(_ attestation: BlobAttestation) {
        let own: [Int] = attestations.indices.filter { attestations[$0].validator == attestation.validator }
        if own.count >= Self.attestationsPerSignerMax { attestations.remove(at: own[0]) }
        if attestations.count >= Self.attestationsMax { attestations.removeFirst() }
        attestations.append(attestation)
    }

    /// Pairs each attestation with a wrong blob that it covers. A wrong sidecar can also contain honestly signed blobs.
    func evidence(against sidecar: BlobSidecar, _ error: SidecarError) -> [BlobEvidence] {
        let invalid: Int? = if case .invalidBlob(let index, _) = error { index } else { nil }
        let (digests, hashes): ([Hash32], [Hash32]) = (sidecar.blobs.map(\.digest), sidecar.versionedHashes)
        return attestations.compactMap { attestation in
            digests.indices.first { index in
                attestation.statement.entries.contains {
                    $0.digest == digests[index] && (index == invalid || $0.versionedHash != hashes[index])
                }
            }.map { BlobEvidence(attestation, blob: sidecar.blobs[$0]) }
        }
    }

    mutating func recordRefusal(of block: Hash32, because why: String) {
        refusals = (refusals + [(block, why)]).suffix(Self.refusalsMax)
    }

    func refusal(of block: Hash32?) -> String? { refusals.last { $0.block == block }?.why }
}
