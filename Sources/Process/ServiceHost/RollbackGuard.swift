import Chain
package import ChainAccess
import ChainClient
import Configuration
import EthRPC
import JSON
import Logging
import NodeHost
package import Primitives
import Synchronization
import Validation

/// The effect of a transaction on which off-chain payments rest.
package enum ChainCommitment: Sendable {
    /// The account must send it again after a rollback. Nil stands for any service, as for the answer to a cheat.
    case duty(of: Address?)
    /// It is restored once the chain has a commitment about the same subject at this level or a higher one.
    case progress(subject: [Hash32], level: UInt256)
    /// KLAY that the account has put into the contracts, and that it has taken out.
    case deposit(Address, UInt256)
    case payout(Address, UInt256)
}

/// Keeps a rollback from taking away what was paid off chain (docs/rollback.md).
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

    /// The guards of all features together stay below the timeout of a JSON-RPC request.
    private static let timeout = Duration.seconds(12)
    /// A chain without a block for this long is mined by hand.
    private static let blockTimeout = Duration.seconds(3)
    private static let pollInterval = Duration.milliseconds(50)

    init(_ kind: ServiceKind, in node: NodeContext, terms: @escaping @Sendable (ServiceFolder) throws -> Terms) {
        (self.kind, self.node, self.terms) = (kind, node, terms)
        chain = ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
    }

    /// Nil if the rollback is safe, or a halted chain's only way to continue.
    func objection(toKeeping height: Height, keepsTransactions: Bool) async -> String? {
        awaited.withLock { $0 = nil }
        var reason: String?
        do {
            reason = try await loss(after: height, keepsTransactions: keepsTransactions)
            if reason == nil { reason = try await lossInDescendants() }
        } catch {
            reason = "cannot be checked for the \(kind.noun)s: \(error.readableDescription)"
        }
        guard let reason else { return nil }
        let nodes = await node.network?.nodes().compactMap { try? RPCAddress(parsing: $0.url) } ?? []
        guard await ChainClient.hasHalted(at: nodes) else { return "a rollback to block \(height) \(reason)" }
        node.log.warning("the recovery \(reason)")
        return nil
    }

    private func loss(after height: Height, keepsTransactions: Bool) async throws -> String? {
        let folders = try kind.folders(in: node.networkDirectory)
        guard let terms = try folders.first.map(terms) else { return nil }
        let discarded = try await commitments(terms, after: height)
        guard !discarded.isEmpty, let last = terms.contracts.last else { return nil }
        // Kept transactions restore everything, unless they depend on a deployment that may not be repeated.
        if keepsTransactions, try await !chain.code(of: last, at: .height(height)).isEmpty { return nil }
        var (duties, deposits, payouts): (Set<Address?>, [Address: UInt256], [Address: UInt256]) = ([], [:], [:])
        for commitment in discarded {
            switch commitment {
            case .duty(let account): duties.insert(account)
            case .deposit(let account, let amount): deposits[account, default: 0] += amount
            case .payout(let account, let amount): payouts[account, default: 0] += amount
            case .progress: break
            }
        }
        let needed = try folders.filter { try duties.contains(nil) || duties.contains($0.account()) }
        if let problem = try await unreadiness(of: needed, option: "") {
            return "would discard transactions on which off-chain payments depend, and \(problem)"
        }
        for folder in needed where !keepsTransactions {
            let account: Address = try folder.account()
            let (paid, received) = (deposits[account] ?? 0, payouts[account] ?? 0)
            guard paid > received, case let balance = try await sealedBalance(of: account, at: height),
                balance <= paid - received
            else { continue }
            return "would leave the \(kind.noun) \(folder.name) \(balance.formattedKLAY), too little to deposit "
                + "\((paid - received).formattedKLAY) again. Keep the block that has funded it, or add --keep-transactions"
        }
        if !needed.isEmpty { awaited.withLock { $0 = (terms, height, Self.levels(of: discarded)) } }
        return nil
    }

    /// Other methods include the cheat codes that followed the block, which the rollback discards.
    private func sealedBalance(of account: Address, at height: Height) async throws(ChainError) -> UInt256 {
        let request = RPCRequest("eth_getProof", .address(account), [], BlockID.height(height).json)
        return try await chain.request(request).field("balance").uint256()
    }

    private static func levels(of commitments: [ChainCommitment]) -> [[Hash32]: UInt256] {
        var levels: [[Hash32]: UInt256] = [:]
        for case .progress(let subject, let level) in commitments { levels[subject] = max(level, levels[subject] ?? 0) }
        return levels
    }

    /// A child chain follows with a rollback of its own, whose depth is not known here.
    private func lossInDescendants() async throws -> String? {
        for child in node.network?.descendants ?? [] {
            let folders = try kind.folders(in: child.directory)
            guard let problem = try await unreadiness(of: folders, option: " --child \(child.name)") else { continue }
            return "may discard transactions of the child chain \(child.name), and \(problem)"
        }
        return nil
    }

    /// Nil if all of these services are ready.
    private func unreadiness(of folders: [ServiceFolder], option: String) async throws -> String? {
        guard let report = try await ServiceReport.all(of: folders).first(where: { $0.status?["ready"] != true }) else {
            return nil
        }
        let reason: String =
            report.status?["findings"]?.items?.first?["message"]?.text
            ?? "it is not running. Run `firetower \(kind.name) start \(report.name)\(option)`"
        return "the \(kind.noun) \(report.name) could not send them again: \(reason)"
    }

    private func commitments(_ terms: Terms, after height: Height) async throws(ChainError) -> [ChainCommitment] {
        let head: Height = try await chain.height()
        guard head > height else { return [] }
        var logs: [ChainLog] = []
        for contract in terms.contracts {
            logs += try await chain.allLogs(matching: LogQuery(contract: contract, topics: []), in: height + 1...head)
        }
        return try terms.commitments(logs)
    }

    /// If it gives up, the services report what is still missing.
    func waitUntilRestored() async {
        guard let (terms, height, discarded) = awaited.withLock({ $0.take() }) else { return }
        let end = ContinuousClock.now + Self.timeout
        var latest: (height: Height, since: ContinuousClock.Instant) = (height, .now)
        do throws(ChainError) {
            while .now < min(end, latest.since + Self.blockTimeout), !Task.isCancelled {
                if case let head = try await chain.height(), head != latest.height {
                    latest = (head, .now)
                    let levels = Self.levels(of: try await commitments(terms, after: height))
                    if discarded.allSatisfy({ levels[$0.key] ?? 0 >= $0.value }) { return }
                }
                await pause(Self.pollInterval)
            }
        } catch {
            node.log.warning("cannot wait for the \(kind.noun)s after the rollback: \(error)")
        }
    }
}
