package import JSON
package import NIOCore
package import NIOHTTP1
import Platform
import Primitives
import Synchronization
import Waiting

/// What goes back over HTTP: status, body, and whether the connection ends with it.
package struct HTTPAnswer: Sendable {
    let status: HTTPResponseStatus
    package var contentType: String
    var body: ByteBuffer
    var closes = false
    package var headers: [(String, String)] = []
    /// Of an answer larger than usual.
    package var place: LargeAnswers.Place?
    /// For an injected fault: the connection closes after so many bytes of the body.
    package var truncatedLength: Int?

    /// A response of this type has no end.
    static let streamType: String = "text/event-stream"

    static func json(_ answer: Answer) -> HTTPAnswer {
        var json = HTTPAnswer.json(.ok, answer.body)
        json.place = answer.place
        return json
    }

    package static func json(_ status: HTTPResponseStatus, _ body: ByteBuffer) -> HTTPAnswer {
        HTTPAnswer(status: status, contentType: "application/json", body: body)
    }

    package static func text(_ status: HTTPResponseStatus, _ text: String) -> HTTPAnswer {
        HTTPAnswer(status: status, contentType: "text/plain; charset=utf-8", body: ByteBuffer(string: text + "\n"))
    }

    /// The same answer as the connection's last.
    var closing: HTTPAnswer {
        var answer = self
        answer.closes = true
        return answer
    }
}

/// What all connections share: the dispatcher, who may call it, and the manners of HTTP.
final class HTTPService: Sendable {
    let access: HTTPAccess
    let policy: AccessPolicy
    let limits: RPCLimits
    /// A server has either these, or a handler.
    let workers: Workers?
    let handler: RequestHandler?
    /// Replaced when the chain behind the server is.
    let current: Mutex<Reporter>
    /// Signals the end of a suspension.
    let resumptions: ChangeSignal = .init()
    /// The requests that wait for it. They count towards `requestsWaitingMax`.
    let heldCount: Atomic<Int> = .init(0)

    var reporter: Reporter { current.withLock { $0 } }
    var dispatcher: Dispatcher { current.withLock { $0.dispatcher } }

    init(access: HTTPAccess, policy: AccessPolicy, limits: RPCLimits, handler: RequestHandler?, reporter: Reporter) {
        (self.access, self.policy, self.limits, self.handler) = (access, policy, limits, handler)
        workers = handler == nil ? Workers(threads: limits.workerThreads) : nil
        current = Mutex(reporter)
    }

    enum Beginning {
        case answered(ByteBuffer)
        case parsed(JSONValue)
    }

    /// Answers a small request on the spot where that needs no waiting.
    func begin(_ body: Bytes, from caller: Caller) -> Beginning {
        let (dispatcher, isSuspended): (Dispatcher, Bool) = current.withLock { ($0.dispatcher, $0.suspension != nil) }
        do {
            let request = try dispatcher.parse(body, from: caller)
            guard !isSuspended else { return .parsed(request) }
            return dispatcher.answerAtOnce(request, from: caller).map(Beginning.answered) ?? .parsed(request)
        } catch {
            return .answered(dispatcher.answer(error))
        }
    }

    /// Answers any request, blocking a worker where it must.
    func answer(_ body: Bytes, parsed: JSONValue?, from caller: Caller) async -> Answer {
        if let parsed { return await answer(parsed, from: caller) }
        do {
            return await answer(try dispatcher.parse(body, from: caller), from: caller)
        } catch {
            return Answer(dispatcher.answer(error))
        }
    }

    /// While the chain is being replaced, queries wait for the next one, so that polling clients see no error.
    private func answer(_ request: JSONValue, from caller: Caller) async -> Answer {
        var (dispatcher, isSuspended): (Dispatcher, Bool) = current.withLock { ($0.dispatcher, $0.suspension != nil) }
        if isSuspended, (request.array ?? [request]).allSatisfy(dispatcher.awaitsNewChain) {
            heldCount.add(1, ordering: .relaxed)
            // The request's timeout cancels the wait.
            _ = await resumptions.wait {
                (dispatcher, isSuspended) = current.withLock { ($0.dispatcher, $0.suspension != nil) }
                return !isSuspended
            }
            heldCount.subtract(1, ordering: .relaxed)
        }
        // A suspension waits for the batches that have begun, so they continue on their chain.
        return await dispatcher.answer(request, from: caller) {
            current.withLock { $0.suspension == nil ? $0.dispatcher : nil }
        }
    }

