public import FaultCatalog
public import Primitives

/// All that nodes report, whichever injection it is about.
public struct FaultEvidence: Sendable {
    public struct Sighting: Sendable, Hashable {
        public let sign: FaultSign
        public let witness: Address

        public init(_ sign: FaultSign, by witness: Address) { (self.sign, self.witness) = (sign, witness) }
    }

    /// The nodes that were asked.
    public let nodes: [(name: String, address: Address)]
    public var proofs: [(proof: FaultReport, holder: Address)] = []
    /// Their notices, and the signs of `MergedConduct`.
    public var signs: [Sighting] = []
    /// Of the nodes that have responded.
    public var heads: [Address: Height] = [:]
    public var haltedNodes: [Address] = []
    /// Empty unless the client has waited for the fault.
    public var wait: InjectionWait = .init()

    public init(nodes: [(name: String, address: Address)] = []) { self.nodes = nodes }
}

/// What `inject --wait` requires, and the evidence that only it has, because it watches while the fault occurs.
public struct InjectionWait: Sendable {
    public enum Ending: Sendable {
        /// The nodes have detected the fault, or their time for that is over.
        case finished
        /// The chain stalled before the fault could occur.
        case stalled
        case interrupted
    }

    public var requirement: DetectionRequirement = .any
    /// Whether a valid block is no failure, as for an edit that the user has not chosen.
    public var mayBeHarmless: Bool = false
    /// All rangers of the network, whether or not they are running.
    public var rangers: [String] = []
    /// The nodes that should detect the fault: the rangers, or the validators if there are none.
    public var observers: [String] = []

    /// Nil while it lasts.
    public var ending: Ending?
    /// The nodes that detected the fault in time, the fastest first. Validators are listed if no ranger detected it.
    public var detections: [(node: String, after: Duration)] = []
    /// The honest nodes that have validated the fault's height.
    public var witnesses: [String] = []
    /// The proofs that the client has checked and found valid.
    public var verifiedProofs: [Hash32] = []
    /// The accusations of honest validators, and the invalid proofs.
    public var wrongAccusations: [String] = []
    /// The proofs that no node has returned for checking.
    public var unreadProofs: [String] = []

    public init() {}
}
