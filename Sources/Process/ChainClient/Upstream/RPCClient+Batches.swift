package import JSON
import NIOCore
import Primitives
import Providers
import Synchronization

/// What a client has found out about its server.
struct ServerTraits: Sendable {
    var batch: LearnedLimit
    /// Attempts in a row at which every batch was throttled, or got an HTTP error or an unknown one.
    var refusedAttempts: Int = 0
    /// Whether requests have the field `dialect`. Nil until a provider has shown whether it tolerates that.
    var sendsDialect: Bool?
    var nextID: Int = 1
}

// Sends any number of calls to one server, in batches of the size that it accepts. Nothing here waits or fails over.
extension RPCClient {
    package typealias Outcome = Result<JSONValue, ProviderError>

    /// So many refused attempts in a row make the batches smaller, by whether their size has ever worked.
    private static let refusedAttemptsMax: (untried: Int, proven: Int) = (2, 6)
    /// Ids start again here, because some servers read them as 32-bit numbers.
    private static let idMax: Int = 1 << 30

    private var batchSize: Int { Int(traits.withLock { $0.batch.size }) }

    /// One outcome for each call, in their order.
    package func sendInBatches(_ calls: [RawRequest]) async -> [Outcome] {
        let outcomes: [Outcome] = await outcomesInParallel(of: calls)
        guard address.isProvider, calls.count > 1 else { return outcomes }
        // A rate below the size of a batch, or a bare HTTP error, shows only in that nothing gets through. If some
        // batches do, the provider may count requests, and smaller ones would make it worse.
        let isRefused: Bool = outcomes.allSatisfy {
            $0.failure.map {
                [.throttled, .unknown].contains($0.cause) || ($0.status != nil && $0.cause != .execution)
            } ?? false
        }
        traits.withLock { traits in
            let (size, limits) = (min(traits.batch.size, UInt64(calls.count)), Self.refusedAttemptsMax)
            traits.refusedAttempts = isRefused ? traits.refusedAttempts + 1 : 0
            guard traits.refusedAttempts >= (size > traits.batch.accepted ? limits.untried : limits.proven) else {
                return
            }
            traits.batch.refuse(size)
        }
        return outcomes
    }

    private func outcomesInParallel(of calls: [RawRequest]) async -> [Outcome] {
        let lanes: Int = min(options.connectionsMax, (calls.count + options.batchMax - 1) / options.batchMax)
        guard lanes > 1 else { return await outcomesInTurn(of: calls[...]) }
        // One task per connection, because a call's timeout would also run while it waits for one.
        let share: Int = ((calls.count - 1) / (lanes * options.batchMax) + 1) * options.batchMax
        return await withTaskGroup(of: (start: Int, outcomes: [Outcome]).self) { group in
            var rest: ArraySlice<RawRequest> = calls[...]
            for lane in (0..<lanes).reversed() where !rest.isEmpty {
                let part: ArraySlice<RawRequest> = lane == 0 ? rest : rest.batch(atMost: share)
                group.addTask { (part.startIndex, await self.outcomesInTurn(of: part)) }
                rest.removeFirst(part.count)
            }
            var parts: [(start: Int, outcomes: [Outcome])] = []
            for await part in group { parts.append(part) }
            return parts.sorted { $0.start < $1.start }.flatMap(\.outcomes)
        }
    }

    private func outcomesInTurn(of calls: ArraySlice<RawRequest>) async -> [Outcome] {
        var found: [Outcome] = []
        while found.count < calls.count {
            found += await leadingOutcomes(of: calls.dropFirst(found.count).batch(atMost: batchSize))
            // The remaining batches would each wait for the same timeout, or add to the throttling.
            if let error = found.last?.failure,
                error.cause == .throttled || (error.cause == .temporary && error.refusal == nil)
            {
                found += repeatElement(.failure(error), count: calls.count - found.count)
            }
        }
        return found
    }

    /// The outcomes of at least the first call. A batch that may be too large is halved, down to one call.
    private func leadingOutcomes(of batch: ArraySlice<RawRequest>) async -> [Outcome] {
        let outcomes: [Outcome] = await outcomesInToleratedDialect(of: Array(batch))
        if let first = firstRefused(in: outcomes) {
            let part: ArraySlice<RawRequest> = batch.dropFirst(first).batch(atMost: batch.count / 2)
            let repeated: [Outcome] = await leadingOutcomes(of: part)
            let cause: ProviderTrouble? = outcomes[first].failure?.cause
            // An error that a call also gets by itself has nothing to do with the batch.
            let isOwn: Bool = repeated[0].failure?.cause == cause
            if !isOwn || cause == .tooLarge {
                if !isOwn || part.first.flatMap(LogRangeCall.init) == nil {
                    traits.withLock { $0.batch.refuse(UInt64(batch.count)) }
                }
                return outcomes.prefix(first) + repeated
            }
        }
        if outcomes.contains(where: { $0.failure == nil }) { traits.withLock { $0.batch.accept(UInt64(batch.count)) } }
        return outcomes
    }

