internal import ChainClient
package import Configuration
package import Primitives

// Logs of any number of blocks: nodes answer for so many blocks, and with so many logs, and no more.
extension ChainEnd {
    /// Blocks that a first question covers.
    private static let blocksAtFirst: Height = 4
    private static let blocksPerQuestion: Height = 1_000
    /// With more of them in an answer the next question is not about more blocks.
    private static let logsWanted = 1_000

    /// Reads the logs of a contract some blocks at a time.
    ///
    /// - Parameters:
    ///   - backwards: Whether later blocks come first.
    ///   - takes: Is given the logs of some blocks, oldest first; false where it has enough.
    package func readLogs(
        of contract: Address?, _ topics: [JSONTree], in heights: ClosedRange<Height>, backwards: Bool = false,
        _ takes: ([JSONTree]) throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        var (rest, count) = (heights.lowerBound..<heights.upperBound + 1, Self.blocksAtFirst)
        while !rest.isEmpty {
            let asked: Range<Height> = backwards ? rest.suffix(Int(count)) : rest.prefix(Int(count))
            let filter: JSONTree = [
                "address": contract.map { .string($0.hex) } ?? .null, "fromBlock": .string(asked.lowerBound.quantity),
                "toBlock": .string((asked.upperBound - 1).quantity), "topics": .array(topics),
            ]
            let logs: [JSONTree]
            do throws(TestnetError) {
                logs = try await results([RPCRequest("eth_getLogs", filter)])[0].items ?? []
            } catch {
                guard count > 1 else { throw error }
                count = max(1, count / 8)
                continue
            }
            guard try takes(logs) else { return }
            count = logs.count < Self.logsWanted ? min(2 * count, Self.blocksPerQuestion) : count
            rest = backwards ? rest.dropLast(asked.count) : rest.dropFirst(asked.count)
        }
    }
}
