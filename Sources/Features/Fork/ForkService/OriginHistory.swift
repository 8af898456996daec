import Chain
import ChainClient
import Configuration
import Crypto
import EthRPC
import JSON
import NodeAPI
import Primitives
import Providers
import RPCServer
import Synchronization
import ToolProfiles
import Validation

// The origin answers for the blocks up to the pinned one. Its results are passed on as they are, and cached.
extension NodeOrigin {
    var lastBlock: Origin.Pin { pinned.pin }

    func result(of request: RawRequest, about subject: HistorySubject) throws(RPCError) -> JSONValue {
        let (name, fetcher): (String, OriginFetcher) = (OriginHistory.name(of: request), fetcher)
        let outcome: OriginClient.Outcome
        do throws(OriginUnavailable) {
            if let known = try OriginHistory.finalResult(of: request, name, in: fetcher.cache) { return known }
            // Results about earlier blocks are not prefetched.
            try MissingValues.interrupt(lacking: [])
            if let known = try fetcher.cache.value(name).flatMap(JSONValue.init(encoded:)) {
                return try refreshed(known, of: request, about: subject)
            }
            if let revert = try OriginHistory.refusal(OriginHistory.revertPrefix + name, in: fetcher.cache) {
                outcome = revert
            } else {
                outcome = try wait { () throws(OriginUnavailable) in
                    try await OriginHistory.fetch(request, name, about: subject, by: fetcher)
                }
            }
        } catch {
            throw .server(error.description)
        }
        do { return try outcome.get() } catch {
            throw RPCError(
                code: Int(error.refusal?.code ?? -32_000), message: error.refusal?.message ?? error.description,
                data: error.refusal?.data.map(JSONValue.string),
                cause: error.refusal.flatMap(ErrorCause.init(origin:)))
        }
    }

    /// Asks again for an unconfirmed result. A run with a warm cache must not fail or stall because the origin does.
    private func refreshed(_ known: JSONValue, of request: RawRequest, about subject: HistorySubject)
        throws(OriginUnavailable) -> JSONValue
    {
        let (name, fetcher): (String, OriginFetcher) = (OriginHistory.name(of: request), fetcher)
        guard fetcher.refreshResumes.withLock({ $0 <= .now }) else { return known }
        typealias Fetched = Result<OriginClient.Outcome, OriginUnavailable>
        let fetched: Fetched
        do throws(OriginUnavailable) {
            fetched = try wait(atMost: OriginHistory.refreshTimeout) { () async throws(OriginUnavailable) -> Fetched in
                do throws(OriginUnavailable) {
                    return .success(try await OriginHistory.fetch(request, name, about: subject, by: fetcher))
                } catch {
                    return .failure(error)
                }
            }
        } catch {
            // The fetch continues, so a slow origin still repairs the cache.
            OriginHistory.pauseRefreshes(of: fetcher)
            return known
        }
        guard case .success(let result) = try fetched.get() else { return known }
        return result
    }

    func logs(of filter: LogFilter, in heights: ClosedRange<Height>) throws(RPCError) -> [JSONValue] {
        var fields: [JSONObject.Member] = [
            .init("fromBlock", .string(heights.lowerBound.quantity)),
            .init("toBlock", .string(heights.upperBound.quantity)),
        ]
        if !filter.addresses.isEmpty {
            fields.append(.init("address", .array(filter.addresses.map { .string($0.hex) })))
        }
        let topics: [JSONValue] = filter.topics.map { $0.isEmpty ? .null : .array($0.map { .string($0.hex) }) }
        if !topics.isEmpty { fields.append(.init("topics", .array(topics))) }
        let result: JSONValue = try result(
            of: RawRequest(EthAPI.logs.name, .object(JSONObject(fields))), about: .height(heights.upperBound))
        guard let logs = result.array else { throw .server("the origin returned \(result.kind) instead of logs") }
        return logs
    }

