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

/// The effect of a transaction on which off-chain payments rest. Its sender must send it again after a rollback.
package struct ChainCommitment: Sendable {
    /// What it is about, such as one side of a channel.
    package let subject: [Hash32]
    /// A later commitment about the same subject replaces it if its level is at least as high. Zero if none is needed.
    package let level: UInt256
    package let sender: Address

    package init(_ subject: [Hash32], level: UInt256, sender: Address) {
        (self.subject, self.level, self.sender) = (subject, level, sender)
    }
}

/// Keeps a rollback from taking away what was paid off chain (docs/rollback.md).
///
/// It refuses unless the senders of all discarded commitments are running, and then waits until they have sent them again.
package final class RollbackGuard: Sendable {
    /// The contract of a network's services, and what its logs mean.
    package struct Terms: Sendable {
        let contract: Address
        let commitments: @Sendable ([ChainLog]) throws(ChainError) -> [ChainCommitment]

        package init(
            contract: Address, commitments: @escaping @Sendable ([ChainLog]) throws(ChainError) -> [ChainCommitment]
        ) {
            (self.contract, self.commitments) = (contract, commitments)
        }
    }

    private let kind: ServiceKind
    private let node: NodeContext
    private let chain: ChainClient
    private let terms: @Sendable (ServiceFolder) throws -> Terms
    private let awaited = Mutex<(terms: Terms, height: Height, commitments: [ChainCommitment])?>(nil)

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
        let accounts: [Address] = try folders.map { try $0.account() }
        let discarded = try await commitments(terms, after: height).filter { accounts.contains($0.sender) }
        guard !discarded.isEmpty else { return nil }
        if keepsTransactions {
            // Kept transactions can change their order, and a call to an account without code is a plain transfer.
            guard try await chain.code(of: terms.contract, at: .height(height)).isEmpty else { return nil }
            return "that keeps transactions could send deposits to the \(kind.name) contracts before they exist. Leave "
                + "out --keep-transactions: the \(kind.noun)s then make their deposits again"
        }
        let senders = zip(folders, accounts).filter { _, account in discarded.contains { $0.sender == account } }
        if let absent = try await firstUnready(of: senders.map(\.0)) {
            return
                "would discard transactions of the \(kind.noun) \(absent), on which off-chain payments depend. It must "
                + "be ready to send them again: run `firetower \(kind.name) start \(absent)`"
        }
        awaited.withLock { $0 = (terms, height, discarded) }
        return nil
    }

    /// A child chain follows with a rollback of its own, whose depth is not known here.
    private func lossInDescendants() async throws -> String? {
        for child in node.network?.descendants ?? [] {
            guard let absent = try await firstUnready(of: kind.folders(in: child.directory)) else { continue }
            return
                "may discard transactions of the \(kind.noun) \(absent) on the child chain \(child.name). It must be "
                + "ready to send them again: run `firetower \(kind.name) start \(absent) --child \(child.name)`"
        }
        return nil
    }

    private func firstUnready(of folders: [ServiceFolder]) async throws -> String? {
        try await ServiceReport.all(of: folders).first { $0.status?["ready"] != true }?.name
    }

    private func commitments(_ terms: Terms, after height: Height) async throws(ChainError) -> [ChainCommitment] {
        let head: Height = try await chain.height()
        guard head > height else { return [] }
        let query = LogQuery(contract: terms.contract, topics: [])
        return try terms.commitments(await chain.allLogs(matching: query, in: height + 1...head))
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
                    let found = try await commitments(terms, after: height).map { ($0.subject, $0.level) }
                    let levels: [[Hash32]: UInt256] = Dictionary(found, uniquingKeysWith: max)
                    if discarded.allSatisfy({ levels[$0.subject] ?? 0 >= $0.level }) { return }
                }
                await pause(Self.pollInterval)
            }
        } catch {
            node.log.warning("cannot wait for the \(kind.noun)s after the rollback: \(error)")
        }
    }
}
