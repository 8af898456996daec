import JSON
import NodeAPI
import Primitives
import Providers

/// An `eth_getLogs` for a range of blocks.
struct LogRangeCall {
    let whole: RawRequest
    let first: Height
    /// Nil for the latest block.
    let last: Height?

    init?(_ call: RawRequest) {
        guard call.method == EthAPI.logs.name, call.parameters.count == 1, let from = call.parameters[0]["fromBlock"],
            let first = from == "earliest" ? 0 : from.hexNumber
        else { return nil }
        let end: JSONValue = call.parameters[0]["toBlock"] ?? "latest"
        guard end == "latest" || end.hexNumber != nil else { return nil }
        (whole, self.first, last) = (call, first, end.hexNumber)
    }

    func part(from start: Height, count: UInt64) -> RawRequest {
        let range: [String: JSONValue] = ["fromBlock": .quantity(start), "toBlock": .quantity(start + count - 1)]
        return RawRequest(whole.method, whole.parameters[0].setting(range))
    }
}

// Splits a query for logs into the ranges that the provider accepts.
extension UpstreamClient {
    /// For one query. Beyond either limit, the caller gets the provider's refusal.
    private static let (logRequestsMax, logBytesMax): (UInt64, Int) = (1_000, 32 << 20)
    /// A query also ends if this many requests have covered less than one part of its range in so many.
    private static let logProgressMin: (requests: UInt64, parts: UInt64) = (100, 50)

    func logs(of query: LogRangeCall, _ policy: RetryPolicy) async -> Outcome {
        do throws(ProviderError) {
            let last: Height? =
                if let last = query.last { last } else {
                    try await repeating([EthAPI.blockNumber().raw], policy)[0].get().hexNumber
                }
            guard let last, query.first <= last, last < .max else {
                return .success(.array(try await logs(query.whole, policy)))
            }
            return .success(.array(try await logs(of: query, before: last + 1, policy)))
        } catch {
            return .failure(error)
        }
    }

    private func logs(of query: LogRangeCall, before end: Height, _ policy: RetryPolicy) async throws(ProviderError)
        -> [JSONValue]
    {
        var (found, bytes, next): ([JSONValue], Int, Height) = ([], 0, query.first)
        // The limit may be one of results, which depends on the filter, so it is not kept for other queries.
        var (limit, refusal): (LearnedLimit, ProviderError?) = (.init(), nil)
        for number in 0... as PartialRangeFrom<UInt64> {
            let isHopeless: Bool =
                number == Self.logProgressMin.requests
                && next - query.first < (end - query.first) / Self.logProgressMin.parts
            if let refusal, isHopeless || number == Self.logRequestsMax || bytes > Self.logBytesMax { throw refusal }
            // One block is retried, and shows whether the error depends on the range at all.
            let count: UInt64 = refusal != nil && limit.accepted == 0 ? 1 : min(end - next, limit.size)
            do throws(ProviderError) {
                let part: [JSONValue] = try await logs(query.part(from: next, count: count), policy)
                limit.accept(count)
                found += part
                next += count
                if next == end { break }
                bytes += JSONValue.array(part).json().count
            } catch {
                guard count > 1, error.mayBeLimit else { throw error }
                refusal = refusal ?? error
                limit.refuse(count)
            }
        }
        return found
    }

    /// A server that lags returns too few logs without an error, so the same batch asks for the pinned block.
    private func logs(_ call: RawRequest, _ policy: RetryPolicy) async throws(ProviderError) -> [JSONValue] {
        let outcomes: [Outcome] = await repeating([call] + (pinRequest.map { [$0] } ?? []), policy)
        if let error = outcomes.dropFirst().last?.failure {
            throw ProviderError(error.mayBeLimit ? .temporary : error.cause, "the pinned block: \(error)")
        }
        let result: JSONValue = try outcomes[0].get()
        guard let logs = result.array else { throw ProviderError(.temporary, "expected logs, found \(result.kind)") }
        return logs
    }
}
