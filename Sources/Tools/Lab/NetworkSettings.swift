public import Chain
public import LinkModel
public import Primitives

/// The manifest settings of a scenario, beyond the numbers of nodes and the block time.
public struct NetworkSettings: Sendable, Hashable {
    /// All of them, in JSON.
    public let manifest: Bytes
    /// The keys whose effect only processes have.
    public var processKeys: [String] = []

    // These are what the simulator applies. Nil for the default.
    public var committeeSizeMax: Int?
    public var gasLimit: Gas?
    public var blockReward: UInt256?
    public var rewardSplit: RewardSplit?
    public var hardfork: Hardfork?
    public var codeBytesMax: Int?
    public var geography: Geography = .init()
    public var roundTimeout: Duration?
    /// False if it has only the keys of `geography` and `roundTimeout`.
    public var concernsChain: Bool = true

    public init(manifest: Bytes) { self.manifest = manifest }
}

/// What a step has the council decide by vote.
public enum CouncilMotion: Sendable, Hashable, CustomStringConvertible {
    /// A validator that the network starts with, and that is not in the council of the genesis.
    case addNew(String)
    /// A validator that has left the council.
    case add(String)
    case remove(String)
    case set(ChainParameter, [UInt256])

    public var node: String? {
        switch self {
        case .addNew(let name), .add(let name), .remove(let name): name
        case .set: nil
        }
    }

    public var description: String {
        switch self {
        case .addNew(let name), .add(let name): "vote \(name) into the council"
        case .remove(let name): "vote \(name) out of the council"
        case .set(let parameter, let values):
            "vote for \(parameter.name) \(values.map(\.description).joined(separator: "/"))"
        }
    }
}

extension ChainParameter {
    package var needsEconomy: Bool { rawValue > Self.committeeSize.rawValue }
}
