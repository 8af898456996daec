/// How far a fault gets (faults.md). The raw value is its code in files and in JSON.
public enum FaultLevel: String, Sendable, Hashable, CaseIterable {
    case proposal = "P"
    case sealed = "S"
    case fork = "F"
    case gossip = "G"
    case conduct = "C"
    case availability = "A"
    case network = "N"
    case process = "D"
    case client = "R"

    /// The lab causes the other levels from outside the nodes.
    public static let injectable: [FaultLevel] = [.proposal, .sealed, .fork, .gossip, .conduct, .availability]

    /// Reads a level's name or code in any letter case, for options, files and JSON-RPC.
    public init?(named text: String, among levels: [FaultLevel] = injectable) {
        guard let level = levels.first(where: { $0.rawValue == text.uppercased() || $0.name == text.lowercased() })
        else { return nil }
        self = level
    }

    public var name: String { "\(self)" }

    /// Whether a quorum colludes to seal the block.
    public var needsQuorum: Bool { self == .sealed || self == .availability }

    /// Whether honest nodes halt until the chain is recovered.
    public var haltsChain: Bool { self == .sealed || self == .fork }

    public var summary: String {
        switch self {
        case .proposal: "honest validators reject the block, and the chain stays live"
        case .sealed: "a colluding quorum seals the block, and honest nodes halt until you recover"
        case .fork: "two blocks are sealed at the same height, and honest nodes halt until you recover"
        case .gossip: "the block is sent to rangers without enough seals, and they disconnect the sender"
        case .conduct: "the fault is in a node's messages or silence, not in a block, and the chain stays live"
        case .availability: "a quorum seals a valid block without its blob, and the chain stays live"
        case .network: "a link between nodes fails"
        case .process: "a process or its disk fails"
        case .client: "a JSON-RPC client misbehaves"
        }
    }
}
