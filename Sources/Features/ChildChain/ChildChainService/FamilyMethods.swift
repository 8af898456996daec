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
package import NodeHost
import Primitives
package import RPCServer
import Validation

/// The methods about a chain's parent and children. Chains of other networks have none.
///
/// - Parameter parent: Nil if this server knows no node of a parent chain.
package func childChainMethods(_ context: RPCContext, parent: (any ParentService)?) -> [RPCMethod] {
    guard case .own = context.profile.rules else { return [] }
    return familyMethods(context, link: parent) + [followParentMethod(parent)] + subbridgeMethods(parent: parent)
}

let followParentMethodName = "council_followParent"

private func followParentMethod(_ parent: (any ParentService)?) -> RPCMethod {
    RPCMethod(
        followParentMethodName,
        "Discards the blocks of this node that depend on messages that a rollback of the root chain has discarded, "
            + "and returns the last block kept. Null if there are none. Nodes also do this by themselves.",
        result: "quantity or null",
        .asking { _, writer throws(RPCError) in
            do {
                writer.optionalQuantity(try await parent?.followRollback())
            } catch {
                throw .server("\(error)")
            }
        })
}

/// council_parent and council_children: the chains above and below this one.
private func familyMethods(_ context: RPCContext, link: (any ParentService)?) -> [RPCMethod] {
    [
        RPCMethod(
            "council_parent",
            "Returns the parent chain, the parent node that this node uses, the number of cross-chain messages sent "
                + "and received, and any problem between the two chains. Null if there is no parent chain.",
            result: "object or null",
            .reading { _, writer throws(RPCError) in
                guard case .own(let chain) = context.profile.rules, let parent = chain.rules.parent else {
                    return writer.null()
                }
                let letters = try context.letters(to: parent.parentID, at: context.chain.headHeight)
                writer.object { writer in
                    writer.name("chainId")
                    writer.quantity(parent.parentID)
                    writer.name("node")
                    if let node = link?.node { writer.string(node) } else { writer.null() }
                    writer.name("trouble")
                    if let trouble = link?.trouble { writer.string(trouble) } else { writer.null() }
                    writer.quantities([("sent", UInt256(letters.sent)), ("received", UInt256(letters.received))])
                }
            }),
        RPCMethod(
            "council_children",
            "Returns each child chain's last checkpointed and finalized blocks, the number of cross-chain messages "
                + "sent and received, and its bond and user deposits in peb. If a block has been demanded, also "
                + "returns the missing block and the deadline for publishing it, as a height of this chain. `rangers` "
                + "lists the accounts that endorse checkpoints, and `unendorsed` the blocks that wait for that.",
            result: "array of objects",
            .asking { _, writer throws(RPCError) in
                guard case .own(let chain) = context.profile.rules, chain.rules.canHaveChildren else {
                    return writer.array([Int]()) { _, _ in }
                }
                let launched = await context.network?.children() ?? []
                let height = context.chain.headHeight
                let answer = try context.ask(SystemAddress.chainRegistry, RegistryCall.children, at: height)
                writer.beginArray()
                for id in RegistryCall.chainIDs(in: answer) {
                    let child = try context.child(id, at: height, hasRangers: chain.rules.hasTreeRules)
                    writer.child(child, launched.first { $0.chainID == id })
                    try writer.checkSize()
                }
                writer.endArray()
            }),
    ]
}

