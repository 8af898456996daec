import Chain
package import ChainAccess
import ChainClient
import Configuration
import Coordination
import EthRPC
import JSON
import Logging
import NodeAPI
import NodeHost
package import Primitives
import Synchronization
import Validation
import Waiting

/// The effect of a transaction on which off-chain payments rest.
package enum ChainCommitment: Sendable {
    /// The account must send it again after a rollback. Nil stands for any service, as for the answer to a cheat.
    case duty(of: Address?)
    /// It is restored once the chain has a commitment about the same subject at this level or a higher one.
    case progress(subject: [Hash32], level: UInt256)
    /// KLAY that the account has put into the contracts.
    case deposit(Address, UInt256)
}

/// Keeps a rollback from taking away what was paid off chain (rollback.md).
///
/// It refuses unless the senders of all discarded commitments can send them again, and then waits until they have.
package final class RollbackGuard: Sendable {
    /// The contracts of a network's services, and what their logs mean.
    package struct Terms: Sendable {
        /// In the order of their deployment.
        let contracts: [Address]
        let commitments: @Sendable ([ChainLog]) throws(ChainError) -> [ChainCommitment]

        package init(
            contracts: [Address], commitments: @escaping @Sendable ([ChainLog]) throws(ChainError) -> [ChainCommitment]
        ) {
            (self.contracts, self.commitments) = (contracts, commitments)
        }
    }

    private let kind: ServiceKind
    private let node: NodeContext
    private let chain: ChainClient
    private let terms: @Sendable (ServiceFolder) throws -> Terms
    private let awaited = Mutex<(terms: Terms, height: Height, levels: [[Hash32]: UInt256])?>(nil)

    /// How long one request of the coordinator waits for a block.
    private static let blockWait: Duration = .seconds(1)

    init(_ kind: ServiceKind, in node: NodeContext, terms: @escaping @Sendable (ServiceFolder) throws -> Terms) {
        (self.kind, self.node, self.terms) = (kind, node, terms)
        chain = ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
    }

    /// Nil if the rollback is safe.
    func objection(to rollback: ProposedRollback) async -> String? {
        awaited.withLock { $0 = nil }
        do {
            if let reason = try await loss(after: rollback.height, keepsTransactions: rollback.keepsTransactions) {
                return reason
            }
            return try await lossInDescendants(by: rollback)
        } catch { return "cannot be checked for the \(kind.noun)s: \(error.readableDescription)" }
    }

    /// Nil if the network has no such service.
    func custody() throws -> Custody? {
        try kind.folders(in: node.networkDirectory).first.map(terms).map { terms in
            Custody(of: "the \(kind.noun)s", transfers: terms.contracts.map { LogQuery(contract: $0, topics: []) })
        }
    }

    private func loss(after height: Height, keepsTransactions: Bool) async throws -> String? {
        let folders = try kind.folders(in: node.networkDirectory)
        guard let terms = try folders.first.map(terms) else { return nil }
        let discarded = try await commitments(terms, on: chain, after: height)
        guard !discarded.isEmpty, let last = terms.contracts.last else { return nil }
        // Kept transactions restore everything, unless they depend on a deployment that may not be repeated.
        if keepsTransactions, try await !chain.code(of: last, at: .height(height)).isEmpty { return nil }
        var duties: Set<Address?> = []
        for case .duty(let account) in discarded { duties.insert(account) }
        let needed = try folders.filter { try duties.contains(nil) || duties.contains($0.account()) }
        if let problem = try await unreadiness(of: needed, option: "") {
            return "would discard transactions on which off-chain payments depend, and \(problem)"
        }
        if !keepsTransactions, let problem = try await shortage(of: needed, for: discarded, on: chain, at: height) {
            return "\(problem). Choose a later block, or add --keep-transactions"
        }
        if !needed.isEmpty { awaited.withLock { $0 = (terms, height, Self.levels(of: discarded)) } }
        return nil
    }

    /// Nil if each service can afford its discarded deposits with its balance at `height`.
    ///
    /// Discarded payouts do not count. One may have expired, or depend on a deposit for which no KLAY is left.
    private func shortage(
        of folders: [ServiceFolder], for discarded: [ChainCommitment], on chain: ChainClient, at height: Height
    ) async throws -> String? {
        var deposits: [Address: UInt256] = [:]
        for case .deposit(let account, let amount) in discarded { deposits[account, default: 0] += amount }
        for folder in folders {
            let account: Address = try folder.account()
            guard let total = deposits[account], !total.isZero else { continue }
            // Other methods include the cheat codes that followed the block, which the rollback discards.
            let balance: UInt256 = try await chain.request(EthAPI.proof(account, [], .height(height))).balance
            guard balance <= total else { continue }
            return "would leave the \(kind.noun) \(folder.name) \(balance.formattedKLAY), too little to deposit "
                + "\(total.formattedKLAY) again"
        }
        return nil
    }

    private static func levels(of commitments: [ChainCommitment]) -> [[Hash32]: UInt256] {
        var levels: [[Hash32]: UInt256] = [:]
        for case .progress(let subject, let level) in commitments { levels[subject] = max(level, levels[subject] ?? 0) }
        return levels
    }

    /// A child chain follows with a rollback of its own, which keeps no transactions.
    private func lossInDescendants(by rollback: ProposedRollback) async throws -> String? {
        for child in node.network?.descendants ?? [] {
            let folders = try child.directory.map(kind.folders) ?? []
            if let problem = try await unreadiness(of: folders, option: " --child \(child.name)") {
                return "may discard transactions of the child chain \(child.name), and \(problem)"
            }
            guard let terms = try folders.first.map(terms), let height = try await rollback.keptHeight(child) else {
                continue
            }
            let chain: ChainClient = child.client()
            let discarded: [ChainCommitment] = try await commitments(terms, on: chain, after: height)
            if let problem = try await shortage(of: folders, for: discarded, on: chain, at: height) {
                return "\(problem) on the child chain \(child.name). Choose a later block, or restore a snapshot"
            }
        }
        return nil
    }

    /// Nil if all of these services are ready.
    private func unreadiness(of folders: [ServiceFolder], option: String) async throws -> String? {
        guard let report = try await ServiceReport.all(of: folders).first(where: { $0.health?.isReady != true }) else {
            return nil
        }
        let reason: String =
            report.health?.findings.first?.message
            ?? "it does not respond. If it is stopped, run `firetower \(kind.name) start \(report.name)\(option)`"
        return "the \(kind.noun) \(report.name) could not send them again: \(reason)"
    }

    private func commitments(_ terms: Terms, on chain: ChainClient, after height: Height) async throws(ChainError)
        -> [ChainCommitment]
    {
        let head: Height = try await chain.height()
        guard head > height else { return [] }
        var logs: [ChainLog] = []
        for contract in terms.contracts {
            logs += try await chain.allLogs(matching: LogQuery(contract: contract, topics: []), in: height + 1...head)
        }
        return try terms.commitments(logs)
    }

    /// The last participant of a rollback. It confirms once blocks include what the services send again.
    func contact(watching services: [Contact]) -> Contact {
        Contact("the \(kind.noun)s", .dependent(stage: .max)) { [self] _ in
            let seen: UInt64 = node.changes.count
            do throws(ChainError) { if try await isRestored(by: services) { return PositionReport(.reached) } } catch {
                return PositionReport(failure: error)
            }
            await node.changes.wait(beyond: seen, atMost: Self.blockWait)
            return PositionReport(.behind("they are still sending discarded transactions again"))
        }
    }

    /// Also true if they have sent all that they can, or the rest needs a request to mine.
    private func isRestored(by services: [Contact]) async throws(ChainError) -> Bool {
        guard let (terms, height, discarded) = awaited.withLock({ $0 }), await !node.isMinedManually() else {
            return true
        }
        let levels: [[Hash32]: UInt256] = Self.levels(of: try await commitments(terms, on: chain, after: height))
        if discarded.allSatisfy({ levels[$0.key] ?? 0 >= $0.value }) { return true }
        let (seen, request): (UInt64, PositionRequest) = await (
            node.stateChanges.count, PositionRequest([node.position()])
        )
        for service in services where await service.absence(in: node.network) == nil {
            let report: PositionReport = await service.ask(request)
            if case .behind = report.progress { return false }
            if report.isSending { return false }
        }
        // One service's transaction may have given work to another that was asked before.
        return node.stateChanges.count == seen
    }
}
