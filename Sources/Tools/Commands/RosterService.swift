import ChainClient
import Configuration
import Crypto
import JSON
import Launcher
import LinkModel
import NodeAPI
import Primitives
import RPCServer
import Synchronization
import Waiting

/// A node's side of `RosterAPI`.
final class RosterService: Sendable {
    private let network: OwnNetwork
    private let settings: NodeConfiguration
    /// Without a launcher, link faults are kept in memory, so that they end when the whole network stops.
    private let links: Mutex<LinkState> = .init(LinkState(LinkTable()))
    private let rosters: SharedWork<Result<NetworkRoster, TestnetError>> = .init()

    private static let linkCheckInterval: Duration = .seconds(1)

    init(_ network: OwnNetwork, _ settings: NodeConfiguration) { (self.network, self.settings) = (network, settings) }

    /// Concurrent requests share one round of probes.
    func roster() async throws(TestnetError) -> NetworkRoster {
        try await rosters.result { [network] in
            do throws(TestnetError) { return .success(try await network.refreshedView().currentRoster()) } catch {
                return .failure(error)
            }
        }.get()
    }

    var methods: [RPCMethod] {
        let reading: [RPCMethod] = [
            .asking(RosterAPI.roster) { _ throws(RPCError) in try await Self.served { try await self.roster() } },
            .asking(StoredConviction.method) { name throws(RPCError) in
                let members: any NetworkView = self.network.members
                return try await Self.served { try members.local?.convictions(inDatabaseOf: members.record.node(name)) }
            },
            .asking(ReplacedFault.method) { id throws(RPCError) in
                try await Self.served { try ReplacedFault.served(id, by: self.network.members) }
            },
            .asking(RosterAPI.publicKey) { _ throws(RPCError) in
                try await Self.served { try NodeKeyFile.read(self.settings.keyPath).publicKey.bytes }
            },
            .asking(RosterAPI.links) { _ throws(RPCError) in
                guard self.network.isLaunched else { return self.links.withLock { $0 } }
                return try await Self.served { LinkState(try self.network.members.linkFaults()) }
            },
        ]
        let storing: RPCMethod = .asking(RosterAPI.storeLinks) { state throws(RPCError) in
            try await Self.served { try await self.store(state) }
        }
        return reading + (settings.allowFaultInjection ? [storing] : [])
    }

    private static func served<Value>(_ body: () async throws -> Value) async throws(RPCError) -> Value {
        do { return try await body() } catch { throw .server(error.readableDescription) }
    }

    private func store(_ state: LinkState) async throws(TestnetError) {
        let members: any NetworkView = network.members
        try Links(members).check(state.faults)
        guard network.isLaunched else { return links.withLock { if state.version >= $0.version { $0 = state } } }
        try await members.store(linkFaults: state.faults)
    }

    /// Applies the changes that this node has missed while it was stopped, frozen or out of reach. It asks the others
    /// until one has responded, and after that only while links are disturbed.
    func followLinkFaults(_ apply: ([LinkOrder]) async -> Void, onError report: (String) -> Void) async {
        var isCurrent: Bool = false
        // It polls, because no event tells a node about a change that it has missed.
        repeat {
            guard !network.isLaunched else { return }
            guard !isCurrent || links.withLock({ !$0.faults.isEmpty }) else { continue }
            do throws(TestnetError) {
                let view: any NetworkView = try await network.refreshedView()
                isCurrent =
                    isCurrent || view.reachableNodes.count >= min(2, view.record.nodes.count)
                guard let newest = try view.currentRoster()[view.location.child]?.links else { continue }
                let isNews: Bool = links.withLock { own in
                    guard newest.version > own.version else { return false }
                    own = newest
                    return true
                }
                if isNews { await apply(Links(view).orders(for: network.name)) }
            } catch {
                report("cannot find out which links are disturbed: \(error)")
            }
        } while await Poll(every: Self.linkCheckInterval).next()
    }
}
