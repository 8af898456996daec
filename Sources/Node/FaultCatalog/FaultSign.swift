public import Primitives

/// An event that a node has noticed and cannot prove. The raw value is its name in scenario files.
public enum NoticeKind: String, Sendable, Hashable, CaseIterable {
    case keyClash = "key-clash"
    case voteLogRepaired = "vote-log-repaired"
    case stoppedFollowing = "stopped-following"
    case proposalRefused = "proposal-refused"
    case tooFewSeals = "too-few-seals"
    case unrequestedOverride = "unrequested-override"
    case blobRejected = "blob-rejected"
    case blobUnavailable = "blob-unavailable"
    case blobArrived = "blob-arrived"
    case peerDropped = "peer-dropped"
    case reportRejected = "report-rejected"
}

/// A count that a node keeps for each validator. The raw value is its name in scenario files.
public enum ScoreKind: String, Sendable, Hashable, CaseIterable {
    /// Certificates without its seal. A quorum is enough, so honest validators miss some.
    case missingSeals = "missing-seals"
    /// Heights at which no message of it arrived.
    case unheard
    /// Failed rounds in which it was the proposer.
    case missedProposals = "missed-proposals"
    /// Its blocks that had room for a transaction that it had admitted, once there are enough for a report.
    case censorship
}

/// What one node has seen of a fault without being able to prove it. A field is nil if it does not apply, or if the node
/// runs a release that does not report it.
public struct FaultSign: Sendable, Hashable {
    public enum Kind: Sendable, Hashable {
        case notice(NoticeKind)
        case score(ScoreKind)
    }

    public var kind: Kind
    /// The node that has caused it.
    public var about: Address?
    public var era: UInt64?
    public var height: Height?
    public var round: UInt64?
    public var block: Hash32?
    /// The censored sender, and the number of blocks from `since` to `height` that have left it out.
    public var account: Address?
    public var count: Int = 1
    public var since: Height?
    /// For censorship: the latest height from which on the omissions alone suffice for a report.
    public var standsFrom: Height?
    /// For a silence: whether the validator was heard at the height before, so that it is no part of an earlier outage.
    public var isOnset: Bool = false

    public init(_ kind: Kind, about: Address? = nil, height: Height? = nil, round: UInt64? = nil, block: Hash32? = nil)
    {
        (self.kind, self.about, self.height, self.round, self.block) = (kind, about, height, round, block)
    }

    public var notice: NoticeKind? { if case .notice(let notice) = kind { notice } else { nil } }
}

extension FaultSign.Kind {
    /// A clause whose subject is the nodes that report it.
    ///
    /// - Parameter culprit: The names of the nodes that it is about.
    public func text(about culprit: String) -> String {
        switch self {
        case .notice(.keyClash): "saw the key of \(culprit) at two addresses"
        case .notice(.voteLogRepaired): "repaired a torn vote log"
        case .notice(.stoppedFollowing): "halted at a fault in the chain"
        case .notice(.proposalRefused): "rejected the proposal of \(culprit)"
        case .notice(.tooFewSeals): "rejected a block without enough seals from \(culprit)"
        case .notice(.unrequestedOverride): "saw an override that no client requested"
        case .notice(.blobRejected): "rejected an unsigned wrong blob from \(culprit)"
        case .notice(.blobUnavailable): "cannot get a blob of a sealed block"
        case .notice(.blobArrived): "received the missing blobs"
        case .notice(.peerDropped): "disconnected \(culprit) for an invalid message"
        case .notice(.reportRejected): "rejected a false fault proof from \(culprit)"
        case .score(.missingSeals): "counted a missing seal against \(culprit)"
        case .score(.unheard): "counted a silent height against \(culprit)"
        case .score(.missedProposals): "counted a missed turn against \(culprit)"
        case .score(.censorship): "reported \(culprit) for censorship"
        }
    }
}
