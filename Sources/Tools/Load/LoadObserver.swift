internal import ChainAccess
package import ChainClient
internal import Configuration
internal import JSON
internal import NodeAPI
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
                        _ = try await client.call(EthAPI.receipt(last).raw)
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
        guard let block = try await client.call(EthAPI.block(.height(height))) else {
            throw .malformed(client.endpoint, reason: "block \(height) is missing")
        }
        ledger.saw(block.parentHash, at: height - 1)
        ledger.saw(block.summary.hash, at: height)
        return (block.transactions, max(height, block.lastHeightOfRun))
    }
}
