public import Primitives

/// What a node found when it executed a block.
public struct VerdictReport: Sendable {
    public enum Outcome: String, Sendable {
        case valid, invalid, unknown
    }

    public let height: Height
    public let outcome: Outcome
    /// The broken rule with both values, or why nothing is known.
    public let explanation: String
    /// The fault that proves an invalid block.
    public let fault: Hash32?

    public init(height: Height, outcome: Outcome, explanation: String, fault: Hash32? = nil) {
        (self.height, self.outcome, self.explanation, self.fault) = (height, outcome, explanation, fault)
    }
}

/// How a node's watching stands.
public struct RangerReport: Sendable {
    /// The highest block that this node executed and found right, with all before it.
    public let validatedHeight: Height
    /// The highest sealed header that it follows.
    public let followedHeight: Height
    public let faultCount: Int
    /// Reports of others that did not verify.
    public let rejectedReports: Int
    /// The proposals and proofs that the node is still checking.
    public var pendingEvidence: Int = 0
    public let penalisedPeers: Int

    public init(
        validatedHeight: Height, followedHeight: Height, faultCount: Int, rejectedReports: Int, penalisedPeers: Int
    ) {
        (self.validatedHeight, self.followedHeight) = (validatedHeight, followedHeight)
        (self.faultCount, self.rejectedReports) = (faultCount, rejectedReports)
        self.penalisedPeers = penalisedPeers
    }
}
