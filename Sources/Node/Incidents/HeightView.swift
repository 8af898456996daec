public import Consensus
public import Primitives

/// What one node knows about one height.
public struct HeightView: Sendable {
    public struct Certificate: Sendable, Hashable {
        public let round: UInt64
        public let block: Hash32
        public let signers: [Address]

        public init(round: UInt64, block: Hash32, signers: [Address]) {
            (self.round, self.block, self.signers) = (round, block, signers)
        }
    }

    public let name: String
    public let address: Address
    /// Why the node was not asked, such as "stopped". The fields below are then empty.
    public var absence: String?
    public var head: Height = 0
    public var peers: [Address] = []
    /// Set if the node has halted at an invalid block or a fork.
    public var halt: (lastGood: Height, isFork: Bool, reason: String)?
    /// In ascending order. Nil if the node does not know the committee of the height.
    public var committee: (members: [Address], quorum: Int)?
    public var certificate: Certificate?
    public var rounds: [RoundSummary] = []
    /// Of any height.
    public var proofs: [ProofSummary] = []
    /// The sealed blocks, of any height, with a blob that no peer has delivered to the node.
    public var blocksLackingBlobs: [Hash32] = []

    public init(name: String, address: Address) { (self.name, self.address) = (name, address) }
}

extension [HeightView] {
    /// The height at which nodes have halted, or else the one that is to be sealed next.
    public var currentHeight: Height { (compactMap { $0.halt?.lastGood }.min() ?? map(\.head).max() ?? 0) + 1 }

    /// The nodes to which a blob of one of these blocks is unavailable.
    func lackingBlobs(of blocks: [Hash32]) -> [String] {
        filter { $0.blocksLackingBlobs.contains(where: blocks.contains) }.map(\.name)
    }

    package func name(of address: Address) -> String { first { $0.address == address }?.name ?? address.short }

    /// Replaces the addresses of nodes, whole or shortened, by their names.
    package func naming(_ text: String) -> String {
        reduce(text) { $0.replacing($1.address.hex, with: $1.name).replacing($1.address.short, with: $1.name) }
    }
}
