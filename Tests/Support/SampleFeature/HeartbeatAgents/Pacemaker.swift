package import ChainAccess
package import Crypto
import HeartbeatContracts

/// Sends a beat whenever one is due.
package struct Pacemaker: Sendable {
    private var sender: TransactionSender

    package init(key: AccountKey) { sender = TransactionSender(key: key) }

    /// Does what is due now, without waiting.
    ///
    /// - Returns: Lines for the log.
    package mutating func step(on chain: some ChainView) async throws(ChainError) -> [String] {
        let lines = try await sender.update(on: chain).map { $0.result.failure ?? "sent a beat" }
        guard sender.pending.isEmpty, lines.isEmpty else { return lines }
        let head = try await chain.height()
        let (_, nextBlock) = try await chain.read(HeartbeatABI.status, (), of: HeartbeatABI.address, at: .height(head))
        if head >= nextBlock {
            try await sender.submit(ContractCall(HeartbeatABI.beat, (), to: HeartbeatABI.address), on: chain)
        }
        return []
    }
}
