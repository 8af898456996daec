public import Chain
public import Primitives

/// What a validator that cannot rely on its vote log has read from the other nodes' databases at its start.
///
/// A stopped node knows only what is on its disk, so that disk can answer in its place.
public struct Witnesses: Sendable {
    /// The longest chain of the latest era.
    public struct LongestChain: Sendable {
        public static let blocksMax: Int = 8

        public let holder: Address
        public let era: UInt64
        public let height: Height
        /// Its last blocks. When a whole network stops, a few may have reached only a node that is not started again.
        public let lastBlocks: [CertifiedBlock]

        public init(holder: Address, era: UInt64, height: Height, lastBlocks: [CertifiedBlock]) {
            self.holder = holder
            self.era = era
            self.height = height
            self.lastBlocks = lastBlocks
        }
    }

    /// False if the nodes run on other machines, or without a launcher.
    public var hasReadDisks: Bool = false
    public var longestChain: LongestChain?
    /// The validator's own votes in those databases. The node checks their signatures.
    public var votes: [SignedVote] = []
    /// The nodes whose disks have answered for them.
    public var stopped: [Address] = []
    /// The rangers that are not known to be stopped. They may know more than their databases show.
    public var rangers: [Address] = []

    public init() {}
}
