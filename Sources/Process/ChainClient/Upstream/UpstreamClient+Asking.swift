package import JSON
package import Providers

// Calls that only read, so that they can be repeated at any upstream.
extension UpstreamClient {
    package typealias Outcome = RPCClient.Outcome

    /// Before a block is pinned, a null may also mean that the user has named a block that does not exist.
    private static let unpinnedNullRetriesMax: Int = 3

    /// One outcome for each call. If the calls ask for the pinned block by its number, and the upstream lacks it, all
    /// are repeated. Otherwise a call that has succeeded is never sent again.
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
                policy.causes.contains($1.cause)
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
            let keepsEarlier: Bool = earlier.cause == .throttled || !policy.causes.contains(error.cause)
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
                for (position, outcome) in zip(open, found) { outcomes[position] = outcome }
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

    /// Nil if the outcome is final.
    private func trouble(with outcome: Outcome, of call: RawRequest, _ policy: RetryPolicy) -> ProviderError? {
        switch outcome {
        case .success(let result):
            return result.isNull && mustHaveResult(call) ? ProviderError(.lagging, "\(call.method) returned null") : nil
        case .failure(let error):
            // A smaller range is tried first. For a single block, the limit can only be one of the rate.
            if error.isUnnamedLimit, let query = LogRangeCall(call), query.first != query.last { return nil }
            return !policy.causes.contains(error.cause) && (error.isAnswer || error.cause == .sizeLimit) ? nil : error
        }
    }
}