/// The health check of a chain's children: their records in the registry, and the reports of those that were launched
/// here. No check if there are none.
package func childHealthChecks(_ context: RPCContext, launched network: (any LaunchedNetwork)?) async -> [HealthCheck] {
    guard case .own(let chain) = context.profile.rules, chain.rules.canHaveChildren else { return [] }
    let height = context.chain.headHeight
    let (registered, deleted): ([ChildReport], [DeletedChain])
    do {
        deleted = try network.map { try DeletedChain.all(in: $0.deletedChainsPath) } ?? []
        let answer = try context.ask(SystemAddress.chainRegistry, RegistryCall.children, at: height)
        registered = try RegistryCall.chainIDs(in: answer).map { id in
            var child = try context.child(id, at: height, hasRangers: false)
            guard !chain.rules.hasTreeRules, child.standing.era > 0 || child.standing.isFrozen else { return child }
            child.refuted = try RegistryCall.refutedCheckpoints(of: id) {
                try context.word($0, of: SystemAddress.chainRegistry, at: height)
            }
            return child
        }
    } catch {
        return [HealthCheck(ChildObservation.checkName, inconclusive: "cannot list the child chains: \(error)")]
    }
    let launched = (network?.descendants ?? []).filter { $0.rules.parent?.parentID == chain.rules.chainID }
    let asked = launched.map { child in (id: child.rules.chainID, nodes: Task { await child.askHealth() }) }
    let unregistered = asked.map(\.id).filter { id in !registered.contains { $0.chainID == id } }
    var checks: [HealthCheck] = []
    // What is left in the escrow of a deleted chain was burned.
    let gone = Set(deleted.map(\.chainID)).subtracting(asked.map(\.id))
    let open = registered.filter { !$0.isClosed && !($0.standing.isFrozen && gone.contains($0.chainID)) }
    for id in open.map(\.chainID) + unregistered {
        var child = ChildObservation(chainID: id, nodes: await asked.first { $0.id == id }?.nodes.value ?? .unknown)
        let record = registered.first { $0.chainID == id }
        (child.isFrozen, child.missingBlock) = (record?.standing.isFrozen ?? false, record?.demanded?.height)
        child.refutedBlock = record?.refuted.first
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
    private static let healthTimeout = Duration.seconds(2)

    /// Asks one node after the other until one responds. Rangers come first, because validators may hide a fault.
    fileprivate func askHealth() async -> ChildObservation.Nodes {
        let lastStart = ContinuousClock.now + Self.healthTimeout * 1.5
        for endpoint in nodes.reversed() where ContinuousClock.now < lastStart {
            let client = RPCClient(endpoint, timeout: Self.healthTimeout)
            defer { client.close() }
            do { return .responding(name: name, try await client.nodeHealth()) } catch { continue }
        }
        return .unreachable(name: name)
    }
}

/// What the contracts of a chain say of one below it.
private struct ChildReport {
    let chainID: UInt64
    let standing: RegistryCall.Standing
    let committed, final: Height
    let sent, received: UInt64
    let held: UInt256
    let demanded: RegistryCall.Demanded?
    var rangers: [Address] = []
    var unendorsed: [Height] = []
    /// See `RegistryCall.refutedCheckpoints`.
    var refuted: [Height] = []

    /// Whether it has ended, and all funds have left it.
    var isClosed: Bool { standing.isFrozen && held.isZero && standing.bond.isZero }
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

    fileprivate func child(_ id: UInt64, at height: Height, hasRangers: Bool) throws(RPCError) -> ChildReport {
        func registry(_ question: Bytes) throws(RPCError) -> Bytes {
            try ask(SystemAddress.chainRegistry, question, at: height)
        }
        let counts = try letters(to: id, at: height)
        guard let standing = RegistryCall.standing(in: try registry(RegistryCall.child(id))) else {
            throw .server("the registry contract returned no data for chain \(id)")
        }
        var report = ChildReport(
            chainID: id, standing: standing,
            committed: RegistryCall.height(in: try registry(RegistryCall.latest(id))) ?? 0,
            final: RegistryCall.height(in: try registry(RegistryCall.finalized(id))) ?? 0,
            sent: counts.sent, received: counts.received, held: counts.held,
            demanded: RegistryCall.demanded(in: try registry(RegistryCall.demanded(id))))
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

extension JSONWriter {
    fileprivate mutating func child(_ child: ChildReport, _ launched: NetworkChild?) {
        object { writer in
            writer.name("chainId")
            writer.quantity(child.chainID)
            writer.name("name")
            if let launched { writer.string(launched.name) } else { writer.null() }
            writer.name("url")
            if let launched { writer.string(launched.url) } else { writer.null() }
            writer.name("era")
            writer.quantity(child.standing.era)
            writer.name("frozen")
            writer.bool(child.standing.isFrozen)
            writer.quantities([
                ("committed", UInt256(child.committed)), ("final", UInt256(child.final)),
                ("sent", UInt256(child.sent)), ("received", UInt256(child.received)),
                ("bond", child.standing.bond), ("held", child.held),
            ])
            writer.name("missing")
            writer.optionalQuantity(child.demanded?.height)
            writer.name("shownUntil")
            writer.optionalQuantity(child.demanded.map { $0.since + RegistryCall.demandBlocks })
            writer.name("rangers")
            writer.array(child.rangers) { writer, ranger in writer.hex(ranger) }
            writer.name("unendorsed")
            writer.array(child.unendorsed) { writer, height in writer.quantity(height) }
        }
    }
}
