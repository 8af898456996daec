package import ChainClient
import Configuration
import Coordination
package import JSON
package import NIOCore
package import NIOHTTP1
import NIOPosix
package import Primitives
import RPCServer

/// A request to the API that has passed the checks of HTTP.
package struct ServiceRequest: Sendable {
    package let method: String
    package let path: [Substring]
    package let body: Bytes
    /// The header `Last-Event-ID`.
    package let lastEvent: UInt64?
}

/// Answers one request.
package struct ServiceResponder: Sendable {
    fileprivate let connection: any Channel
    fileprivate let head: HTTPRequestHead

    private func responseHead(_ status: HTTPResponseStatus, _ fields: [(String, String)]) -> HTTPResponseHead {
        var headers = HTTPHeaders(fields + [("Cache-Control", "no-store"), ("X-Content-Type-Options", "nosniff")])
        if let origin = head.headers.first(name: "Origin"), status != .forbidden {
            headers.add(name: "Access-Control-Allow-Origin", value: origin)
            headers.add(name: "Access-Control-Allow-Headers", value: "Content-Type, Last-Event-ID")
        }
        return HTTPResponseHead(version: .http1_1, status: status, headers: headers)
    }

    package func respond(_ status: HTTPResponseStatus, _ document: JSONTree) {
        var writer = JSONWriter()
        writer.value(JSONValue(document))
        let body = writer.finish()
        let fields = [("Content-Type", "application/json"), ("Content-Length", "\(body.readableBytes)")]
        connection.write(HTTPServerResponsePart.head(responseHead(status, fields)), promise: nil)
        connection.write(HTTPServerResponsePart.body(.byteBuffer(body)), promise: nil)
        let end = connection.writeAndFlush(HTTPServerResponsePart.end(nil))
        if !head.isKeepAlive { end.whenComplete { [connection] _ in connection.close(promise: nil) } }
    }

    /// Runs `work` on the event loop, after the current call.
    package func later(_ work: @escaping @Sendable () -> Void) { connection.eventLoop.execute(work) }

    package func beginStream() {
        connection.writeAndFlush(
            HTTPServerResponsePart.head(responseHead(.ok, [("Content-Type", "text/event-stream")])), promise: nil)
    }

    /// - Returns: False if the client has gone, or has fallen so far behind that it was disconnected.
    package func stream(_ text: String) -> Bool {
        guard connection.isActive, connection.isWritable else {
            connection.close(promise: nil)
            return false
        }
        connection.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(string: text))), promise: nil)
        return true
    }
}

/// One HTTP connection to a service. The API spends money, so a web page from elsewhere must not reach it.
package final class ServiceHTTPHandler: ChannelInboundHandler {
    package typealias InboundIn = HTTPServerRequestPart

    private static let unsentBytesMax = 4 << 20
    private static let connectionsMax = 1_024
    private static let access = HTTPAccess(hostNames: [], origins: [])

    private let bodyBytesMax: Int
    private let serve: @Sendable (ServiceRequest, ServiceResponder) -> Void
    private var head: HTTPRequestHead?
    private var body: Bytes = []

    private init(_ bodyBytesMax: Int, _ serve: @escaping @Sendable (ServiceRequest, ServiceResponder) -> Void) {
        (self.bodyBytesMax, self.serve) = (bodyBytesMax, serve)
    }

    /// - Parameter serve: Is called on `loop`.
    package static func listen(
        on port: Int, loop: any EventLoop, bodyBytesMax: Int, follower: ChainFollower,
        serve own: @escaping @Sendable (ServiceRequest, ServiceResponder) -> Void
    ) async throws -> (any Channel, Endpoint) {
        @Sendable func serve(_ request: ServiceRequest, _ responder: ServiceResponder) {
            guard request.method == "POST", request.path == ["v1", "position"] else { return own(request, responder) }
            do {
                let wanted: PositionRequest = try PositionRequest(JSONTree(parsing: request.body, file: "the request"))
                Task { responder.respond(.ok, await follower.report(on: wanted).json) }
            } catch { responder.respond(.badRequest, .refusal("invalidRequest", error.readableDescription)) }
        }
        let count = NIOLoopBoundBox.makeBoxSendingValue(0, eventLoop: loop)
        let listener = try await ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.writeBufferWaterMark, value: .init(low: unsentBytesMax / 2, high: unsentBytesMax))
            .childChannelInitializer { connection in
                guard count.value < connectionsMax else { return connection.close() }
                count.value += 1
                connection.closeFuture.whenComplete { _ in count.value -= 1 }
                return connection.eventLoop.makeCompletedFuture {
                    try connection.pipeline.syncOperations.configureHTTPServerPipeline()
                    try connection.pipeline.syncOperations.addHandler(ServiceHTTPHandler(bodyBytesMax, serve))
                }
            }
            .bind(host: ServiceFolder.host, port: port).get()
        return (listener, Endpoint(host: ServiceFolder.host, port: listener.localAddress?.port ?? port))
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): (self.head, body) = (head, [])
        case .body(let part): if body.count <= bodyBytesMax { body += part.readableBytesView }
        case .end: if let head { handle(ServiceResponder(connection: context.channel, head: head)) }
        }
    }

    private func handle(_ responder: ServiceResponder) {
        let head = responder.head
        guard Self.access.allows(host: head.headers.first(name: "Host")),
            head.headers["Origin"].allSatisfy({ Self.access.allows(origin: $0, at: nil) })
        else {
            return responder.respond(
                .forbidden, .refusal("forbidden", "only loopback hosts and origins may use this API"))
        }
        guard head.method != .OPTIONS else { return responder.respond(.ok, [:]) }
        guard body.count <= bodyBytesMax else {
            return responder.respond(
                .payloadTooLarge, .refusal("tooLarge", "expected at most \(bodyBytesMax) bytes"))
        }
        let request = ServiceRequest(
            method: head.method.rawValue, path: head.uri.prefix { $0 != "?" }.split(separator: "/"), body: body,
            lastEvent: head.headers.first(name: "Last-Event-ID").flatMap { UInt64($0) })
        serve(request, responder)
    }

    /// The connection is broken, or the client does not speak HTTP. There is nobody to tell.
    package func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
