package import Primitives

/// The messages that travel as access lists of blocks that cannot exist. Earlier releases ignore those, and would
/// disconnect a peer for a new kind of message.
package enum MessageTag: UInt64, CaseIterable, Sendable {
    case evidence = 0
    case positionRequest = 1
    case positionResponse = 2
    case announcement = 3
    case certificateRequest = 4
    case injectionRetry = 5
    case snapshotHold = 6
    case sidecars = 7
    case tokenProof = 8
    case tokenRequired = 9
    case admission = 10

    /// What the message has in place of a block's hash.
    package var block: Hash32 { Hash32(0, 0, 0, rawValue) }

    func encode(_ content: Bytes, into list: inout RLPEncoder) {
        list.append(block)
        list.append(content)
    }

    init?(block: Hash32) {
        guard let tag = Self(rawValue: block.word3), tag.block == block else { return nil }
        self = tag
    }
}
