package import JSON
import NodeAPI
package import Providers
import Synchronization

// Calls that only read, so that they can be repeated at any upstream.
extension UpstreamClient {
    package typealias Outcome = RPCClient.Outcome

    /// Before a block is pinned, a null may also mean that the user has named a block that does not exist.
    private static let unpinnedNullRetriesMax: Int = 3

    /// One outcome for each call. If the calls ask for the pinned block by its number, and the upstream lacks it, all
    /// are repeated, and so are adjacent calls for one account of a pinned chain if one of them fails. Any other call
    /// that has succeeded is never sent again.
    package func ask(_ calls: [RawRequest], retrying policy: RetryPolicy) async -> [Outcome] {
        guard calls.contains(where: { LogRangeCall($0) != nil }) else { return await repeating(calls, policy) }
        var outcomes: [Outcome] = []
        var others: ArraySlice<Outcome> = await repeating(calls.filter { LogRangeCall($0) == nil }, policy)[...]
        for call in calls {
            if let query = LogRangeCall(call) {
                outcomes.append(await logs(of: query, policy))
            } else {
                outcomes.append(others.removeFirst())
            }
        }
        return outcomes
    }

    /// For calls that a server may refuse for good and with any code, such as those of a method that it lacks. An unknown
    /// error is final if it repeats while the server answers another call. If that fails too, the error is temporary.
    package func askUnlessRefused(_ calls: [RawRequest], retrying policy: RetryPolicy) async -> [Outcome] {
        var outcomes: [Outcome] = await ask(calls, retrying: policy.except(.unknown))
        var (remaining, start): (RetryPolicy, ContinuousClock.Instant) = (policy, options.clock.now)
        while case let open = calls.indices.filter({ outcomes[$0].failure?.cause == .unknown }), !open.isEmpty {
            let found: [Outcome] = await ask(
                open.map { calls[$0] } + [EthAPI.blockNumber().raw], retrying: policy.except(.unknown))
            for (position, outcome) in zip(open, found) { outcomes[position] = outcome }
            guard let control = found[open.count].failure, control.cause != .unsupported else { break }
            guard control.cause == .unknown, !Task.isCancelled,
                let delay = remaining.nextDelay(isThrottled: false, retryAfter: nil, elapsed: options.clock.now - start)
            else {
                return outcomes.map { outcome in
                    outcome.mapError { $0.cause == .unknown ? ProviderError(.temporary, $0.description) : $0 }
                }
            }
            await options.clock.wait(delay)
        }
        return outcomes
    }

    /// One attempt at the latest upstream, within the timeout of a probe, for results that the caller can do without.
    package func askBriefly(_ calls: [RawRequest]) async -> [Outcome] {
        await nodes[latest].prober.sendInBatches(calls)
    }

    func repeating(_ calls: [RawRequest], _ policy: RetryPolicy) async -> [Outcome] {
        var (remaining, rounds, fewestOpen): (RetryPolicy, Int, Int) = (policy, 0, calls.count)
        var outcomes: [Outcome] = calls.map { _ in .failure(ProviderError(.temporary, "the request was cancelled")) }
        var open: [Int] = Array(calls.indices)
        let start: ContinuousClock.Instant = options.clock.now
        while !open.isEmpty, !Task.isCancelled {
            let errors: [Int: ProviderError] = await askEachUpstream(calls, open, into: &outcomes, policy).filter {
                policy.causes.contains($1.cause) && !$1.isResult(of: RequestKind(of: calls[$0].method))
                    && (outcomes[$0].failure != nil || pinRequest != nil || rounds < Self.unpinnedNullRetriesMax)
            }
            (open, rounds) = (errors.keys.sorted(), rounds + 1)
            // Otherwise a rate limit would cap the number of calls that can ever succeed together.
            if open.count < fewestOpen { (remaining, fewestOpen) = (policy, open.count) }
            guard !open.isEmpty,
                let delay = remaining.nextDelay(
                    isThrottled: errors.values.allSatisfy { $0.cause == .throttled },
                    retryAfter: errors.values.compactMap(\.retryAfter).max(), elapsed: options.clock.now - start)
            else { break }
            await options.clock.wait(delay)
        }
        return outcomes
    }

