internal import ChainAccess
package import ChainClient
internal import Configuration
internal import JSON
package import Primitives
internal import Waiting

/// Follows the blocks of one node and notes when transactions that were sent to others appear there.
package struct LoadObserver: Sendable {
    package let client: RPCClient
    let ledger: LoadLedger
    /// Between two looks at the node's head: the resolution of the latencies.
    let interval: Duration
    /// Whether this observer is responsible for a transaction.
    let counts: @Sendable (Int) -> Bool

    package init(client: RPCClient, ledger: LoadLedger, interval: Duration, counts: @escaping @Sendable (Int) -> Bool) {
        (self.client, self.ledger, self.interval, self.counts) = (client, ledger, interval, counts)
    }

    /// Follows from the block after `height` until cancelled. A node that does not answer is asked again.
    package func run(after height: Height) async {
        var seen = height
        while !Task.isCancelled {
            do throws(RPCClientError) {
                let head = try await client.height()
                // The chain has gone back: some blocks are read twice, which counts once.
                if head < seen { seen = max(height, head - min(head, Self.blocksReadAgain)) }
                while seen < head, !Task.isCancelled {
                    let (hashes, end) = try await transactions(of: seen + 1)
                    if let last = hashes.last {
                        // The block can be read; what the user waits for is a receipt.
                        _ = try await client.call(.receipt(last))
                        ledger.included(hashes, at: ContinuousClock().now, counts: counts)
                    }
                    seen = end
                }
            } catch {
                ledger.failed(error.description)
                await pause(.milliseconds(100))
            }
            await pause(interval)
        }
    }

    private static let blocksReadAgain: Height = 16

    /// - Returns: Also the last height of the run of derived blocks that it is in, or its own.
    private func transactions(of height: Height) async throws(RPCClientError) -> (hashes: [Hash32], end: Height) {
        let block = try await client.call(RawRequest.block(.height(height)))
        guard let hashes = block["transactions"]?.array else {
            throw .malformed(client.endpoint, reason: "block \(height) has no list of transactions")
        }
        for (field, height) in [("parentHash", height - 1), ("hash", height)] {
            if let hash = try? Hash32(hex: block[field]?.string ?? "") { ledger.saw(hash, at: height) }
        }
        let end = block["runEnd"]?.string.flatMap { Height($0.dropFirst(2), radix: 16) } ?? height
        return (hashes.compactMap { try? Hash32(hex: $0.string ?? "") }, max(height, end))
    }
}
