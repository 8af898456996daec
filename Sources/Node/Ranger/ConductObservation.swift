public import Primitives

/// Lasting misbehavior that a node has seen and cannot prove. A slow machine or a broken link can look the same, so it
/// convicts nobody. The raw values are part of the JSON output.
public struct ConductObservation: Sendable, Hashable {
    public enum Kind: String, Sendable, CaseIterable {
        case silence, failedTurns, censorship
        /// It says that its pool has not admitted what its blocks have left out. That is no misbehavior, unless it lies.
        case refusal
        /// Its sealed blocks have an override that no client has requested. It lasts until a rollback discards them.
        case unrequestedOverride
    }

    public var kind: Kind
    /// In how many blocks it was seen, and the first and the latest of them.
    public var blocks: Int = 0
    public var since: Height = 0
    public var last: Height = 0
    /// For censorship: the sender, its latest omitted transaction, and the longest that one of them has waited.
    public var account: Address?
    public var transaction: Hash32?
    public var waitedMilliseconds: UInt64?
    /// For censorship: the heights of the latest omissions, as many as a report needs.
    public var latestHeights: [Height] = []
    /// For censorship: whether that transaction is still pending, and the latest blocks have left it out too.
    public var isPending: Bool = false
    /// For a refusal: what the validator says. For unrequested overrides: the first of them.
    public var reason: String?

    public init(_ kind: Kind) { self.kind = kind }

    public mutating func count(_ height: Height) {
        if blocks == 0 { since = height }
        last = height
        blocks += 1
    }

    /// Whether it fails a health check. The chain tolerates the others.
    public var isWarning: Bool { isPending || kind == .unrequestedOverride }

    /// A clause whose subject is the validator.
    public var text: String {
        switch kind {
        case .silence: "has sent no vote for \(blocks.counted("block")), since block \(since)"
        case .failedTurns:
            "has made no acceptable proposal in time in its last \(blocks.counted("turn")), since block \(since)"
        case .censorship:
            "left valid transactions of \(account?.hex ?? "an account") out of \(blocks.counted("block")) with room "
                + "between heights \(since) and \(last), while they waited for up to \((waitedMilliseconds ?? 0).grouped) ms"
        case .refusal:
            "did not admit valid transactions of \(account?.hex ?? "an account") for \(blocks.counted("block")) "
                + "between heights \(since) and \(last), and says: \(reason ?? "")"
        case .unrequestedOverride:
            "put an override that no client requested into block \(since)"
                + (blocks > 1 ? ", and most recently into block \(last)" : "") + ": \(reason ?? "")"
        }
    }
}
