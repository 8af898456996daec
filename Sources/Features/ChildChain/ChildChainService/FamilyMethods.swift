import ABI
import Calls
import Chain
import ChainClient
import ChainRPC
import ChildChainAgents
import ChildChainContracts
import Configuration
package import EthRPC
package import Health
import JSON
import NativeCalls
import NodeAPI
package import NodeHost
import Primitives
package import RPCServer
import Validation

/// The methods about a chain's parent and children. Chains of other networks have none.
///
/// - Parameter parent: Nil if this server knows no node of a parent chain.
package func childChainMethods(_ context: RPCContext, parent: (any ParentService)?) -> [RPCMethod] {
    guard case .own(let chain) = context.profile.rules else { return [] }
    return [
        .reading(ChildChainAPI.parent) { _ throws(RPCError) in
            guard let id = chain.rules.parent?.parentID else { return nil }
            var report: ParentReport = .init(chainID: id)
            (report.sent, report.received, _) = try context.letters(to: id, at: context.chain.headHeight)
            (report.nodeURL, report.problem) = (parent?.node, parent?.trouble)
            if let own = RewardContracts(of: chain.rules) {
                report.rewardToken = try context.rewardToken(
                    own.token, bridge: own.bridge, at: context.chain.headHeight)
            }
            return report
        },
        .asking(ChildChainAPI.children) { _ throws(RPCError) in
            guard chain.rules.canHaveChildren else { return [] }
            let launched = await context.network?.children() ?? []
            return try context.children(at: context.chain.headHeight, hasRangers: chain.rules.hasTreeRules).map {
                var child: ChildReport = $0
                let own: NetworkChild? = launched.first { $0.chainID == child.chainID }
                (child.name, child.url) = (own?.name, own?.url)
                return child
            }
        },
        .asking(ChildChainAPI.followParent) { _ throws(RPCError) in
            do { return try await parent?.followRollback() } catch { throw .server("\(error)") }
        },
    ] + subbridgeMethods(parent: parent)
}

/// The health check of a chain's children: their records in the registry, and the reports of those that were launched
/// here. No check if there are none.
package func childHealthChecks(_ context: RPCContext, launched network: (any LaunchedNetwork)?) async -> [HealthCheck] {
    guard case .own(let chain) = context.profile.rules, chain.rules.canHaveChildren else { return [] }
    let height = context.chain.headHeight
    let (registered, deleted): ([ChildReport], [DeletedChain])
    var refuted: [UInt64: [Height]] = [:]
    do {
        deleted = try network.map { try DeletedChain.all(in: $0.deletedChainsPath) } ?? []
        registered = try context.children(at: height, hasRangers: false)
        for child in registered where !chain.rules.hasTreeRules && (child.era > 0 || child.isFrozen) {
            refuted[child.chainID] = try RegistryCall.refutedCheckpoints(of: child.chainID) {
                try context.word($0, of: SystemAddress.chainRegistry, at: height)
            }
        }
    } catch {
        return [HealthCheck(ChildObservation.checkName, inconclusive: "cannot list the child chains: \(error)")]
    }
    let launched = (network?.descendants ?? []).filter { $0.rules.parent?.parentID == chain.rules.chainID }
    // Without a launcher, the child's node needs time to find out which of the others run.
    let timeout: Duration = LaunchedChain.healthTimeout * (network?.hasOwnProcesses == false ? 1.5 : 1)
    let asked = launched.map { child in
        (id: child.rules.chainID, nodes: Task { await child.askHealth(timeout: timeout) })
    }
    let unregistered = asked.map(\.id).filter { id in !registered.contains { $0.chainID == id } }
    var checks: [HealthCheck] = []
    // What is left in the escrow of a deleted chain was burned.
    let gone = Set(deleted.map(\.chainID)).subtracting(asked.map(\.id))
    let open = registered.filter { !$0.isClosed && !($0.isFrozen && gone.contains($0.chainID)) }
    for id in open.map(\.chainID) + unregistered {
        var child = ChildObservation(chainID: id, nodes: await asked.first { $0.id == id }?.nodes.value ?? .unknown)
        let record = registered.first { $0.chainID == id }
        (child.isFrozen, child.missingBlock) = (record?.isFrozen ?? false, record?.missingBlock)
        child.refutedBlock = refuted[id]?.first
        checks.append(child.check)
    }
    return checks
}

