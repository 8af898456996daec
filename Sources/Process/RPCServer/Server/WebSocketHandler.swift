import JSON
import NIOCore
import NIOWebSocket
import Primitives
import Synchronization

/// One WebSocket connection (RFC 6455): gathers messages, gives their JSON to the dispatcher, writes answers as they
/// come, and notifications between them.
///
/// Requests are answered out of order, as geth does: one that takes long holds up nobody. A client that does not
/// read its answers is not read; one that does not read its notifications is dropped.
final class WebSocketHandler: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias OutboundIn = WebSocketFrame
    typealias OutboundOut = WebSocketFrame

    /// A request that a worker has.
    private struct Call {
        /// For the ids of a timeout. Empty if the server's handler has the request.
        let body: Bytes
        let caller: Caller
        /// Both are nil if the server's handler has the request.
        let timer: RequestTimer?
        let task: Task<Void, Never>?
    }

    /// Names the connection among those of the server.
    let number: UInt64
    private let service: HTTPService
    private let connections: Connections
    private let subscriptions: any SubscriptionRegistry
    private let undecoded: FrameByteCounter
    private let access: ClientAccess
    private var context: ChannelHandlerContext?

    /// The frames of a message that is not whole yet.
    private var message: ByteBuffer?
    private var isText = false
    private var frameCount = 0
    /// Whole messages that wait until a call is answered. Few: nothing is read meanwhile.
    private var waiting: [ByteBuffer] = []
    private var calls: [UInt64: Call] = [:]
    private var callCount: UInt64 = 0
    /// Bytes held of the budget for bodies.
    private var reserved = 0
    /// Subscriptions whose ids the client has been told.
    private var announced: Set<UInt256> = []
    /// Notifications that came before the answer with their subscription's id.
    private var early: [Notification] = []
    private var earlyBytes = 0
    /// Bytes of notifications that wait for the client to read them.
    private var unreadNewsBytes = 0
    /// Until when the client must have read the large answers that it asked for.
    private var largeAnswersBy: NIODeadline?
    private var largeAnswerCount = 0
    private var wantsRead = false
    private var isInputClosed: Bool = false
    private var lastHeard = NIODeadline.now()
    private var isAsked = false
    /// What waited to be written when it last grew less, and when that was.
    private var lastBacklog = (bytes: 0, since: NIODeadline.now())
    private var closesBy: NIODeadline?
    /// For an injected fault: until then, nothing is sent.
    var silentUntil: NIODeadline = .distantPast

    init(
        service: HTTPService, connections: Connections, subscriptions: any SubscriptionRegistry,
        undecoded: FrameByteCounter, access: ClientAccess
    ) {
        (self.service, self.connections, self.subscriptions) = (service, connections, subscriptions)
        (self.undecoded, self.access) = (undecoded, access)
        number = connections.nextNumber()
    }

    private var limits: RPCLimits { service.limits }
    private var isClosing: Bool { closesBy != nil }
    var isSilent: Bool { silentUntil != .distantPast && .now() < silentUntil }

    /// Bytes that wait for the client to read.
    private var backlog: Int {
        (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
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
        beginWaiting()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case NIOWebSocketError.invalidFrameLength: close(saying: .messageTooLarge)
        case is NIOWebSocketError: close(saying: .protocolError)
        default: context.close(promise: nil)
        }
    }

    /// The channel asks to be read on; not while this client has enough to wait for.
    func read(context: ChannelHandlerContext) {
        if isBusy { wantsRead = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        readOn()
        context.fireChannelWritabilityChanged()
    }

    private var isBusy: Bool {
        // What comes after the farewell costs nothing.
        !isClosing && (calls.count >= limits.webSocketCallsMax || backlog > limits.webSocketBacklogBytesMax)
    }

    private func readOn() {
        guard wantsRead, !isBusy else { return }
        wantsRead = false
        context?.read()
    }

    // MARK: Frames

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        undecoded.frameCame()
        guard !isClosing else { return }
        let frame = Self.unwrapInboundIn(data)
        lastHeard = .now()
        isAsked = false
        // A client masks what it sends and uses no extension that nobody has offered (RFC 6455, 5.1 and 5.2).
        guard frame.maskKey != nil, frame.reservedBits.isEmpty else { return close(saying: .protocolError) }
        switch frame.opcode {
        case .text, .binary: receive(frame, isFirst: true)
        case .continuation: receive(frame, isFirst: false)
        case .ping:
            // Whoever asks and never reads gets no more answers than there is room for.
            if backlog <= limits.webSocketBacklogBytesMax { send(.pong, frame.unmaskedData) }
        case .pong: break
        case .connectionClose: close(saying: answer(toFarewell: frame.unmaskedData))
        default: close(saying: .protocolError)
        }
    }

    /// The code that a farewell came with, or what is wrong with it (RFC 6455, 5.5.1 and 7.4).
    private func answer(toFarewell farewell: ByteBuffer) -> WebSocketErrorCode {
        guard farewell.readableBytes > 0 else { return .normalClosure }
        var reason = farewell
        guard let code = reason.readWebSocketErrorCode(), code.mayBeSent else { return .protocolError }
        return reason.isUTF8 ? code : .dataInconsistentWithMessage
    }

    private func receive(_ frame: WebSocketFrame, isFirst: Bool) {
        guard isFirst == (message == nil) else { return close(saying: .protocolError) }
        if isFirst { isText = frame.opcode == .text }
        var whole = message ?? ByteBuffer()
        // The buffer must be alone for the append to be in place.
        message = nil
        frameCount = isFirst ? 1 : frameCount + 1
        let size = frame.length
        guard whole.readableBytes + size <= limits.receivedBytesMax, frameCount <= limits.receivedFramesMax else {
            return close(saying: .messageTooLarge)
        }
        guard connections.reserve(size) else { return close(saying: .tryAgainLater) }
        reserved += size
        if isFirst { whole = frame.unmaskedData } else { whole.writeImmutableBuffer(frame.unmaskedData) }
        guard frame.fin else { return message = whole }
        guard limits.admits(whole) else { return close(saying: .messageTooLarge) }
        // Only now, since a character may be parted between two frames.
        guard !isText || whole.isUTF8 else { return close(saying: .dataInconsistentWithMessage) }
        if calls.count < limits.webSocketCallsMax { begin(whole) } else { waiting.append(whole) }
    }

    // MARK: Requests

    private func begin(_ message: ByteBuffer) {
        let bytes = Bytes(message.readableBytesView)
        let caller = Caller(connection: number, subscriptions: subscriptions, access: access, under: service.policy)
        if let handler = service.handler {
            return passOn(ClientRequest(head: nil, body: bytes, caller: caller), to: handler)
        }
        var request: JSONValue?
        if bytes.count <= limits.inlineBodyBytesMax {
            switch service.begin(bytes, from: caller) {
            case .answered(let json): return finish(Answer(json), caller, bytes.count)
            case .parsed(let value): request = value
            }
        }
        guard let context, connections.enterWorkers() else {
            return finish(refusal(of: bytes, from: caller, with: .busy), caller, bytes.count)
        }
        callCount += 1
        let call = callCount
        let loop = context.eventLoop
        let bound = NIOLoopBound(self, eventLoop: loop)
        let connections = NIOLoopBound(connections, eventLoop: loop)
        let timer: RequestTimer = .init(limits.answerTimeout)
        let task = Task(executorPreference: service.workers) { [service, request] in
            let answer = await RequestTimer.current.withValue(timer) {
                await service.answer(bytes, parsed: request, from: caller)
            }
            loop.execute {
                connections.value.leaveWorkers()
                bound.value.answered(call, answer)
            }
        }
        calls[call] = Call(body: bytes, caller: caller, timer: timer, task: task)
    }

    /// Without its ids, the client could not tell which of its calls has failed.
    private func refusal(of body: Bytes, from caller: Caller, with error: RPCError) -> Answer {
        Answer(service.dispatcher.refusal(of: try? service.dispatcher.parse(body, from: caller), with: error))
    }

    private func passOn(_ request: ClientRequest, to handler: RequestHandler) {
        guard let channel = context?.channel else { return }
        release(request.body.count)
        callCount += 1
        let call: UInt64 = callCount
        calls[call] = Call(body: [], caller: request.caller, timer: nil, task: nil)
        // Later, because the handler may respond while `beginWaiting` runs.
        let finish: (HTTPAnswer) -> Void = { answer in
            channel.eventLoop.assumeIsolated().execute { self.answered(call, Answer(answer.body, place: answer.place)) }
        }
        if !connections.pass(request, to: handler, from: channel, then: finish) {
            finish(.json(refusal(of: request.body, from: request.caller, with: .busy)))
        }
    }

    /// A worker's answer has come, unless it comes too late.
    private func answered(_ number: UInt64, _ answer: Answer) {
        guard let call = calls.removeValue(forKey: number) else { return }
        finish(answer, call.caller, call.body.count)
        beginWaiting()
    }

    private func beginWaiting() {
        var begun = 0
        while begun < waiting.count, calls.count < limits.webSocketCallsMax, !isClosing {
            begin(waiting[begun])
            begun += 1
        }
        waiting.removeFirst(min(begun, waiting.count))
        if isInputClosed, calls.isEmpty { context?.triggerUserOutboundEvent(OrderlyClose.Request(), promise: nil) }
        readOn()
    }

    private func finish(_ answer: Answer, _ caller: Caller, _ byteCount: Int) {
        release(byteCount)
        guard !isClosing else { return }
        if let place = answer.place {
            sendLarge(answer.body, place)
        } else if answer.body.readableBytes > 0 {
            send(.text, answer.body)
        }
        // The error has no id, so the client would keep waiting.
        if caller.exceedsLimit.load(ordering: .relaxed) { return close(saying: .messageTooLarge) }
        announced.formUnion(caller.opened)
        announced.subtract(caller.closed)
        guard !early.isEmpty else { return }
        let held = early
        (early, earlyBytes) = ([], 0)
        notify(held)
    }

    // MARK: Notifications

    /// Sends what a subscription of this connection has to tell.
    func notify(_ notifications: [Notification]) {
        guard let context, !isClosing, !isSilent else { return }
        guard unreadNewsBytes <= limits.webSocketBacklogBytesMax else { return drop() }
        var told: [ByteBuffer] = []
        for notification in notifications {
            if announced.contains(notification.subscription) {
                told.append(notification.text)
            } else if !calls.isEmpty {
                early.append(notification)
                earlyBytes += notification.text.readableBytes
            }
        }
        if let last = told.popLast() {
            let byteCount = told.reduce(last.readableBytes) { $0 + $1.readableBytes }
            unreadNewsBytes += byteCount
            for text in told { context.write(Self.wrapOutboundOut(textFrame(text)), promise: nil) }
            let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
            context.write(Self.wrapOutboundOut(textFrame(last))).whenComplete { _ in
                bound.value.unreadNewsBytes -= byteCount
            }
        }
        context.flush()
        if earlyBytes > limits.webSocketBacklogBytesMax { drop() }
    }

    /// Cuts off a client that does not read: it would not read a farewell either.
    private func drop() {
        connections.droppedReaders += 1
        disconnect()
    }

    /// Without a close frame.
    func disconnect() { context?.close(promise: nil) }

    // MARK: Time

    /// Ends what has taken too long and asks the silent whether they live. Called about once a second.
    func checkDeadlines(at now: NIODeadline) {
        if let closesBy {
            if now >= closesBy { context?.close(promise: nil) }
            return
        }
        for (number, call) in calls where call.timer?.isOver(at: now) == true {
            calls[number] = nil
            call.task?.cancel()
            finish(refusal(of: call.body, from: call.caller, with: .timeout), call.caller, call.body.count)
        }
        beginWaiting()
        let backlog = backlog
        if backlog == 0 || backlog < lastBacklog.bytes { lastBacklog = (backlog, now) }
        if now - lastBacklog.since >= limits.webSocketStallTimeout { return drop() }
        lastBacklog.bytes = backlog
        if let largeAnswersBy {
            // A ping would wait behind the answer: what counts is that the answer is read.
            if now >= largeAnswersBy { drop() }
            return
        }
        let silence = now - max(lastHeard, silentUntil)
        if silence >= limits.webSocketSilenceMax { return close(saying: .goingAway) }
        if silence >= limits.webSocketPingAfter, !isAsked {
            isAsked = true
            send(.ping, ByteBuffer())
        }
    }

    // MARK: Ends

    /// Says why, and that nothing more comes; then waits until the client has read it and closes its end. What it is
    /// still sending is thrown away: unread, it would be answered with a reset, and the client would never know why.
    func close(saying code: WebSocketErrorCode) {
        guard let context, !isClosing else { return }
        closesBy = .now() + limits.receiveTimeout
        undecoded.discard()
        var reason = ByteBuffer()
        reason.write(webSocketErrorCode: code)
        let frame = WebSocketFrame(fin: true, opcode: .connectionClose, data: reason)
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        context.writeAndFlush(Self.wrapOutboundOut(frame)).whenComplete { _ in bound.value.closeOutput() }
        end()
        readOn()
    }

    private func closeOutput() {
        closesBy = .now() + limits.farewellTimeout
        context?.close(mode: .output, promise: nil)
    }

    private func leave() {
        guard context != nil else { return }
        end()
        connections.remove(self)
        context = nil
    }

    /// Lets go of everything but the channel.
    private func end() {
        for call in calls.values { call.task?.cancel() }
        (calls, waiting, early, announced, message) = ([:], [], [], [], nil)
        release(reserved)
        subscriptions.removeAll(of: number)
    }

    private func release(_ byteCount: Int) {
        let count = min(byteCount, reserved)
        connections.release(count)
        reserved -= count
    }

    /// Sends an answer that keeps its place until the client has it.
    private func sendLarge(_ body: ByteBuffer, _ place: LargeAnswers.Place) {
        guard let context else { return }
        let time = limits.webSocketStallTimeout + limits.timeToRead(body.readableBytes)
        largeAnswersBy = (largeAnswersBy ?? .now()) + time
        largeAnswerCount += 1
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        context.writeAndFlush(Self.wrapOutboundOut(textFrame(body))).whenComplete { [place] _ in
            place.release()
            bound.value.largeAnswerIsRead()
        }
    }

    private func largeAnswerIsRead() {
        largeAnswerCount -= 1
        if largeAnswerCount == 0 { largeAnswersBy = nil }
        // It could not hear us behind the answer.
        lastHeard = .now()
    }

    private func textFrame(_ text: ByteBuffer) -> WebSocketFrame {
        WebSocketFrame(fin: true, opcode: .text, data: text)
    }

    private func send(_ opcode: WebSocketOpcode, _ data: ByteBuffer) {
        guard !isSilent else { return }
        context?.writeAndFlush(
            Self.wrapOutboundOut(WebSocketFrame(fin: true, opcode: opcode, data: data)), promise: nil)
    }
}

extension WebSocketErrorCode {
    /// The server has too much to do (IANA's registry of close codes: 1013).
    fileprivate static let tryAgainLater = WebSocketErrorCode.unknown(1013)

    /// Whether an endpoint may say it: not what only stands for a missing code, and not what is reserved.
    fileprivate var mayBeSent: Bool {
        switch UInt16(webSocketErrorCode: self) {
        case 1000...1003, 1007...1014, 3000...4999: true
        default: false
        }
    }
}

extension ByteBuffer {
    fileprivate var isUTF8: Bool {
        (try? getUTF8ValidatedString(at: readerIndex, length: readableBytes)) != nil
    }
}
