package import ChainAccess
package import JSON

// Calls of declared methods. Each sends the raw request and reads the result by the method's declaration.

extension RPCRequest {
    /// Reads a result that was received for `raw`.
    package func result(from json: JSONValue) throws(ChainError) -> Value {
        do { return try value(of: json) } catch { throw .malformed(error.description) }
    }
}

extension ChainClient {
    package func request<Value>(_ call: RPCRequest<Value>) async throws(ChainError) -> Value {
        try call.result(from: await request(call.raw))
    }

    package func request<Value>(_ calls: [RPCRequest<Value>]) async throws(ChainError) -> [Value] {
        try zip(calls, await request(calls.map(\.raw))).map { call, json throws(ChainError) in
            try call.result(from: json)
        }
    }

    /// Both requests go to the same node in one batch.
    package func request<First, Second>(
        _ first: RPCRequest<First>, _ second: RPCRequest<Second>
    ) async throws(ChainError) -> (First, Second) {
        let results: [JSONValue] = try await request([first.raw, second.raw])
        return try (first.result(from: results[0]), second.result(from: results[1]))
    }

    package func requestOnce<Value>(_ call: RPCRequest<Value>) async throws(ChainError) -> Value {
        try call.result(from: await requestOnce(call.raw))
    }

    package func requestOnce<Value>(_ call: RPCRequest<Void>, thenRead read: RPCRequest<Value>) async throws(ChainError)
        -> Value
    {
        try read.result(from: await requestOnce(call.raw, thenRead: [read.raw])[1])
    }
}

extension RPCClient {
    package func call<Value>(_ request: RPCRequest<Value>) async throws(RPCClientError) -> Value {
        try read(await call(request.raw), as: request)
    }

    package func result<Value>(of call: RPCRequest<Value>) async throws(ChainError) -> Value {
        try call.result(from: await result(of: call.raw))
    }

    package func cancellableResult<Value>(of call: RPCRequest<Value>) async throws(ChainError) -> Value {
        try call.result(from: await cancellableResult(of: call.raw))
    }

    /// Sends requests with different result types as one batch.
    package func mixedBatch(_ requests: [RawRequest]) async throws(RPCClientError) -> BatchResults {
        BatchResults(client: self, outcomes: Dictionary(zip(requests, try await batch(requests))) { $1 })
    }

    func read<Value>(_ json: JSONValue, as request: RPCRequest<Value>) throws(RPCClientError) -> Value {
        do { return try request.value(of: json) } catch { throw .malformed(endpoint, reason: error.description) }
    }
}

/// The results of a batch, which are looked up by their requests.
package struct BatchResults: Sendable {
    fileprivate let client: RPCClient
    fileprivate let outcomes: [RawRequest: Result<JSONValue, RPCRefusal>]

    /// - Precondition: The request was in the batch.
    package func value<Value>(of request: RPCRequest<Value>) throws(RPCClientError) -> Value {
        guard let outcome = outcomes[request.raw] else {
            preconditionFailure("\(request.raw.method) was not requested")
        }
        return try client.read(outcome.mapError(RPCClientError.refused).get(), as: request)
    }

    /// Returns nil if the node responded with an error. A malformed result still throws.
    package func valueUnlessRefused<Value>(of request: RPCRequest<Value>) throws(RPCClientError) -> Value? {
        if case .failure = outcomes[request.raw] { return nil }
        return try value(of: request)
    }
}

extension Result<BatchResults, RPCClientError> {
    /// For a detail that may be unknown. Nil if it was not requested, or has no valid result.
    package func value<Value>(of request: RPCRequest<Value>) -> Value? {
        guard case .success(let results) = self, results.outcomes[request.raw] != nil else { return nil }
        return try? results.value(of: request)
    }
}