/// The check that a child chain with older rules makes of its own supply.
package func mintingCheck(_ context: RPCContext) -> HealthCheck? {
    guard case .own(let chain) = context.profile.rules, chain.rules.parent != nil, !chain.rules.hasIsolatedMessages
    else { return nil }
    let height: Height = context.chain.headHeight
    do {
        return try .minting(on: chain.rules.chainID) { try context.word($0, of: SystemAddress.council, at: height) }
    } catch {
        return HealthCheck(ChildObservation.checkName, inconclusive: "cannot read the block reward: \(error)")
    }
}

extension LaunchedChain {
    fileprivate static let healthTimeout = Duration.seconds(2)

    /// Asks one node after the other until one responds. Rangers come first, because validators may hide a fault.
    fileprivate func askHealth(timeout: Duration) async -> ChildObservation.Nodes {
        let lastStart = ContinuousClock.now + timeout * 1.5
        for endpoint in nodes.reversed() where ContinuousClock.now < lastStart {
            let client = RPCClient(endpoint, timeout: timeout)
            defer { client.close() }
            do { return .responding(name: name, try await client.call(CouncilAPI.nodeHealth())) } catch { continue }
        }
        return .unreachable(name: name)
    }
}

extension RPCContext {
    fileprivate func letters(
        to neighbour: UInt64, at height: Height
    ) throws(RPCError) -> (sent: UInt64, received: UInt64, held: UInt256) {
        let lane = try ask(SystemAddress.mailbox, MailboxCall.lane(to: neighbour), at: height)
        guard let counts = MailboxCall.counts(in: lane) else {
            throw .server("the mailbox contract returned no data for chain \(neighbour)")
        }
        return counts
    }

    fileprivate func children(at height: Height, hasRangers: Bool) throws(RPCError) -> [ChildReport] {
        try RegistryCall.chainIDs(in: ask(SystemAddress.chainRegistry, RegistryCall.children, at: height)).map {
            id throws(RPCError) in try child(id, at: height, hasRangers: hasRangers)
        }
    }

    private func child(_ id: UInt64, at height: Height, hasRangers: Bool) throws(RPCError) -> ChildReport {
        func registry(_ question: Bytes) throws(RPCError) -> Bytes {
            try ask(SystemAddress.chainRegistry, question, at: height)
        }
        var report: ChildReport = .init(chainID: id)
        (report.sent, report.received, report.deposits) = try letters(to: id, at: height)
        guard let standing = RegistryCall.standing(in: try registry(RegistryCall.child(id))) else {
            throw .server("the registry contract returned no data for chain \(id)")
        }
        (report.era, report.isFrozen, report.bond) = (standing.era, standing.isFrozen, standing.bond)
        report.checkpointed = RegistryCall.height(in: try registry(RegistryCall.latest(id))) ?? 0
        report.finalized = RegistryCall.height(in: try registry(RegistryCall.finalized(id))) ?? 0
        if let demanded = RegistryCall.demanded(in: try registry(RegistryCall.demanded(id))) {
            report.missingBlock = demanded.height
            report.missingBlockDeadline = demanded.since + RegistryCall.demandBlocks
        }
        if case .own(let spec) = profile.rules, spec.rules.acceptsRewardTokens {
            report.rewardToken = try rewardToken(ofChild: id, at: height)
        }
        report.rangers = []
        guard hasRangers else { return report }
        let outputs = try (registry(RegistryABI.rangers.data(id)), registry(RegistryABI.unendorsed.data(id)))
        do throws(ABIError) {
            report.rangers = try RegistryABI.rangers.decode(outputs.0)
            report.unendorsed = try RegistryABI.unendorsed.decode(outputs.1).0
        } catch {
            throw .server("the registry contract returned invalid data for chain \(id): \(error)")
        }
        return report
    }
}
