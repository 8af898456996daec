import ChainClient
import Configuration
import JSON
import NodeAPI
import Primitives
import Providers
import Synchronization
import Validation
import Waiting

/// Asks the origin, and repeats what fails for a passing reason.
final class OriginClient: Sendable {
    typealias Outcome = Result<JSONValue, ProviderError>

    let settings: ForkSettings
    let address: RPCAddress
    private let client: RPCClient
    private let takesBatches: Atomic<Bool> = Atomic(true)

    /// The smallest limit among the free plans of common providers.
    private static let batchMax: Int = 10
    private static let connectionsMax: Int = 8
    private static let pauseMax: Duration = .seconds(10)
    /// Throttling is normal on a free plan, so it is retried this many times as often as a failure.
    private static let throttledFactor: Int = 4

    /// Nil if the fork is offline.
    init?(_ settings: ForkSettings) throws(OriginUnavailable) {
        guard !settings.isOffline, let url = settings.url else { return nil }
        do throws(RPCAddressError) {
            var address: RPCAddress = try RPCAddress(parsing: url)
            for header in settings.headers { address = try address.sending(header) }
            self.address = address
        } catch {
            throw OriginUnavailable("the origin's URL or headers are invalid: \(error)")
        }
        var options: RPCClientOptions = RPCClientOptions()
        (options.timeout, options.connectionsMax, options.repeatsLost) = (settings.timeout, Self.connectionsMax, true)
        (self.settings, client) = (settings, RPCClient(address, options))
    }

    /// One outcome for each call. A call that has succeeded is never sent again.
    ///
    /// - Parameter isFinal: Whether an error that says nothing of its cause is the call's result.
    func ask(_ calls: [RawRequest], otherErrorsAreFinal isFinal: Bool = false, retries: Int? = nil) async -> [Outcome] {
        var outcomes: [Outcome] = await send(calls)
        var (budget, delay): (Int, Duration) = (
            (retries ?? settings.retries) * Self.throttledFactor, settings.retryBackoff
        )
        while !Task.isCancelled {
            var failed: [(index: Int, error: ProviderError)] = []
            for case (let index, .failure(let error)) in outcomes.enumerated()
            where [.throttled, .temporary].contains(error.cause) || (error.cause == .other && !isFinal) {
                failed.append((index, error))
            }
            budget -= failed.allSatisfy { $0.error.cause == .throttled } ? 1 : Self.throttledFactor
            guard !failed.isEmpty, budget >= 0 else { break }
            await pause(min(max(delay, failed.compactMap(\.error.retryAfter).max() ?? .zero), Self.pauseMax))
            delay = min(delay * 2, max(.seconds(2), settings.retryBackoff))
            for (failure, outcome) in zip(failed, await send(failed.map { calls[$0.index] })) {
                outcomes[failure.index] = outcome
            }
        }
        return outcomes
    }

    /// The block as the origin gives it, or null.
    func block(_ block: BlockReference, retries: Int? = nil) async throws(OriginUnavailable) -> JSONValue {
        let call: RawRequest = EthAPI.block(block).raw
        do { return try await ask([call], retries: retries)[0].get() } catch { throw failure(call.method, error) }
    }

    func failure(_ subject: String, _ error: ProviderError) -> OriginUnavailable {
        let advice: String =
            switch error.cause {
            case .pruned: ". The origin has pruned this state: use an archive node, or fork a later block"
            case .unauthorized: ". Check the key in the URL and the headers"
            case .throttled: ". Raise --retries or --fork-retry-backoff"
            case .temporary, .unsupported, .other: ""
            }
        return OriginUnavailable("cannot fetch \(subject) from the origin \(address): \(error)\(advice)")
    }

    private func send(_ calls: [RawRequest]) async -> [Outcome] {
        let size: Int = takesBatches.load(ordering: .relaxed) ? Self.batchMax : 1
        guard calls.count > size else { return await send(batch: calls) }
        return await withTaskGroup(of: (start: Int, outcomes: [Outcome]).self) { group in
            var (parts, running): ([(start: Int, outcomes: [Outcome])], Int) = ([], 0)
            for start in stride(from: 0, to: calls.count, by: size) {
                // A call's timeout would also run while it waits for a connection.
                if running == Self.connectionsMax, let part = await group.next() {
                    parts.append(part)
                } else {
                    running += 1
                }
                group.addTask { (start, await self.send(batch: Array(calls[start...].prefix(size)))) }
            }
            for await part in group { parts.append(part) }
            return parts.sorted { $0.start < $1.start }.flatMap(\.outcomes)
        }
    }

    private func send(batch calls: [RawRequest]) async -> [Outcome] {
        do throws(RPCClientError) {
            guard calls.count != 1 else { return [.success(try await client.call(calls[0]))] }
            return try await client.batch(calls).map { $0.mapError(ProviderError.init) }
        } catch {
            let failure: ProviderError = ProviderError(error)
            guard calls.count > 1, failure.cause == .unsupported || failure.cause == .other else {
                return calls.map { _ in .failure(failure) }
            }
            takesBatches.store(false, ordering: .relaxed)
            return await send(calls)
        }
    }
}
