public import FaultCatalog
public import Primitives
public import Ranger

/// What one node knows about one height.
public struct HeightView: Sendable {

    public let name: String
    public let address: Address
    /// Why its blocks and votes are not known or do not count, such as "stopped".
    public var absence: String?
    public var isRanger: Bool = false
    /// Whether it runs and can vote although it is absent.
    public var canVoteUnseen: Bool = false
    public var head: Height = 0
    /// Nil if it has not reported them.
    public var peers: [Address]?
    /// Why it cannot vote although it runs.
    public var inability: String?
    public var disturbances: [ActiveDisturbance] = []
    /// Whether the node has halted at an invalid block or a fork.
    public var hasHalted: Bool = false
    /// In ascending order. Nil if the node does not know the committee of the height.
    public var committee: (members: [Address], quorum: Int)?
    public var certificate: HeightRecord.Certificate?
    /// Including those of discarded eras.
    public var records: [HeightRecord] = []
    public var conduct: NodeConduct?
    public var notices: [FaultSign] = []
    /// Of any height.
    public var proofs: [FaultReport] = []
    /// The sealed blocks, of any height, with a blob that no peer has delivered to the node.
    public var blocksLackingBlobs: [(height: Height, block: Hash32)] = []

    public init(name: String, address: Address) { (self.name, self.address) = (name, address) }
}

extension HeightView {
    package func times(_ heights: [HeightTimes]) -> NodeTimes {
        NodeTimes(name: name, address: address, isRanger: isRanger, isRunning: absence == nil, heights: heights)
    }
}

extension [HeightView] {
    /// The nodes to which a blob of one of these blocks is unavailable.
    func lackingBlobs(of blocks: [Hash32]) -> [String] {
        filter { $0.blocksLackingBlobs.contains { blocks.contains($0.block) } }.map(\.name)
    }

    /// A blob counts as unavailable only while it is.
    package var evidence: FaultEvidence {
        var evidence: FaultEvidence = .init(nodes: map { ($0.name, $0.address) })
        evidence.haltedNodes = filter(\.hasHalted).map(\.address)
        evidence.signs = MergedConduct(compactMap(\.conduct)).signs
        for view in self {
            let lacking: [FaultSign] = view.blocksLackingBlobs.map {
                FaultSign(.notice(.blobUnavailable), height: $0.height, block: $0.block)
            }
            if view.absence == nil { evidence.heads[view.address] = view.head }
            evidence.proofs += view.proofs.map { ($0, view.address) }
            evidence.signs += (view.notices.filter { $0.notice != .blobUnavailable } + lacking).map {
                .init($0, by: view.address)
            }
        }
        return evidence
    }

    package func name(of address: Address) -> String { first { $0.address == address }?.name ?? address.short }

    /// Replaces the addresses of nodes, whole or shortened, by their names.
    package func naming(_ text: String) -> String {
        reduce(into: AddressNames()) { $0.add(node: $1.address, as: $1.name) }.naming(text)
    }
}
