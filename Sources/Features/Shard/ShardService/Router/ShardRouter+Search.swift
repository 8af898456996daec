import Chain
import ChainAccess
import JSON
import Primitives
import RPCServer
import ShardAgents

// An account's transactions on all shards, in the format of Otterscan's API.
extension ShardRouter {
    /// A block's transactions are never split over pages, so a page can exceed its size.
    ///
    /// - Parameter height: 0 for the end of the chain.
    func searchTransactions(of account: Address, before height: Int, pageSize: Int) async throws(RPCError) -> JSONValue
    {
        let (blocks, retained): ([RouterBlock], Height) = try await indexed { ($0.blocks, $0.firstRetained) }
        let deadline: ContinuousClock.Instant = .now + feed.limits.callTimeout
        var rest: ArraySlice<RouterBlock> = blocks.prefix(height == 0 ? blocks.count : height)
        let page: [String: JSONValue] = ["firstPage": .bool(rest.count == blocks.count)]
        var (found, foundReceipts): ([JSONValue], [JSONValue]) = ([], [])
        while rest.count > retained, let block = rest.last {
            guard .now < deadline else {
                guard found.isEmpty else { break }
                throw .server("the search timed out: continue with blockNumber \(rest.count)")
            }
            let matches: [Int] = try await positions(of: account, in: block)
            if !matches.isEmpty {
                guard found.count < pageSize else { break }
                let time: [String: JSONValue] = ["timestamp": .integer(block.summary.timestamp)]
                found += try await transactions(matches, of: block).reversed()
                foundReceipts += try await receipts(matches, of: block).reversed().map { $0.setting(time) }
            }
            rest = rest.dropLast()
        }
        guard rest.isEmpty || !found.isEmpty else {
            throw .server("the router has no transactions from before block \(retained): ask the shards")
        }
        return JSONValue.object(page).setting([
            "txs": .array(found), "receipts": .array(foundReceipts), "lastPage": .bool(rest.isEmpty),
        ])
    }

    /// Asks the shards for the senders that the index lacks.
    private func positions(of account: Address, in block: RouterBlock) async throws(RPCError) -> [Int] {
        var (matches, unknown): ([Int], [Int]) = ([], [])
        for (index, entry) in block.transactions.enumerated() {
            if entry.sender == account || entry.reaches(account) {
                matches.append(index)
            } else if entry.sender == nil {
                unknown.append(index)
            }
        }
        for (index, transaction) in zip(unknown, try await transactions(unknown, of: block))
        where transaction["from"]?.string == account.hex { matches.append(index) }
        return matches.sorted()
    }
}
