import Chain
import ChainClient
import Configuration
import JSON
import NodeAPI
import Primitives
import Providers
import Synchronization
import Validation

/// The upstream client with a fork's settings, and the wording of its failures.
final class OriginClient: Sendable {
    typealias Outcome = Result<JSONValue, ProviderError>

    let settings: ForkSettings
    private let client: UpstreamClient
    /// Whether the origin has served a `kaia_` method in place of its `klay_` form.
    private let prefersKaiaNames: Mutex<Bool> = Mutex(false)

    private static let connectionsMax: Int = 8
    private static let probeTimeout: Duration = .seconds(2)

    /// Nil if the fork is offline.
    init?(_ settings: ForkSettings) throws(OriginUnavailable) {
        guard !settings.isOffline, let url = settings.url else { return nil }
        let upstreams: [Upstream] = try ([url] + settings.fallbackURLs).map { url throws(OriginUnavailable) in
            do { return Upstream(address: try RPCAddress(provider: url, headers: settings.headers)) } catch {
                throw OriginUnavailable("the origin's URL or headers are invalid: \(error)")
            }
        }
        var options: UpstreamClient.Options = .init()
        (options.connection.timeout, options.connection.repeatsLost) = (settings.timeout, true)
        options.connection.connectionsMax = Self.connectionsMax
        options.probeTimeout = Self.probeTimeout
        options.chainProblem = PinnedBlock.bytecodeProblem
        (self.settings, client) = (settings, UpstreamClient(upstreams, options))
    }

    /// The URL that has answered last.
    var address: RPCAddress { client.upstreams[client.latest].address }
    /// Its position among the URLs.
    var source: Int { client.latest }

    /// From now on, only URLs that have this block are used.
    func pinned(to pin: Origin.Pin, refusesBareSlots: Bool = false) -> OriginClient {
        client.pin(pin.hash, at: pin.number)
        if refusesBareSlots { client.refuseBareSlots() }
        return self
    }

    /// - Parameter retries: Nil for those of the settings.
    func policy(retries: Int? = nil) -> RetryPolicy {
        RetryPolicy(retries: retries ?? settings.retries, backoff: settings.retryBackoff)
    }

    /// One outcome for each call.
    func ask(_ calls: [RawRequest], retries: Int? = nil) async -> [Outcome] {
        await underEitherName(calls) { await client.ask($0, retrying: policy(retries: retries)) }
    }

    /// For a method that the origin may lack. An unknown error then means that it does.
    func askUnlessRefused(_ call: RawRequest, retries: Int? = nil) async -> Outcome {
        await underEitherName([call]) { await client.askUnlessRefused($0, retrying: policy(retries: retries)) }[0]
    }

    /// Klaytn's nodes and Kaia's both have `klay_`, but a provider may allow only `kaia_`.
    private func underEitherName(_ calls: [RawRequest], _ send: ([RawRequest]) async -> [Outcome]) async -> [Outcome] {
        func renamed(_ call: RawRequest) -> RawRequest {
            RawRequest(call.method.replacing("klay_", with: "kaia_"), parameters: call.parameters)
        }
        let isRenamed: Bool = prefersKaiaNames.withLock { $0 }
        var outcomes: [Outcome] = await send(isRenamed ? calls.map(renamed) : calls)
        let refused: [Int] = calls.indices.filter {
            calls[$0].method.hasPrefix("klay_") && [.unsupported, .unknown].contains(outcomes[$0].failure?.cause)
        }
        guard !refused.isEmpty else { return outcomes }
        for (index, outcome) in zip(refused, await send(refused.map { isRenamed ? calls[$0] : renamed(calls[$0]) }))
        where outcome.failure?.cause != .unsupported {
            outcomes[index] = outcome
            if outcome.failure == nil { prefersKaiaNames.withLock { $0 = !isRenamed } }
        }
        return outcomes
    }

    func logs(ofBlock hash: Hash32, _ json: JSONValue) async throws(ProviderError) -> UpstreamClient.BlockLogs {
        try await client.logs(
            ofBlock: hash, transactions: json.transactionHashes, bloom: json.bloom, isKept: true, retrying: policy())
    }

    /// Prepares to repeat a call whose answer was out of date, at the next URL. False if the retries are used up.
    func retryAfterLag(at source: Int, attempt: Int, _ policy: inout RetryPolicy) async -> Bool {
        client.preferNext(after: source)
        guard attempt.isMultiple(of: client.upstreams.count) else { return true }
        guard let delay = policy.nextDelay(isThrottled: false, retryAfter: nil, elapsed: .zero) else { return false }
        await client.options.clock.wait(delay)
        return !Task.isCancelled
    }

    /// For optional calls, which must not delay a start by the whole timeout.
    func askBriefly(_ calls: [RawRequest]) async -> [Outcome] { await client.askBriefly(calls) }

    /// The block as the origin gives it, or null.
    func block(_ block: BlockReference, retries: Int? = nil) async throws(OriginUnavailable) -> JSONValue {
        let call: RawRequest = EthAPI.block(block).raw
        do { return try await ask([call], retries: retries)[0].get() } catch { throw failure(call.method, error) }
    }

    func failure(_ subject: String, _ error: ProviderError) -> OriginUnavailable {
        let advice: String =
            switch error.cause {
            case .unauthorized: ". Check the key in the URL and the headers"
            case .throttled: ". Raise --retries or --fork-retry-backoff"
            default: ""
            }
        // With several URLs, the error names each.
        let origin: String = client.hasSeveral ? "the origin" : "the origin \(address)"
        return OriginUnavailable("cannot fetch \(subject) from \(origin): \(error)\(advice)")
    }
}
