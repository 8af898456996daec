package import Primitives

/// The messages that travel as access lists of blocks that cannot exist. Earlier releases ignore those, and would
/// disconnect a peer for a new kind of message.
package enum MessageTag {
    static let evidence: Hash32 = .zero
    package static let positionRequest: Hash32 = .init(0, 0, 0, 1)
    package static let positionResponse: Hash32 = .init(0, 0, 0, 2)
    static let announcement: Hash32 = .init(0, 0, 0, 3)
    static let certificateRequest: Hash32 = .init(0, 0, 0, 4)
    package static let injectionRetry: Hash32 = .init(0, 0, 0, 5)
    package static let snapshotHold: Hash32 = .init(0, 0, 0, 6)
    static let sidecars: Hash32 = .init(0, 0, 0, 7)
}
