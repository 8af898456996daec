import EthereumChain
import JSON
import Primitives

/// What one node says about the block after which an audit starts.
struct KaiaStart {
    let node: String
    let header: KaiaHeader
    private var council: Set<Address> = []
    private var parameters: KaiaParameters?
    /// Without the last epoch block, a change that it announces is taken from a node when a block needs it.
    private var announcement: KaiaHeader?

    /// The parameters that decide who can seal. A wrong value of another one only makes a block doubtful.
    private static let decisive: [KaiaParameters.Name] = [.epoch, .policy, .committeeSize, .mode, .governingNode]

    init(_ header: KaiaHeader, of genesis: KaiaGenesis, from node: RemoteNode) async throws(RemoteFailure) {
        (self.node, self.header) = (node.name, header)
        let height: Height = header.number
        guard height > 0 else { return }
        if genesis.schedule.isActive(.permissionless, at: height) {
            council = Set(header.listed)
        } else {
            guard let members = try await node.kaiaCouncil(at: height) else {
                throw RemoteFailure(.absent, "it does not return the council of block \(height)")
            }
            council = Set(members)
            guard includes(([header.proposer] + header.committers).compactMap(\.self)) else {
                throw RemoteFailure(.unverifiable, "its council lacks a signer of block \(height)")
            }
        }
        parameters = try await node.kaiaParameters(at: height)
        let epochStart: Height = height - 1 - (height - 1) % genesis.parameters.updated(by: parameters).epoch
        if epochStart > 0 { announcement = await node.kaiaHeaders(epochStart...epochStart).first }
    }

    private func includes(_ addresses: some Sequence<Address>) -> Bool {
        council.union(KaiaCouncil.targets(in: header)).isSuperset(of: addresses)
    }

    /// Combines the answers of one or more nodes about the same block.
    static func watch(_ genesis: KaiaGenesis, from starts: [KaiaStart]) throws(Doubt) -> KaiaWatch {
        let header: KaiaHeader = starts[0].header
        guard header.number > 0 else { return try genesis.watch(from: header) }
        func values(_ name: KaiaParameters.Name) -> Set<String> {
            Set(starts.compactMap { $0.parameters?.values[name] })
        }
        let council: [Address] = starts.flatMap(\.council)
        let announcements: [KaiaHeader] = starts.compactMap(\.announcement)
        var disputed: String? = decisive.first { values($0).count > 1 }?.rawValue
        if Set(announcements.map(\.hash)).count > 1 { disputed = disputed ?? "the last epoch block" }
        if !starts.allSatisfy({ $0.includes(council + header.listed) }) { disputed = "the council" }
        if let disputed {
            throw Doubt(
                at: header.number,
                "the answers of \(starts.map(\.node).joined(separator: ", ")) about \(disputed) contradict each other or the block",
                cause: "a node is wrong, or the value changes here; use other URLs or another --from")
        }
        // Old versions do not report deriveShaImpl, so they could not correct a wrong one.
        let agreed: KaiaParameters = .init { name in
            name != .rootKind && values(name).count == 1 ? values(name).first.map(JSONValue.string) : nil
        }
        return KaiaWatch(
            genesis, after: header, council: council, parameters: agreed, announcements: announcements.suffix(1))
    }
}