    var tooLarge: HTTPAnswer {
        .json(
            .payloadTooLarge,
            dispatcher.answer(.requestTooLarge(limit: limits.bodyBytesMax, advice: limits.bodyBytesAdvice))
        ).closing
    }
    var busy: HTTPAnswer { .json(.tooManyRequests, dispatcher.answer(.busy)) }
    var full: HTTPAnswer { full(limits.connectionsMax, "connectionsMax") }
    var fullOfWebSockets: HTTPAnswer { full(limits.webSocketsMax, "webSocketsMax") }
    /// What a report is told that the node does not answer for.
    var silent: HTTPAnswer { .text(.serviceUnavailable, "the node is not responding") }
    /// 200, since a gateway's 5xx makes clients send again what may still be running.
    var timedOut: HTTPAnswer { .json(.ok, dispatcher.answer(.timeout)) }

    private func full(_ limit: Int, _ name: String) -> HTTPAnswer {
        var answer = HTTPAnswer.json(
            .serviceUnavailable, dispatcher.answer(.tooManyConnections(limit: limit, name: name))
        ).closing
        answer.headers = [("retry-after", "1")]
        return answer
    }

    /// What is told to whoever sends no HTTP/1.1.
    func malformed(_ error: HTTPParserError) -> HTTPAnswer {
        switch error {
        case .headerOverflow:
            let most = "\(limits.headerBytesMax.counted("byte")) in \(limits.headerFieldsMax.counted("field"))"
            return .text(.badRequest, "the headers are too large: at most \(most) (headerBytesMax, headerFieldsMax)")
        case .invalidVersion: return .text(.badRequest, "unsupported HTTP version: use HTTP/1.1 or HTTP/1.0")
        default: return .text(.badRequest, "malformed HTTP request: \(error)")
        }
    }

    /// Whether the client takes gzip: it names it, or anything, and not with the weight 0.
    func acceptsGzip(_ head: HTTPRequestHead) -> Bool {
        let codings: [(value: String, weight: Double)] = head.headers.weights(of: "accept-encoding")
        let named: Double? = codings.first { $0.value == "gzip" || $0.value == "x-gzip" }?.weight
        return (named ?? codings.last { $0.value == "*" }?.weight ?? 0) > 0
    }

    /// `answer` as gzip where that is worth the work. Large answers take long: on a worker.
    func compressed(_ answer: HTTPAnswer) -> HTTPAnswer {
        guard answer.body.readableBytes >= limits.compressedBytesMin, let body = gzipped(answer.body),
            body.readableBytes < answer.body.readableBytes
        else { return answer }
        var compressed = answer
        compressed.body = body
        compressed.headers += [("content-encoding", "gzip"), ("vary", "accept-encoding")]
        return compressed
    }

    func responseHead(to request: HTTPRequestHead, _ answer: HTTPAnswer, closes: Bool) -> HTTPResponseHead {
        var headers = HTTPHeaders()
        if answer.status != .noContent {
            headers.add(name: "content-type", value: answer.contentType)
        }
        if answer.status != .noContent, answer.contentType != HTTPAnswer.streamType {
            headers.add(name: "content-length", value: String(answer.body.readableBytes))
        }
        if handler?.isREST == true {
            headers.add(contentsOf: [("cache-control", "no-store"), ("x-content-type-options", "nosniff")])
        }
        if let origin = request.headers.first(name: "origin") {
            headers.add(name: "vary", value: "origin")
            if access.allows(origin: origin, at: request.headers.first(name: "host")) {
                headers.add(name: "access-control-allow-origin", value: origin)
                if answer.status.code >= 400 {
                    headers.add(name: "access-control-expose-headers", value: "retry-after")
                }
            }
        }
        for (name, value) in answer.headers { headers.add(name: name, value: value) }
        if closes {
            headers.add(name: "connection", value: "close")
        } else if request.version.minor == 0 {
            headers.add(name: "connection", value: "keep-alive")
        }
        return HTTPResponseHead(version: request.version, status: answer.status, headers: headers)
    }
}
