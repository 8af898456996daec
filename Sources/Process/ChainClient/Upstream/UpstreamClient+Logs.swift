import JSON
import NodeAPI
import Primitives
import Providers

/// An `eth_getLogs` for a range of blocks, under any of its names.
struct LogRangeCall {
    enum Bound: Equatable {
        case height(Height)
        case latest
        /// `safe` or `finalized`.
        case tag(JSONValue)

        init?(_ block: JSONValue?) {
            switch block ?? .null {
            case .null, "latest", "pending": self = .latest
            case "earliest": self = .height(0)
            case let tag where tag == "safe" || tag == "finalized": self = .tag(tag)
            case let number:
                guard let height = number.hexNumber else { return nil }
                self = .height(height)
            }
        }
    }

    let whole: RawRequest
    let first: Bound
    let last: Bound

    init?(_ call: RawRequest) {
        guard call.parameters.count == 1, MethodCatalog[call.method]?.originalName == EthAPI.logs.name,
            case let filter = call.parameters[0], filter.object != nil, filter["blockHash"]?.isNull ?? true,
            let first = Bound(filter["fromBlock"]), let last = Bound(filter["toBlock"])
        else { return nil }
        whole = call
        self.first = first
        self.last = last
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
            let first: Height? = try await height(of: query.first, policy)
            let last: Height? = query.last == query.first ? first : try await height(of: query.last, policy)
            guard let first, let last, first <= last, last < .max else {
                return .success(.array(try await logs(query.whole, policy)))
            }
            return .success(.array(try await logs(of: query, from: first, before: last + 1, policy)))
        } catch {
            return .failure(error)
        }
    }

    /// Nil if the provider names no such block.
    private func height(of bound: LogRangeCall.Bound, _ policy: RetryPolicy) async throws(ProviderError) -> Height? {
        switch bound {
        case .height(let height): return height
        case .latest: return try await repeating([EthAPI.blockNumber().raw], policy)[0].get().hexNumber
        case .tag(let tag):
            let request: RawRequest = .init(EthAPI.blockByNumber.name, tag, false)
            return try await repeating([request], policy)[0].get()["number"]?.hexNumber
        }
    }

    private func logs(of query: LogRangeCall, from first: Height, before end: Height, _ policy: RetryPolicy)
        async throws(ProviderError)
        -> [JSONValue]
    {
        var found: [JSONValue] = []
        var bytes: Int = 0
        var next: Height = first
        // The limit may be one of results, which depends on the filter, so it is not kept for other queries.
        var (limit, refusal): (LearnedLimit, ProviderError?) = (.init(), nil)
        for number in 0... as PartialRangeFrom<UInt64> {
            let isHopeless: Bool =
                number == Self.logProgressMin.requests
                && next - first < (end - first) / Self.logProgressMin.parts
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
