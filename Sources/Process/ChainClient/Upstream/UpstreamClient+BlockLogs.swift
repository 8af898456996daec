package import Chain
import ChainAccess
package import JSON
import NodeAPI
package import Primitives
package import Providers

// All logs of one block. Its receipts decide, and its bloom is only a hint: some chains have logs without bits, or bits
// without logs.
extension UpstreamClient {
    /// Not confirmed if the receipts were needed, and the server does not give them.
    package typealias BlockLogs = (logs: [JSONValue], isConfirmed: Bool)

    private static let blockLogAttemptsMax: Int = 2
    /// For a server without `eth_getBlockReceipts`.
    private static let singleReceiptsMax: Int = 10_000

    /// - Parameter isKept: Whether the logs will be cached. Then the receipts must also confirm a list that looks complete.
    /// - Throws: `.lagging` if the logs look incomplete, and a receipt is missing.
    package func logs(
        ofBlock hash: Hash32, transactions: [Hash32], bloom: LogsBloom, isKept: Bool = false,
        retrying policy: RetryPolicy
    ) async throws(ProviderError) -> BlockLogs {
        let request: RawRequest = .init(EthAPI.logs.name, ["blockHash": .string(hash.hex)] as JSONValue)
        var longest: [JSONValue]?
        var refusal: ProviderError = .init(.unknown, "the logs of block \(hash.hex) are invalid")
        for _ in 0..<Self.blockLogAttemptsMax {
            switch await ask([request], retrying: policy.except(.unknown))[0] {
            case .failure(let error):
                guard error.mayBeLimit || error.isAnswer else { throw error }
                refusal = error
            case .success(let result):
                guard let list = result.array, let logs = try? list.map({ try ChainLog(json: $0).log }),
                    list.allSatisfy({ $0["blockHash"].map { $0.hash32 == hash } ?? true })
                else { continue }
                var covered: LogsBloom = .init(logs)
                let found: LogsBloom = covered
                covered.formUnion(bloom)
                let isComplete: Bool =
                    covered == found && (!list.isEmpty || transactions.isEmpty)
                    && list.compactMap { $0["logIndex"]?.unsigned }.allSatisfy { $0 < list.count }
                // A network's own node has all logs of each block that it knows.
                if !upstreams[latest].address.isProvider || (isComplete && !isKept) { return (list, true) }
                if isComplete {
                    guard let lacksLogs = try await lacksLogs(list, of: transactions, inBlock: hash, policy) else {
                        return (list, false)
                    }
                    if !lacksLogs { return (list, true) }
                }
                if list.count >= longest?.count ?? 0 { longest = list }
            }
        }
        guard !transactions.isEmpty, let receipts = try await receipts(of: transactions, inBlock: hash, policy) else {
            guard let longest else { throw refusal }
            return (longest, transactions.isEmpty)
        }
        // Some chains have system logs, which are in no receipt.
        let logs: [JSONValue] = receipts.flatMap { $0["logs"]?.array ?? [] }
        return (longest.flatMap { $0.count > logs.count ? $0 : nil } ?? logs, true)
    }

    /// Whether a receipt has more logs than the list. A bloom misses a log that has the address and topics of others.
    ///
    /// - Returns: Nil if the server does not give the receipts.
    private func lacksLogs(_ list: [JSONValue], of transactions: [Hash32], inBlock hash: Hash32, _ policy: RetryPolicy)
        async throws(ProviderError) -> Bool?
    {
        // Without a gap in the indices, only the end can be missing. That saves requests for single receipts.
        let hasNoGap: Bool = list.enumerated().allSatisfy { $1["logIndex"]?.unsigned == UInt64($0) }
        let last: Int? = list.last?["transactionHash"]?.hash32.flatMap(transactions.firstIndex)
        let doubtful: [Hash32] = Array(transactions.dropFirst(hasNoGap ? last ?? 0 : 0))
        guard !doubtful.isEmpty else { return false }
        let listed: [Hash32?: [JSONValue]] = Dictionary(grouping: list) { $0["transactionHash"]?.hash32 }
        do {
            return try await receipts(of: doubtful, inBlock: hash, policy.except(.unknown, .lagging))?.contains {
                $0["logs"]?.array?.count ?? 0 > listed[$0["transactionHash"]?.hash32]?.count ?? 0
            }
        } catch {
            guard error.cause == .lagging || error.mayBeLimit || error.isAnswer else { throw error }
            return nil
        }
    }

    /// Nil if the server has no method for them.
    private func receipts(of transactions: [Hash32], inBlock hash: Hash32, _ policy: RetryPolicy)
        async throws(ProviderError) -> [JSONValue]?
    {
        func isComplete(_ receipts: [JSONValue]) -> Bool {
            let own: [JSONValue] = receipts.filter { $0["blockHash"]?.hash32 == hash && $0["logs"]?.array != nil }
            return Set(own.compactMap { $0["transactionHash"]?.hash32 }).isSuperset(of: transactions)
        }
        let request: RawRequest = .init(EthAPI.blockReceipts.name, .string(hash.hex))
        switch await ask([request], retrying: policy.except(.unknown, .lagging))[0] {
        case .success(let result): if let receipts = result.array, isComplete(receipts) { return receipts }
        case .failure(let error): guard error.mayBeLimit || error.isAnswer else { throw error }
        }
        guard transactions.count <= Self.singleReceiptsMax else { return nil }
        var receipts: [JSONValue] = []
        for outcome in await ask(transactions.map { EthAPI.receipt($0).raw }, retrying: policy) {
            guard outcome.failure?.cause != .unsupported else { return nil }
            receipts.append(try outcome.get())
        }
        guard isComplete(receipts) else { throw ProviderError(.lagging, "it lacks a receipt of block \(hash.hex)") }
        return receipts
    }
}

// The fields of a block that say which logs to expect.
extension JSONValue {
    package var transactionHashes: [Hash32] { self["transactions"]?.array?.compactMap(\.hash32) ?? [] }

    /// Empty if the block has none in Ethereum's form.
    package var bloom: LogsBloom {
        let bytes: Bytes? = self["logsBloom"]?.string.flatMap(Bytes.init(hexText:))
        return bytes.flatMap { $0.count == LogsBloom.byteCount ? LogsBloom($0) : nil } ?? .empty
    }
}
