import JSON
import NIOCore
import NIOHTTP1
import Primitives

/// One HTTP connection: gathers a request, gives its JSON to the dispatcher, writes the answer.
///
/// The pipeline handler before it lets one request in at a time, so pipelined requests are answered
/// in order and a client that floods us is simply not read.
final class HTTPHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private enum State {
        /// Between requests.
        case idle
        /// A call whose body is still arriving.
        case receiving(HTTPRequestHead, ByteBuffer)
        /// The answer is known; the rest of the body is thrown away first.
        case discarding(HTTPRequestHead, HTTPAnswer, received: Int)
        /// A report is asked for; what body there is is thrown away first.
        case asking(HTTPRequestHead, Report)
        /// A WebSocket is asked for; it begins with the end of the request.
        case shakingHands(HTTPRequestHead)
        /// A worker has the request with that number.
        case working(HTTPRequestHead, request: Int, Task<Void, Never>)
        /// The server's handler has the request.
        case passedOn
        /// The server's handler streams its response.
        case streaming
        /// The last answer is written; what the client still sends is thrown away until it closes its end.
        case closed
    }

    private let service: HTTPService
    private let connections: Connections
    private let http: HTTPPipeline
    /// Its access is that of `lastCall`: a proxy may send the requests of several clients over one connection.
    private var caller: Caller
    /// Whether this connection is one more than there may be: it is told so and no more.
    let isExtra: Bool
    private var state = State.idle
    private var context: ChannelHandlerContext?
    private var deadline: NIODeadline
    /// Of the last request that a worker has taken.
    private var timer: RequestTimer?
    private var reserved = 0
    private var requestCount = 0
    /// The head of the last call that was let in.
    private(set) var lastCall: HTTPRequestHead?
    private var lastCallAcceptsGzip: Bool?
    /// Whether the decoder stops behind the request that is being received.
    private var isLastDecoded = false
    /// Whether the client has closed its sending side, and all its requests have arrived here.
    private var isInputClosed: Bool = false
    /// Sends the response to a call that the decoder has not seen.
    private var directResponse: ((HTTPAnswer) -> Void)?

    init(service: HTTPService, connections: Connections, http: HTTPPipeline) {
        (self.service, self.connections, self.http) = (service, connections, http)
        caller = Caller(
            connection: connections.nextNumber(), subscriptions: nil, access: service.policy.anonymous,
            under: service.policy)
        isExtra = connections.isFull
        deadline = .now() + (isExtra ? service.limits.farewellTimeout : service.limits.receiveTimeout)
    }

    // MARK: Channel

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        connections.insert(self)
    }

    func handlerRemoved(context: ChannelHandlerContext) { leave() }
    func channelInactive(context: ChannelHandlerContext) {
        leave()
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
        isInputClosed = true
        closeIfAnswered()
    }

    /// A stream has no end to wait for.
    private func closeIfAnswered() {
        guard isInputClosed else { return }
        switch state {
        case .working, .passedOn: return
        default: context?.triggerUserOutboundEvent(OrderlyClose.Request(), promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Nobody reads any more what comes after the last answer: it may be anything.
        if case .closed = state { return }
        // A broken socket cannot be told.
        guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
        finish(HTTPRequestHead(version: .http1_1, method: .POST, uri: "/"), service.malformed(error).closing)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch Self.unwrapInboundIn(data) {
        case .head(let head): begin(head)
        case .body(let part): receive(part)
        case .end: end()
        }
    }

    // MARK: Requests

    private func begin(_ head: HTTPRequestHead) {
        guard case .idle = state else { return }
        requestCount += 1
        deadline = .now() + service.limits.receiveTimeout
        isLastDecoded = HTTPPipeline.isLast(head)
        let length = head.headers.first(name: "content-length").flatMap { Int($0) } ?? 0
        switch demand(head, bodyLength: length) {
        case .call:
            (lastCall, lastCallAcceptsGzip) = (head, nil)
            caller = Caller(
                connection: caller.connection, subscriptions: nil, access: service.policy.access(of: head),
                under: service.policy)
        case .report(let report): return state = .asking(head, report)
        case .webSocket: return state = .shakingHands(head)
        case .answered(let answer):
            // A client that waits for leave to send its body, or sends more than we care to throw away,
            // is answered now and cut off.
            if head.expectsContinue || length > service.limits.discardedBytesMax { return finish(head, answer.closing) }
            return state = .discarding(head, answer, received: 0)
        }
        state = .receiving(head, ByteBuffer())
        if head.expectsContinue, let context {
            context.writeAndFlush(
                Self.wrapOutboundOut(.head(HTTPResponseHead(version: head.version, status: .continue))), promise: nil)
        }
    }

    private func demand(_ head: HTTPRequestHead, bodyLength: Int) -> HTTPService.Demand {
        if isExtra { return .answered(service.full) }
        let demand = service.demand(head, bodyLength: bodyLength)
        if case .webSocket = demand, connections.isFullOfWebSockets { return .answered(service.fullOfWebSockets) }
        return demand
    }

    private func receive(_ part: ByteBuffer) {
        switch state {
        case .receiving(let head, var body):
            // The array inside the state must be unique for the append to be in place.
            state = .idle
            let size = body.readableBytes + part.readableBytes
            if size > service.limits.receivedBytesMax {
                refuse(head, service.tooLarge, received: size)
            } else if !connections.reserve(part.readableBytes) {
                refuse(head, service.busy, received: size)
            } else {
                reserved += part.readableBytes
                if body.readableBytes == 0 { body = part } else { body.writeImmutableBuffer(part) }
                state = .receiving(head, body)
            }
        case .discarding(let head, let answer, let received):
            let received = received + part.readableBytes
            if received > service.limits.discardedBytesMax { return finish(head, answer.closing) }
            state = .discarding(head, answer, received: received)
        case .asking(let head, _): refuse(head, service.tooLarge, received: part.readableBytes)
        case .idle, .shakingHands, .working, .passedOn, .streaming, .closed: break
        }
    }

    private func refuse(_ head: HTTPRequestHead, _ answer: HTTPAnswer, received: Int) {
        releaseBody()
        state = .discarding(head, answer.closing, received: received)
    }

    private func end() {
        if case .shakingHands(let head) = state { return becomeWebSocket(head) }
        if isLastDecoded, let context {
            isLastDecoded = false
            http.goOn(context.pipeline.syncOperations)
        }
        switch state {
        case .receiving(let head, let body) where service.limits.admits(body): answer(head, body)
        case .receiving(let head, _): finish(head, service.tooLarge)
        case .asking(let head, let report):
            work(head) { [service] in await service.reporter.answer(report, host: head.headers.first(name: "host")) }
        case .discarding(let head, let answer, _): finish(head, answer)
        case .idle, .shakingHands, .working, .passedOn, .streaming, .closed: break
        }
    }

    private func becomeWebSocket(_ head: HTTPRequestHead) {
        guard let context else { return }
        http.upgrade(after: head, context, inPlaceOf: self) { [self] in finish(head, service.noHandshake) }
    }

    private func answer(_ head: HTTPRequestHead, _ body: ByteBuffer) {
        let bytes = Bytes(buffer: body)
        guard service.handler == nil else { return passOn(bytes, with: head) { self.send($0, to: head) } }
        var request: JSONValue?
        if bytes.count <= service.limits.inlineBodyBytesMax {
            switch service.begin(bytes, from: caller) {
            case .answered(let json): return finish(head, .json(.ok, json))
            case .parsed(let value): request = value
            }
        }
        work(head) { [service, caller, request] in
            .json(await service.answer(bytes, parsed: request, from: caller))
        }
    }

    /// Gives a request to the server's handler. `respond` is called unless the connection has ended.
    func passOn(_ body: Bytes, with head: HTTPRequestHead, respond: @escaping (HTTPAnswer) -> Void) {
        guard let context, let handler = service.handler else { return }
        releaseBody()
        state = .passedOn
        let finish: (HTTPAnswer) -> Void = { [self] answer in
            guard case .passedOn = state else { return }
            (state, deadline) = (.idle, .now() + service.limits.idleTimeout)
            respond(answer)
            closeIfAnswered()
        }
        let request: ClientRequest = ClientRequest(head: head, body: body, caller: caller)
        if !connections.pass(request, to: handler, from: context.channel, then: finish) {
            finish(service.formatted(service.busy))
        }
    }

    var isIdle: Bool { if case .idle = state { true } else { false } }

    /// The head of a repeated call has arrived.
    func awaitBody() { deadline = .now() + service.limits.receiveTimeout }

    /// Answers a call that has come with the head of `lastCall`, if that needs no worker.
    func begin(repeated body: Bytes) -> HTTPService.Beginning {
        deadline = .now() + service.limits.idleTimeout
        return service.begin(body, from: caller)
    }

    /// Gives such a call to a worker. `respond` is called unless the connection has ended.
    func work(onRepeated request: JSONValue, with head: HTTPRequestHead, respond: @escaping (HTTPAnswer) -> Void) {
        requestCount += 1
        directResponse = respond
        work(head) { [service, caller] in .json(await service.answer([], parsed: request, from: caller)) }
    }

    /// Has a worker make the answer.
    private func work(_ head: HTTPRequestHead, _ job: @escaping @Sendable () async -> HTTPAnswer) {
        guard let context, connections.enterWorkers() else { return finish(head, service.busy) }
        deadline = .now() + service.limits.answerTimeout
        let timer: RequestTimer = .init(service.limits.answerTimeout)
        self.timer = timer
        let number = requestCount
        let loop = context.eventLoop
        let bound = NIOLoopBound(self, eventLoop: loop)
        let connections = NIOLoopBound(connections, eventLoop: loop)
        let compresses: Bool = (directResponse == nil ? nil : lastCallAcceptsGzip) ?? service.acceptsGzip(head)
        if directResponse != nil { lastCallAcceptsGzip = compresses }
        let task = Task(executorPreference: service.workers) { [service] in
            var answer = await RequestTimer.current.withValue(timer) { await job() }
            if compresses { answer = service.compressed(answer) }
            loop.execute { [answer] in
                connections.value.leaveWorkers()
                bound.value.worked(number, answer)
            }
        }
        state = .working(head, request: number, task)
    }

    /// A worker's answer has come, unless it comes too late.
    private func worked(_ number: Int, _ answer: HTTPAnswer) {
        guard case .working(let head, number, _) = state else { return }
        send(answer, to: head)
    }

    // MARK: Answers

    /// Sends the server's own response.
    private func finish(_ head: HTTPRequestHead, _ answer: HTTPAnswer) { send(service.formatted(answer), to: head) }

    func send(_ answer: HTTPAnswer, to head: HTTPRequestHead) {
        guard let context else { return }
        defer { closeIfAnswered() }
        releaseBody()
        let closes = answer.closes || !head.isKeepAlive
        state = closes ? .closed : .idle
        deadline = .now() + (closes ? service.limits.receiveTimeout : service.limits.idleTimeout)
        if answer.place != nil { deadline = deadline + service.limits.timeToRead(answer.body.readableBytes) }
        if let respond = directResponse.take() { return respond(answer) }
        let response = service.responseHead(to: head, answer, closes: closes)
        context.write(Self.wrapOutboundOut(.head(response)), promise: nil)
        if answer.contentType == HTTPAnswer.streamType {
            let backlogMax: Int = service.limits.webSocketBacklogBytesMax
            _ = context.channel.setOption(.writeBufferWaterMark, value: .init(low: backlogMax / 2, high: backlogMax))
            state = .streaming
            return context.flush()
        }
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        let body: ByteBuffer =
            answer.truncatedLength.flatMap { answer.body.getSlice(at: answer.body.readerIndex, length: $0) }
            ?? answer.body
        let part: NIOAny = Self.wrapOutboundOut(.body(.byteBuffer(head.method == .HEAD ? ByteBuffer() : body)))
        guard closes || answer.place != nil || answer.truncatedLength != nil || !context.channel.isWritable else {
            if body.readableBytes > 0 { context.write(part, promise: nil) }
            return context.writeAndFlush(Self.wrapOutboundOut(.end(nil)), promise: nil)
        }
        // The end lets the next request in, so a client that does not read its responses is not read either.
        context.writeAndFlush(part).whenComplete {
            [place = answer.place, isTruncated = answer.truncatedLength != nil] _ in
            guard !isTruncated else { return bound.value.close() }
            // Until here the client has not read it, or is gone.
            place?.release()
            bound.value.context?.writeAndFlush(Self.wrapOutboundOut(.end(nil)), promise: nil)
            if closes { bound.value.closeOutput() }
        }
    }

    /// Says that nothing more comes, and waits for the client to close: what it is still sending would otherwise be
    /// answered with a reset, which takes the answer from it.
    private func closeOutput() {
        deadline = .now() + service.limits.farewellTimeout
        context?.close(mode: .output, promise: nil)
    }

    /// Ends a request or a connection that has taken too long.
    func checkDeadline(at now: NIODeadline) {
        guard now >= deadline else { return }
        switch state {
        case .working(let head, _, let task):
            guard timer?.isOver(at: now) != false else { return }
            task.cancel()
            finish(head, head.method == .POST ? service.timedOut : service.silent)
        case .idle, .receiving, .asking, .shakingHands, .discarding, .closed: close()
        case .passedOn, .streaming: break
        }
    }

    func close() {
        context?.close(promise: nil)
    }

    private func releaseBody() {
        connections.release(reserved)
        reserved = 0
    }

    private func leave() {
        if case .working(_, _, let task) = state { task.cancel() }
        state = .closed
        releaseBody()
        connections.remove(self)
        (context, directResponse) = (nil, nil)
    }
}

extension HTTPRequestHead {
    fileprivate var expectsContinue: Bool {
        // HTTP/1.0 does not know it, and a proxy may pass it on (RFC 9110, 10.1.1).
        version.minor > 0 && headers.first(name: "expect")?.lowercased() == "100-continue"
    }
}
