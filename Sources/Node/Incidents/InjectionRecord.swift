public import FaultCatalog
public import Primitives

/// What one node has done in one turn of an injection. The node keeps, stores and serves this very value.
public struct InjectionRecord: Sendable, Hashable {
    public enum Status: Sendable, Hashable {
        /// Its height is yet to be sealed.
        case waiting
        /// The node had no part in it.
        case bystander
        /// The node has done its part. A fork counts once the second half was given its votes.
        case applied
        case missed(String, MissCause)
    }

    public enum MissCause: String, Sendable, CaseIterable {
        /// Consensus went past the turn, so another attempt may succeed.
        case timing
        case impossible
        /// By the user, a restart or a rollback.
        case cancelled
    }

    public var node: Address
    /// The same at every node.
    public var id: UInt64 = 0
    public var fault: String
    /// The name in the file of a custom fault.
    public var name: String?
    public var level: FaultLevel?
    public var era: UInt64 = 0
    public var height: Height
    public var round: UInt64 = 0
    /// The node that the user has named.
    public var actor: Address?
    public var status: Status
    /// The nodes that misbehave, the initiator first. Nil until this node knows the committee of the height.
    public var culprits: [Address]?
    /// How many colluders the fault needs. Nil for a level without colluders, and until the committee is known.
    public var needed: Int?
    /// The proposers that stay silent so that its round is reached.
    public var silenced: [Address] = []
    /// For an edited block: the round in which this node has seen its height sealed.
    public var sealedRound: UInt64?
    /// For censorship: the sender, and the validators that the user has named.
    public var account: Address?
    public var censors: [Address] = []
    /// The blocks that this node has signed and sent as a culprit.
    public var blocks: [Hash32] = []
    /// Whether this node has validated its edited block, and found that it breaks no rule.
    public var isHarmless: Bool = false
    /// Whether the node has proposed the faulty block, or run the message rules, of a turn that was then missed.
    public var hasProposed: Bool = false
    /// By the path of each of its message rules: how many messages that has matched.
    public var matches: [String: UInt64] = [:]
    /// Whether it signs votes for other heights than its own.
    public var forgesHeights: Bool = false
    /// The rule that the fault file expects in a proof, or "none".
    public var expectedRule: String?
    public var repeats: Bool = false
    /// Whether a rollback has discarded its height.
    public var isDiscarded: Bool = false

    // Only `testnet_injections` reports these, and they are not stored.
    public var seed: UInt64 = 0
    /// Where the node has done its part, which can be after the round that was asked for.
    public var appliedHeight: Height?
    public var appliedRound: UInt64?

    public init(node: Address, fault: String, height: Height, status: Status) {
        (self.node, self.fault, self.height, self.status) = (node, fault, height, status)
    }

    /// It is recorded once by each censor, and nothing of it can be proven.
    var isCensorship: Bool { kind == .censorship }
    /// Nil for a fault of a later release.
    public var kind: FaultKind? { FaultKind(rawValue: fault) }

    /// Nil unless its status is `missed`.
    public var miss: (reason: String, cause: MissCause)? {
        get { if case .missed(let reason, let cause) = status { (reason, cause) } else { nil } }
        set { if let newValue { status = .missed(newValue.reason, newValue.cause) } }
    }

    /// Whether the node has sent something that can be proven against it.
    public var hasMisbehaved: Bool { status == .applied || hasProposed || !blocks.isEmpty }
}
