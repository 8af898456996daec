import Chain
public import Primitives
import Ranger

/// The heights whose sealed headers a node needs from its own disk.
public struct HeaderQuery: Sendable {
    public let heights: [Height]
    let peer: PeerNumber
    /// The result is stale after a rollback.
    let era: Hash32
    /// That peer's headers, for a comparison. Nil if the peer has asked for this node's.
    let rivals: [CertifiedHeader]?
}

/// A comparison of this node's stored headers with those of one peer, a few at a time.
struct ForkSearch: Sendable {
    enum Goal: Sendable, Equatable {
        /// Bisects for the first height with two blocks, which is above `common` and at most `differing`.
        case origin(common: Height, differing: Height)
        /// Goes up from a fork until so many validators have sealed both branches in one round.
        case signers(fork: Height, heights: ClosedRange<Height>, needed: Int)
    }

    /// The two nodes' blocks at one of the heights.
    typealias Pair = (height: Height, own: SealedHeader, other: SealedHeader)

    /// Colluders propose on both branches once in each rotation, which has at most `Council.memberMax` heights.
    static let signerHeightsMax: Height = 1_024
    static let attemptsMax: Int = 3

    let peer: PeerNumber
    var goal: Goal
    var signedBoth: [Address] = []
    var deadline: Duration = .zero
    /// How often the present request was sent.
    var attempts: Int = 0

    /// What to ask for next, in ascending order.
    var heights: [Height] {
        switch goal {
        case .origin(let common, let differing):
            let count: Height = min(Height(Message.headersMax), differing - common)
            return (0..<count).reversed().map { differing - $0 * ((differing - common) / count) }
        case .signers(_, let heights, _): return Array(heights.prefix(Message.headersMax))
        }
    }
}
