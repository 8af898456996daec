package import JSON
import NIOCore
import Primitives
import Providers
import Synchronization

/// What a client has found out about its server.
struct ServerTraits: Sendable {
    var batch: LearnedLimit
    var logRange: LearnedLimit = .init()
    /// Attempts in a row at which every batch was throttled or got an HTTP error.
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
            $0.failure.map { $0.cause == .throttled || ($0.status != nil && $0.cause != .execution) } ?? false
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
            for start in stride(from: 0, to: calls.count, by: share) {
                group.addTask { (start, await self.outcomesInTurn(of: calls[start...].prefix(share))) }
            }
            var parts: [(start: Int, outcomes: [Outcome])] = []
            for await part in group { parts.append(part) }
            return parts.sorted { $0.start < $1.start }.flatMap(\.outcomes)
        }
    }

    private func outcomesInTurn(of calls: ArraySlice<RawRequest>) async -> [Outcome] {
        var (found, sizeMax): ([Outcome], Int) = ([], .max)
        while found.count < calls.count {
            let batch: [RawRequest] = Array(calls.dropFirst(found.count).prefix(min(batchSize, sizeMax)))
            let outcomes: [Outcome] = await outcomesInToleratedDialect(of: batch)
            if let answered = learnLimit(from: outcomes, of: batch) {
                found += outcomes.prefix(answered)
                sizeMax = batch.count - 1
                continue
            }
            found += outcomes
            // The remaining batches would each wait for the same timeout, or add to the throttling.
            if let error = outcomes.last?.failure,
                error.cause == .throttled || (error.cause == .temporary && error.refusal == nil)
            {
                found += repeatElement(.failure(error), count: calls.count - found.count)
            }
        }
        return found
    }

    /// If the batch was too large, returns the number of calls at its start that were answered all the same.
    private func learnLimit(from outcomes: [Outcome], of batch: [RawRequest]) -> Int? {
        let errors: [ProviderError] = outcomes.compactMap(\.failure)
        let (count, hasFailed): (UInt64, Bool) = (UInt64(batch.count), errors.count == batch.count)
        // Providers word this in many ways, so a size that has never worked gets the blame unless an error says more.
        let isUnexplained: Bool =
            hasFailed && address.isProvider && count > traits.withLock { $0.batch.accepted }
            && errors.allSatisfy { $0.cause == .other || ($0.refusal == nil && [403, 500].contains($0.status)) }
        let firstRefused: Int? = batch.indices.first { index in
            guard count > 1, let error = outcomes[index].failure else { return false }
            return error.cause == .batchLimit || (error.cause == .sizeLimit && LogRangeCall(batch[index]) == nil)
                || (hasFailed && error.isUnnamedLimit) || isUnexplained
        }
        traits.withLock { traits in
            if firstRefused != nil {
                traits.batch.refuse(count)
            } else if !hasFailed {
                traits.batch.accept(count)
            }
        }
        return firstRefused
    }

    /// anvil refuses a request that has a field which it does not know.
    private func outcomesInToleratedDialect(of batch: [RawRequest]) async -> [Outcome] {
        let known: Bool? = traits.withLock { $0.sendsDialect }
        var outcomes: [Outcome] = await send(batch, withDialect: known ?? true)
        guard known == nil else { return outcomes }
        let isRefused: Bool = outcomes.allSatisfy { [.unsupported, .other, .batchLimit].contains($0.failure?.cause) }
        if isRefused { outcomes = await send(batch, withDialect: false) }
        if outcomes.contains(where: { $0.failure == nil }) { traits.withLock { $0.sendsDialect = !isRefused } }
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
            .batchLimit, "the response omits part of a batch of \(calls.count.counted("call"))")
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
        if calls.count > 1, ![.throttled, .temporary, .lagging, .unauthorized].contains(common.cause) {
            common.cause = .batchLimit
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
            ?? .failure(ProviderError(.malformed, "the response has neither a result nor an error"))
    }
}

extension Result where Failure == ProviderError {
    package var failure: ProviderError? { if case .failure(let error) = self { error } else { nil } }
}