    /// The first call that may have failed for the size of its batch. Unknown errors count if the batch ends with them,
    /// and its size has never worked.
    private func firstRefused(in outcomes: [Outcome]) -> Int? {
        guard outcomes.count > 1 else { return nil }
        if let first = outcomes.firstIndex(where: { $0.failure?.cause == .tooLarge }) { return first }
        guard address.isProvider, outcomes.count > traits.withLock({ $0.batch.accepted }) else { return nil }
        return outcomes.indices.reversed().prefix { index in
            outcomes[index].failure.map { $0.cause == .unknown || ($0.cause == .temporary && $0.status == 500) }
                ?? false
        }.last
    }

    /// anvil refuses a request that has a field which it does not know.
    private func outcomesInToleratedDialect(of batch: [RawRequest]) async -> [Outcome] {
        func isRefused(_ outcomes: [Outcome]) -> Bool {
            outcomes.allSatisfy { [.unsupported, .unknown, .tooLarge].contains($0.failure?.cause) }
        }
        let known: Bool? = traits.withLock { $0.sendsDialect }
        var outcomes: [Outcome] = await send(batch, withDialect: known ?? true)
        guard known == nil else { return outcomes }
        if isRefused(outcomes) {
            let plain: [Outcome] = await send(batch, withDialect: false)
            guard plain.contains(where: { $0.failure == nil }) else { return plain }
            // The refusal may have been throttling, which has ended now.
            outcomes = await send(batch, withDialect: true)
            guard !isRefused(outcomes) else {
                traits.withLock { $0.sendsDialect = false }
                return plain
            }
        }
        if outcomes.contains(where: { $0.failure == nil }) { traits.withLock { $0.sendsDialect = true } }
        return outcomes
    }

    private func send(_ calls: [RawRequest], withDialect: Bool) async -> [Outcome] {
        let first: Int = traits.withLock { traits in
            defer { traits.nextID = traits.nextID % Self.idMax + calls.count }
            return traits.nextID
        }
        var writer: JSONWriter = .init()
        if calls.count == 1 {
            writer.request(calls[0], id: first, withDialect: withDialect)
        } else {
            writer.array(calls.indices) { $0.request(calls[$1], id: first + $1, withDialect: withDialect) }
        }
        var common: ProviderError = .init(
            .tooLarge, "the response omits part of a batch of \(calls.count.counted("call"))")
        var found: [Outcome?] = calls.map { _ in nil }
        do throws(RPCClientError) {
            let (document, status, retryAfter) = try await response(to: writer.finish())
            let responses: [JSONValue] = document.array ?? [document]
            for response in responses {
                let outcome: Outcome = Self.outcome(of: response, status: status, retryAfter: retryAfter)
                guard calls.count > 1 else { return [outcome] }
                // A batch that is refused as a whole gets one error, with the id of its first call or with none.
                if responses.count == 1, let error = outcome.failure {
                    common = error
                } else if let id = response["id"]?.int64 ?? response["id"]?.string.flatMap(Int64.init),
                    (first..<first + calls.count).contains(Int(id))
                {
                    found[Int(id) - first] = outcome
                }
            }
        } catch {
            common = ProviderError(error)
        }
        // An error that may belong to one call must not become the answer to the others.
        if calls.count > 1, ![.throttled, .temporary, .unauthorized].contains(common.cause) {
            common.cause = .tooLarge
        }
        return found.map { $0 ?? .failure(common) }
    }

    private func response(to request: ByteBuffer) async throws(RPCClientError) -> (JSONValue, Int, Duration?) {
        guard address.relayTarget == nil else { return (try await document(answering: request), 200, nil) }
        let (status, body, retryAfter): Relayed = try await relay(Bytes(request.readableBytesView))
        guard !(200..<300).contains(status) else {
            let found: JSONValue = try document(body)
            return (address.redactingErrors(in: found), status, nil)
        }
        guard let found = try? document(body), found.array?.isEmpty == false || found["error"]?.object != nil else {
            throw failure(status: status, retryAfter: retryAfter)
        }
        return (address.redactingErrors(in: found), status, retryAfter)
    }

    private static func outcome(of response: JSONValue, status: Int, retryAfter: Duration?) -> Outcome {
        if let error = response["error"], !error.isNull {
            return .failure(ProviderError(json: error, status: status, retryAfter: retryAfter))
        }
        return response["result"].map(Outcome.success)
            ?? .failure(ProviderError(.temporary, "the response has neither a result nor an error"))
    }
}

extension ArraySlice<RawRequest> {
    /// The first calls. Those for one account stay together if they fit, because the next request may reach another server.
    fileprivate func batch(atMost size: Int) -> Self {
        guard count > size else { return self }
        let end: Int? = (startIndex + 1...startIndex + size).last { !self[$0].readsSameAccount(as: self[$0 - 1]) }
        return self[..<(end ?? startIndex + size)]
    }
}

extension Result where Failure == ProviderError {
    package var failure: ProviderError? { if case .failure(let error) = self { error } else { nil } }
}