    /// The height of the origin's block with this hash. Nil if there is none up to the pinned one.
    func height(ofBlock hash: Hash32) throws(RPCError) -> Height? {
        guard hash != pinned.pin.hash else { return pinned.pin.number }
        return try block(withHash: hash)["number"]?.word?.asUInt64.flatMap { $0 <= pinned.pin.number ? $0 : nil }
    }

    /// Whether a block up to the pinned one has this transaction.
    func hasTransaction(_ hash: Hash32) throws(RPCError) -> Bool {
        let found: JSONValue = try result(of: EthAPI.transaction(hash).raw, about: .transaction(hash))
        return found["blockNumber"]?.word.map { $0 <= UInt256(pinned.pin.number) } ?? false
    }
}

extension RPCError {
    var isUnknownMethod: Bool { code == RPCRefusal.unknownMethod }
}

enum OriginHistory {
    /// The keys of cached errors begin with these. A revert is as final as a result. A missing method or a lack of
    /// gas is believed only when the origin cannot be asked, because another provider may answer.
    fileprivate static let (revertPrefix, refusalPrefix): (String, String) = ("reverted ", "refused ")
    /// A result that a lagging server could have given is final only under the first prefix. Under its plain name, or
    /// under the second prefix if it is null, it is believed only when the origin cannot be asked.
    private static let (confirmedPrefix, absencePrefix): (String, String) = ("confirmed ", "absent ")

    /// How long a request waits for the origin to repeat a cached result, and how long none asks after a failure.
    fileprivate static let refreshTimeout: Duration = .seconds(5)
    private static let refreshPause: Duration = .seconds(30)

    fileprivate static func pauseRefreshes(of fetcher: OriginFetcher) {
        fetcher.refreshResumes.withLock { $0 = .now + refreshPause }
    }

    fileprivate static func finalResult(of request: RawRequest, _ name: String, in cache: OriginCache)
        throws(OriginUnavailable) -> JSONValue?
    {
        if let known = try cache.value(confirmedPrefix + name) { return JSONValue(encoded: known) }
        guard let known = try cache.value(name).flatMap(JSONValue.init(encoded:)) else { return nil }
        return OriginLagCheck.isSuspect(known, of: request) ? Optional.none : known
    }

    fileprivate static func refusal(_ key: String, in cache: OriginCache) throws(OriginUnavailable) -> OriginClient
        .Outcome?
    {
        guard let json = try cache.value(key).flatMap(JSONValue.init(encoded:)), let code = json["code"]?.int64,
            let message = json["message"]?.string
        else { return nil }
        return .failure(ProviderError(RPCRefusal(code: code, message: message, data: json["data"]?.string)))
    }

    /// Only the errors of the EVM and of missing methods are cached, because others may pass.
    private static func remember(_ error: ProviderError, of request: RawRequest, in cache: OriginCache)
        throws(OriginUnavailable)
    {
        guard let refusal = error.refusal, error.cause == .unsupported || RequestKind(of: request.method) == .execution
        else { return }
        let isRevert: Bool = refusal.code == 3 || refusal.data?.hasPrefix("0x") == true
        let json: JSONValue = [
            "code": .number(String(refusal.code)), "message": .string(refusal.message),
            "data": refusal.data.map(JSONValue.string) ?? .null,
        ]
        try cache.add([((isRevert ? revertPrefix : refusalPrefix) + name(of: request), json.encoded)], replaces: true)
    }

    /// The key of a result in the cache.
    static func name(of request: RawRequest) -> String {
        "\(request.method) \(keccak256(JSONValue.array(request.parameters).encoded).hex)"
    }