    /// - Returns: By position, what is wrong with the calls that no upstream has settled.
    private func askEachUpstream(
        _ calls: [RawRequest], _ positions: [Int], into outcomes: inout [Outcome], _ policy: RetryPolicy
    ) async -> [Int: ProviderError] {
        var (open, errors): ([Int], [Int: ProviderError]) = (positions, [:])
        func note(_ error: ProviderError, at position: Int, of index: Int) {
            var error: ProviderError = error
            if hasSeveral { error.description = "\(upstreams[index].name): \(error)" }
            guard let earlier = errors[position] else { return errors[position] = error }
            // An upstream that will never answer must not end the retries at one that may.
            let keepsEarlier: Bool =
                earlier.cause == .throttled || earlier.isResult(of: RequestKind(of: calls[position].method))
                || (!policy.causes.contains(error.cause) && !error.isAnswer)
            errors[position] = keepsEarlier ? earlier : error
            errors[position]?.description = "\(earlier); \(error)"
        }
        do throws(ProviderError) {
            try await requireOneChainID()
            try await failingOver { index in
                if let error = await admit(index) {
                    for position in open { note(error, at: position, of: index) }
                    return AttemptFailure(reason: error.description)
                }
                let found: [Outcome] = await nodes[index].client.sendInBatches(open.map { calls[$0] })
                for (position, outcome) in zip(open, found) {
                    outcomes[position] = checkingSlot(outcome, of: calls[position])
                }
                let common: ProviderError? = open.lazy.compactMap { [outcomes] in
                    self.missingPin(in: outcomes[$0], of: calls[$0], at: index)
                }.first
                for position in common == nil ? open : Array(calls.indices) {
                    if let error = common ?? trouble(with: outcomes[position], of: calls[position], policy) {
                        note(error, at: position, of: index)
                    } else {
                        errors[position] = nil
                    }
                    if let common, calls[position] != pinRequest { outcomes[position] = .failure(common) }
                }
                for (position, error) in incompleteAccounts(in: calls, errors) {
                    (errors[position], outcomes[position]) = (error, .failure(error))
                }
                open = errors.keys.sorted()
                return open.first.flatMap { errors[$0] }.map {
                    AttemptFailure(reason: $0.description, retryAfter: $0.retryAfter)
                }
            }
        } catch {
            for position in open { errors[position] = error }
        }
        for (position, error) in errors where outcomes[position].failure != nil { outcomes[position] = .failure(error) }
        return errors
    }

    /// The calls that have succeeded, although another for their account has this error. For pruned state, Besu returns
    /// no balance but the nonce 0.
    private func incompleteAccounts(in calls: [RawRequest], _ errors: [Int: ProviderError]) -> [Int: ProviderError] {
        var found: [Int: ProviderError] = [:]
        // A single server that throttles may never answer three calls in a row.
        for (failed, error) in errors where pinRequest != nil && (hasSeveral || error.cause != .throttled) {
            func isOfAccount(_ position: Int) -> Bool { calls[position].readsSameAccount(as: calls[failed]) }
            let others: [Int] =
                (0..<failed).reversed().prefix(while: isOfAccount)
                + Array((failed..<calls.count).prefix(while: isOfAccount))
            for position in others where errors[position] == nil { found[position] = error }
        }
        return found
    }

    /// From now on, "0x" is no value of a storage slot, but a temporary error.
    package func refuseBareSlots() { state.withLock { $0.refusesBareSlots = true } }

    private func checkingSlot(_ outcome: Outcome, of call: RawRequest) -> Outcome {
        guard case .success(.string("0x")) = outcome, state.withLock({ $0.refusesBareSlots }),
            MethodCatalog.identity(of: call.method).originalName == EthAPI.storage.name
        else { return outcome }
        return .failure(ProviderError(.temporary, "\(call.method) returned \"0x\" instead of a value"))
    }

    /// Nil if the outcome is final.
    private func trouble(with outcome: Outcome, of call: RawRequest, _ policy: RetryPolicy) -> ProviderError? {
        switch outcome {
        case .success(let result):
            return result.isNull && mustHaveResult(call) ? ProviderError(.lagging, "\(call.method) returned null") : nil
        case .failure(let error):
            guard error.isAnswer || error.mayBeLimit else { return error }
            let hasRun: Bool = error.cause == .execution && RequestKind(of: call.method) != .read
            // A smaller range is tried first.
            let isRange: Bool = error.mayBeLimit && LogRangeCall(call).map { $0.first != $0.last } ?? false
            // Even a refusal that is not retried goes to each URL once: one may have pruned, or lack the method.
            return hasRun || isRange || error.cause == .tooLarge || !policy.causes.contains(.unknown) ? nil : error
        }
    }
}
