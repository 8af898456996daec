internal import Compression
public import JSON
package import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NodeAPI
public import Primitives
internal import Providers
internal import Synchronization

/// How a client treats its server.
public struct RPCClientOptions: Sendable {
    /// For each call, from the moment it is made, connecting included.
    public var timeout = Duration.seconds(30)
    /// Connections at the same time. Further calls wait for one.
    public var connectionsMax = 1
    /// The largest answer, packed and unpacked. A block of 8 MiB as hex fits into the default.
    public var answerBytesMax = 64 << 20
    /// Whether to ask for packed answers: worth it where the network is slower than a processor.
    public var takesPacked = true
    /// Whether a call is made again whose connection the server had closed in the meantime. For clients that only read:
    /// nobody can tell for sure that the call was not heard.
    public var repeatsLost = false
    /// Whether values that are nested too deeply are read as null, instead of failing the whole response.
    package var skipsDeepValues: Bool = false
    /// A PEM file of the certificates that https may go by, in place of the system's.
    public var authorities: String?
    /// The most calls that `sendInBatches` puts into a batch. Most free plans accept the default.
    package var batchMax: Int = 10
    /// Whether `sendInBatches` asks a node that emulates anvil or Hardhat to answer as geth does.
    package var asksForGethDialect: Bool = true
    /// Whether a call fails at once, instead of at its timeout, if the server's process is known to be paused.
    var failsIfPaused: Bool = false
    var transport: (any UpstreamTransport)?

    public init() {}
}

/// JSON-RPC over keep-alive HTTP connections to one node.
///
/// A connection opens with the first call and again after it was lost. With one connection calls go out one after
/// another, in the order in which they were made. A call that times out closes its connection, since answers come in
/// order.
public final class RPCClient: Sendable {
    public let address: RPCAddress
    let options: RPCClientOptions
    let traits: Mutex<ServerTraits>
    private let loop: any EventLoop
    private let connections: NIOLoopBoundBox<HTTPRoute>

    public var endpoint: Endpoint { address.relayTarget?.endpoint ?? address.endpoint }

    public convenience init(_ address: RPCAddress, _ options: RPCClientOptions = RPCClientOptions()) {
        self.init(address, options, on: MultiThreadedEventLoopGroup.singleton.next())
    }

    package init(_ address: RPCAddress, _ options: RPCClientOptions, on loop: any EventLoop) {
        (self.address, self.options, self.loop) = (address, options, loop)
        connections = NIOLoopBoundBox.makeBoxSendingValue(HTTPRoute(address, options, on: loop), eventLoop: loop)
        let sendsDialect: Bool? = options.asksForGethDialect && address.isProvider ? nil : options.asksForGethDialect
        traits = Mutex(ServerTraits(batch: LearnedLimit(atMost: UInt64(options.batchMax)), sendsDialect: sendsDialect))
    }

    /// A node of ours, nearby: one connection, nothing packed.
    ///
    /// - Parameter timeout: For each call, from the moment it is made, connecting included.
    public convenience init(_ endpoint: Endpoint, token: Secret<String>? = nil, timeout: Duration = .seconds(5)) {
        self.init(RPCAddress(endpoint).authorized(by: token), timeout: timeout)
    }

    package convenience init(_ address: RPCAddress, timeout: Duration) {
        var options = RPCClientOptions()
        (options.timeout, options.takesPacked) = (timeout, false)
        self.init(address, options)
    }

    deinit { close() }

    /// Ends the connections. The next call opens another.
    public func close() {
        loop.execute { [connections] in connections.value.close() }
    }

    /// The result of one call.
    public func call(_ method: String, _ parameters: JSONValue...) async throws(RPCClientError) -> JSONValue {
        try await call(RawRequest(method, parameters: parameters))
    }

    /// The result of one call.
    public func call(_ call: RawRequest) async throws(RPCClientError) -> JSONValue {
        var writer = JSONWriter()
        writer.request(call, id: 1)
        return try result(of: try await document(answering: writer.finish()))
    }