    /// - Returns: An error only if it is the origin's own answer to this call.
    fileprivate static func fetch(
        _ request: RawRequest, _ name: String, about subject: HistorySubject, by fetcher: OriginFetcher
    )
        async throws(OriginUnavailable) -> OriginClient.Outcome
    {
        let cache: OriginCache = fetcher.cache
        let client: OriginClient
        var outcome: OriginClient.Outcome
        do throws(OriginUnavailable) {
            guard let online = try fetcher.client() else {
                let parameters: String = String(decoding: JSONValue.array(request.parameters).json(), as: UTF8.self)
                throw fetcher.offline("the result of \(request.method) \(parameters.prefix(200))")
            }
            (client, outcome) = (online, try await ask(request, about: subject, online, by: fetcher))
        } catch {
            guard let known = try unconfirmedOutcome(name, by: fetcher) else { throw error }
            return known
        }
        if outcome.failure?.isResult(of: RequestKind(of: request.method)) == false,
            let known = try unconfirmedOutcome(name, by: fetcher)
        {
            return known
        }
        let check: OriginLagCheck = .init(fetcher: fetcher, client: client)
        var policy: RetryPolicy = client.policy()
        var (key, attempt): (String, Int) = (name, 0)
        checking: while case .success(let result) = outcome, OriginLagCheck.isSuspect(result, of: request) {
            let source: Int = client.source
            if let known = try longerList(than: result, name, in: cache) {
                outcome = .success(known)
                continue
            }
            switch try await check.verdict(on: result, of: request, about: subject) {
            case .confirmed:
                key = confirmedPrefix + name
                break checking
            case .completed(let logs):
                (key, outcome) = (confirmedPrefix + name, .success(.array(logs)))
                break checking
            case .unconfirmed:
                // Another process may have cached a longer list during the check.
                if try longerList(than: result, name, in: cache) != nil { continue }
                if result.isNull { key = absencePrefix + name }
                break checking
            case .lacks(let missing):
                attempt += 1
                guard await client.retryAfterLag(at: source, attempt: attempt, &policy) else {
                    throw client.failure(request.method, ProviderError(.lagging, "it lags, and lacks \(missing)"))
                }
                outcome = try await ask(request, about: subject, client, by: fetcher)
            }
        }
        switch outcome {
        case .success(let result):
            let value: Bytes = result.encoded
            if try cache.value(key) != value { try cache.add([(key, value)], replaces: true) }
        case .failure(let error): try remember(error, of: request, in: cache)
        }
        return outcome
    }

    /// What the cache has for a request that the origin has failed to answer.
    private static func unconfirmedOutcome(_ name: String, by fetcher: OriginFetcher) throws(OriginUnavailable)
        -> OriginClient.Outcome?
    {
        let cache: OriginCache = fetcher.cache
        if let known = try cache.value(name).flatMap(JSONValue.init(encoded:)) {
            if try fetcher.client() != nil { pauseRefreshes(of: fetcher) }
            return .success(known)
        }
        if let known = try refusal(refusalPrefix + name, in: cache) { return known }
        return try cache.value(absencePrefix + name).map { _ in .success(.null) }
    }

    /// History does not shrink, so the shorter of two lists is from a server that lags.
    private static func longerList(than result: JSONValue, _ name: String, in cache: OriginCache)
        throws(OriginUnavailable) -> JSONValue?
    {
        let known: JSONValue? = try cache.value(name).flatMap(JSONValue.init(encoded:))
        return known?.array?.count ?? 0 > result.array?.count ?? 0 ? known : Optional.none
    }

    private static func ask(
        _ request: RawRequest, about subject: HistorySubject, _ client: OriginClient, by fetcher: OriginFetcher
    )
        async throws(OriginUnavailable) -> OriginClient.Outcome
    {
        // A reorganization of the origin cannot change what a block hash means.
        let isNamedByHash: Bool = if case .blockHash = subject { true } else { false }
        // For pruned state, Besu returns no balance but the nonce 0.
        let balance: [RawRequest] =
            request.asksForNonce ? [RawRequest(EthAPI.balance.name, parameters: request.parameters)] : []
        let outcomes: [OriginClient.Outcome] =
            isNamedByHash
            ? await client.ask(balance + [request]) : try await fetcher.askByNumber(balance + [request], client)
        let outcome: OriginClient.Outcome = outcomes.first { $0.failure != nil } ?? outcomes[balance.count]
        if case .failure(let error) = outcome, !error.isAnswer { throw client.failure(request.method, error) }
        return outcome
    }
}
