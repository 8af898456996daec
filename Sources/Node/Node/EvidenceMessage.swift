public import Chain
public import FaultProofs
public import Primitives
public import Ranger

/// How nodes reconcile their fault proofs (faults.md).
public enum EvidenceMessage: Sendable, Hashable {
    /// The ids of proofs that the receiver has not confirmed.
    case offer([Hash32])
    /// The answer to an offer. An id that is in neither list is offered again.
    case request(wanted: [Hash32], known: [Hash32])
    /// With the changes of the council in its era, which a rollback may have discarded.
    case proof(FaultProof, CouncilHistory)
    /// This validator has voted for the block without having received all of its overrides from any node.
    case unannouncedOverride(block: Hash32)
    /// The proposer of the block at this height has not vouched for an override that this validator had not received.
    case unrequestedOverride(HeightRecord.UnrequestedOverride, height: Height)
    /// The sender's signature over the blobs of its proposal.
    case attestation(BlobAttestation)

    static let offeredMax: Int = 256
    static let wantedMax: Int = 8
}

extension EvidenceMessage: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            switch self {
            case .offer(let ids):
                list.append(UInt64(0))
                list.append(list: ids)
            case .request(let wanted, let known):
                list.append(UInt64(1))
                list.append(list: wanted)
                list.append(list: known)
            case .proof(let proof, let history):
                list.append(UInt64(2))
                list.append(proof)
                list.append(history)
            case .unannouncedOverride(let block):
                list.append(UInt64(3))
                list.append(block)
            case .attestation(let attestation):
                list.append(UInt64(4))
                list.append(attestation)
            case .unrequestedOverride(let finding, let height):
                list.append(UInt64(5))
                list.append(finding)
                list.append(height)
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        switch try list.uint64() {
        case 0: self = .offer(try list.array(of: Hash32.self, max: Self.offeredMax))
        case 1:
            self = try .request(
                wanted: list.array(of: Hash32.self, max: Self.wantedMax),
                known: list.array(of: Hash32.self, max: Self.offeredMax))
        case 2: self = try .proof(FaultProof(from: &list), CouncilHistory(from: &list))
        case 3: self = .unannouncedOverride(block: try list.hash())
        case 4: self = .attestation(try BlobAttestation(from: &list))
        case 5: self = try .unrequestedOverride(.init(from: &list), height: list.uint64())
        default: throw .invalidValue(at: list.position, "an evidence message of an unknown kind")
        }
        try list.finish()
    }
}