    /// The results of several calls made with one request, in the order of `calls`.
    ///
    /// - Throws: `.refused` also where the server refuses the batch as a whole.
    public func batch(_ calls: [RawRequest]) async throws(RPCClientError) -> [Result<JSONValue, RPCRefusal>] {
        guard !calls.isEmpty else { return [] }
        var writer = JSONWriter()
        writer.array(calls.indices) { writer, index in writer.request(calls[index], id: index) }
        let answer = try await document(answering: writer.finish())
        guard let answers = answer.array else {
            _ = try result(of: answer)
            throw .malformed(endpoint, reason: "expected an array, found \(answer.kind)")
        }
        var results = [Result<JSONValue, RPCRefusal>?](repeating: nil, count: calls.count)
        var refusal: RPCRefusal?
        for answer in answers {
            let outcome = try outcome(of: answer)
            if case .failure(let error) = outcome { refusal = error }
            // Some write the number as a text.
            guard let id = answer["id"]?.int64 ?? answer["id"]?.string.flatMap(Int64.init),
                calls.indices.contains(Int(id))
            else { continue }
            results[Int(id)] = outcome
        }
        let complete = results.compactMap(\.self)
        guard complete.count == calls.count else {
            // Too large a batch gets one error, with the id of its first call or with none.
            if let refusal, answers.count == 1 { throw .refused(refusal) }
            throw .malformed(
                endpoint, reason: "expected \(calls.count.counted("response")), found \(complete.count.grouped)")
        }
        return complete
    }

    /// The number of the node's latest block.
    public func height() async throws(RPCClientError) -> Height {
        try await call(EthAPI.blockNumber())
    }

    func result(of answer: JSONValue) throws(RPCClientError) -> JSONValue {
        switch try outcome(of: answer) {
        case .success(let result): return result
        case .failure(let refusal): throw .refused(refusal)
        }
    }

    /// Some servers give both members, one of them null.
    private func outcome(of answer: JSONValue) throws(RPCClientError) -> Result<JSONValue, RPCRefusal> {
        if let error = answer["error"], !error.isNull {
            let message = error["message"]?.string ?? error.string ?? "no message"
            let shown: String = address.redacting(
                message, keepsShortWords: ProviderError(json: error).cause == .execution)
            return .failure(
                RPCRefusal(
                    code: error["code"]?.int64 ?? 0, message: shown, data: error["data"]?.string))
        }
        guard let result = answer["result"] else {
            throw .malformed(endpoint, reason: "neither result nor error in \(answer.kind)")
        }
        return .success(result)
    }

    // MARK: HTTP

    /// Sends `body` as it is and gives back the body of the answer.
    public func post(_ body: Bytes) async throws(RPCClientError) -> Bytes {
        let answer = try await exchange(ServerQuestion(body: body))
        guard answer.isGood else { throw failure(status: answer.status, retryAfter: answer.retryAfter) }
        return try content(of: answer)
    }

    package typealias Relayed = (status: Int, body: Bytes, retryAfter: Duration?)

    /// Sends `body` as it is, and returns the response whatever its status.
    package func relay(_ body: Bytes) async throws(RPCClientError) -> Relayed {
        try relayed(await exchange(ServerQuestion(body: body)))
    }

    /// The same without a task, which would cost as much as the rest.
    ///
    /// - Precondition: It is called on the client's event loop, as `completion` will be.
    package func relay(_ body: Bytes, completion: @escaping (Result<Relayed, RPCClientError>) -> Void) {
        connections.value.send(ServerQuestion(body: body)) { outcome in
            completion(Result { () throws(RPCClientError) in try self.relayed(outcome.get()) })
        }
    }

    /// Sends a GET for a path and query below the address, and returns the response whatever its status.
    func relay(getting target: String) async throws(RPCClientError) -> Relayed {
        // A provider's key may be in the path or in the query.
        let path: String = address.target.prefix { $0 != "?" }.split(separator: "/").map { "/\($0)" }.joined()
        let query: Substring = address.target.drop { $0 != "?" }.dropFirst()
        let separator: String = query.isEmpty ? "" : target.contains("?") ? "&" : "?"
        return try relayed(await exchange(ServerQuestion(body: [], report: "\(path)\(target)\(separator)\(query)")))
    }

    private func relayed(_ answer: ServerAnswer) throws(RPCClientError) -> Relayed {
        guard !answer.isGood else { return (answer.status, redactingErrors(in: try content(of: answer)), nil) }
        let body: Bytes = try content(of: answer)
        let document: JSONValue? = JSONValue(responseWithErrors: body, status: answer.status)
        // A short secret may also be the id of a response, so only the errors of JSON-RPC are searched for it.
        let isRPC: Bool = (document?.array?.first ?? document)?["id"] != nil
        let text: String = .init(decoding: isRPC ? redactingErrors(in: body) : body, as: UTF8.self)
        return (answer.status, Bytes(address.redacting(text, keepsShortWords: isRPC).utf8), answer.retryAfter)
    }

