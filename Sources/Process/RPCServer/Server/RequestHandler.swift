import JSON
package import NIOCore
package import NIOHTTP1
package import Primitives
import Synchronization

/// Serves requests in place of a method table, behind the same origin rules and limits. It sets its own timeouts.
package struct RequestHandler: Sendable {
    /// The server runs on it, and calls `serve` there.
    let loop: any EventLoop
    /// True for an API with paths, whose errors are `{"error": {"code", "message"}}`. False for JSON-RPC at any path.
    let isREST: Bool
    let serve: @Sendable (ClientRequest, ClientResponder) -> Void

    package init(
        on loop: any EventLoop, isREST: Bool, serve: @escaping @Sendable (ClientRequest, ClientResponder) -> Void
    ) {
        (self.loop, self.isREST, self.serve) = (loop, isREST, serve)
    }
}

package struct ClientRequest: Sendable {
    /// Nil for a WebSocket message.
    package let head: HTTPRequestHead?
    package let body: Bytes
    package let caller: Caller
}

/// Sends the response to one request, from any thread. If it is dropped unused, the client gets an error.
package final class ClientResponder: Sendable {
    private let channel: any Channel
    private let completion: NIOLoopBound<(HTTPAnswer) -> Void>
    private let isDone: Atomic<Bool> = Atomic(false)

    init(_ channel: any Channel, completion: @escaping (HTTPAnswer) -> Void) {
        (self.channel, self.completion) = (channel, NIOLoopBound(completion, eventLoop: channel.eventLoop))
    }

    deinit { if !isDone.load(ordering: .relaxed) { respond(.text(.serviceUnavailable, "the request was dropped")) } }

    package func respond(_ answer: HTTPAnswer) {
        guard !isDone.exchange(true, ordering: .relaxed) else { return }
        if channel.eventLoop.inEventLoop {
            completion.value(answer)
        } else {
            later { [completion] in completion.value(answer) }
        }
    }

    /// Runs `work` on the event loop, after the current call.
    package func later(_ work: @escaping @Sendable () -> Void) { channel.eventLoop.execute(work) }

    /// Responds with server-sent events, which `stream` then adds.
    package func beginStream() {
        respond(HTTPAnswer(status: .ok, contentType: HTTPAnswer.streamType, body: ByteBuffer()))
    }

    /// - Returns: False if the client has gone, or has fallen so far behind that it was disconnected.
    package func stream(_ text: String) -> Bool {
        guard channel.isActive, channel.isWritable else {
            channel.close(promise: nil)
            return false
        }
        channel.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(string: text))), promise: nil)
        return true
    }
}

/// The reports of a server that has a `RequestHandler`.
package struct HandlerStatus: ServerStatus {
    let text: String
    let check: @Sendable () async -> (head: UInt64, reasons: [String])

    package init(page: String, readiness: @escaping @Sendable () async -> (head: UInt64, reasons: [String])) {
        (text, check) = (page, readiness)
    }

    package func page(host: String, methods: [RPCMethod]) -> String { text }
    package func health() async -> UInt64 { await check().head }
    package func readiness() async -> (head: UInt64, reasons: [String]) { await check() }
    package func writeMetrics(to text: inout MetricsText) {}
}

extension HTTPService {
    /// The server's own refusal, in the format of the API.
    func formatted(_ answer: HTTPAnswer) -> HTTPAnswer {
        guard handler?.isREST == true, answer.status.code >= 400 else { return answer }
        let code: String =
            [403: "forbidden", 413: "tooLarge", 429: "busy", 503: "busy"][answer.status.code] ?? "invalidRequest"
        let text: String = String(buffer: answer.body)
        let message: JSONValue =
            (try? JSONParser.parse(Bytes(text.utf8)))?["error"]?["message"] ?? .string(String(text.dropLast()))
        var writer: JSONWriter = JSONWriter()
        var refusal: HTTPAnswer = answer
        writer.value(["error": ["code": .string(code), "message": message]] as JSONValue)
        (refusal.body, refusal.contentType) = (writer.finish(), "application/json")
        return refusal
    }
}