    /// Some providers repeat a key that they refuse, with HTTP status 200.
    private func redactingErrors(in body: Bytes) -> Bytes {
        guard address.isProvider, !address.secrets.isEmpty else { return body }
        if !Bytes("{[".utf8).contains(body.first { $0 > UInt8(ascii: " ") } ?? 0) {
            let text: String = .init(decoding: body, as: UTF8.self)
            return address.secrets.contains(where: text.contains) ? Bytes(address.redacting(text).utf8) : body
        }
        guard let document = JSONValue(responseWithErrors: body, status: 200),
            case let redacted = address.redactingErrors(in: document), redacted != document
        else { return body }
        return redacted.json()
    }

    /// Why the node is no good for clients now: it is behind, say, or the chain stands still. Empty where it is ready.
    public func hindrances() async throws(RPCClientError) -> [String] {
        let answer = try await exchange(ServerQuestion(body: [], report: "/ready"))
        let report: JSONValue = try document(content(of: answer))
        do { return try ProbeReport(json: report).reasons } catch {
            throw .malformed(endpoint, reason: error.description)
        }
    }

    /// A request to a server that has an HTTP API instead of JSON-RPC: a POST if it has a body, and otherwise a GET.
    package func request(path: String, body: JSONValue?) async throws(RPCClientError) -> (status: Int, body: JSONValue)
    {
        let answer = try await exchange(ServerQuestion(body: body?.json() ?? [], report: path))
        return (answer.status, try document(try content(of: answer)))
    }

    func document(answering request: ByteBuffer) async throws(RPCClientError) -> JSONValue {
        guard let target = address.relayTarget else { return try await directDocument(answering: request) }
        return try await response(to: document(Bytes(request.readableBytesView)), of: target, timeout: options.timeout)
    }

    /// Some servers answer with an error of JSON-RPC and a status to match. The first says more.
    func directDocument(answering request: ByteBuffer) async throws(RPCClientError) -> JSONValue {
        let answer = try await exchange(ServerQuestion(body: Bytes(request.readableBytesView)))
        if answer.isGood { return try document(try content(of: answer)) }
        let failure = failure(status: answer.status, retryAfter: answer.retryAfter)
        guard case .httpStatus = failure, let told = try? document(try content(of: answer)),
            told.array != nil || told["error"]?.isNull == false
        else { throw failure }
        return told
    }

    func failure(status: Int, retryAfter: Duration?) -> RPCClientError {
        // Only a proxy sends 407.
        [429, 503].contains(status)
            ? .busy(address.endpoint, code: status, retryAfter: retryAfter)
            : .httpStatus(status == 407 ? address.firstHop : address.endpoint, code: status)
    }

    private func content(of answer: ServerAnswer) throws(RPCClientError) -> Bytes {
        guard answer.isPacked else { return answer.body }
        do throws(GunzipError) {
            return try gunzipped(answer.body, limit: options.answerBytesMax)
        } catch {
            if case .tooLarge(let limit) = error { throw .answerTooLarge(endpoint, limit: limit) }
            throw .malformed(endpoint, reason: error.description)
        }
    }

    func document(_ bytes: Bytes) throws(RPCClientError) -> JSONValue {
        var limits = JSONLimits()
        // A block of many small transactions has some eight bytes for each value.
        limits.valuesMax = max(limits.valuesMax, options.answerBytesMax / 8)
        limits.skipsDeeperValues = options.skipsDeepValues
        do throws(JSONError) {
            return try JSONParser.parse(bytes, limits: limits)
        } catch {
            throw .malformed(endpoint, reason: error.description)
        }
    }

    private func exchange(_ question: ServerQuestion) async throws(RPCClientError) -> ServerAnswer {
        if options.failsIfPaused, address.process.isPaused?() == true {
            throw .unreachable(endpoint, reason: "its process is paused")
        }
        if let transport = options.transport {
            let (status, body, retryAfter): Relayed = try await transport.post(question.body)
            let headers: HTTPHeaders = retryAfter.map { ["Retry-After": String($0.components.seconds)] } ?? [:]
            return ServerAnswer(
                head: .init(version: .http1_1, status: .init(statusCode: status), headers: headers), body: body)
        }
        let outcome: HTTPExchange.Outcome = await withCheckedContinuation { continuation in
            loop.execute { [connections] in connections.value.send(question) { continuation.resume(returning: $0) } }
        }
        return try outcome.get()
    }
}
