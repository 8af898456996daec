import Configuration
import NIOCore
import NIOHTTP1
import NIOPosix
import Primitives
import Synchronization

@testable import Launcher
@testable import Network

/// An HTTP server that answers each request with what a closure says.
final class StubServer: Sendable {
    enum Answer: Sendable {
        case ok(String)
        case status(Int)
        case reply(Int, headers: HTTPHeaders, body: Bytes)
        case later(Duration, String)
        case silence
        case hangUp
    }

    let endpoint: Endpoint
    private let channel: any Channel
    private let visits: Visits

    private final class Visits: Sendable {
        let connections = Mutex(0)
        let heads = Mutex<[HTTPRequestHead]>([])
        let names = Mutex<[String?]>([])
    }

    /// Connections that clients opened so far.
    var connections: Int { visits.connections.withLock { $0 } }
    /// What requests began with, in the order in which they came.
    var heads: [HTTPRequestHead] { visits.heads.withLock { $0 } }

    /// The names that clients asked TLS for.
    var names: [String?] { visits.names.withLock { $0 } }

    private init(_ channel: any Channel, _ visits: Visits) {
        self.channel = channel
        self.visits = visits
        endpoint = Endpoint(host: "127.0.0.1", port: channel.localAddress?.port ?? 0)
    }

    /// - Parameter terms: Those of https; nil for http.
    static func start(
        terms: sending WebServerTerms? = nil, _ answer: @Sendable @escaping (String) -> Answer
    ) async throws -> StubServer {
        let visits = Visits()
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let terms = NIOLoopBoundBox.makeBoxSendingValue(terms, eventLoop: loop)
        let channel = try await ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    visits.connections.withLock { $0 += 1 }
                    if let terms = terms.value {
                        try channel.pipeline.syncOperations.addHandler(
                            TLSHandler(terms, .server, handshakeBytesMax: 1 << 20))
                    }
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Handler(visits, answer))
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        return StubServer(channel, visits)
    }

    /// A network whose only node is this server.
    func network(of name: String, _ role: NodeRole) -> LocalNetwork {
        let node = NodeRecord(name: name, role: role, address: .zero, rpc: endpoint, listen: endpoint)
        let record = NetworkRecord(
            chainID: 1, genesisHash: .zero, basePort: 1, blockTime: .seconds(1), mnemonic: "", nodes: [node],
            accounts: [])
        return LocalNetwork(folder: NetworkFolder("/nowhere"), record: record)
    }

    func stop() async throws {
        try await channel.close()
    }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart
        typealias OutboundOut = HTTPServerResponsePart

        private let visits: Visits
        private let answer: @Sendable (String) -> Answer
        private var body = Bytes()

        init(_ visits: Visits, _ answer: @Sendable @escaping (String) -> Answer) {
            (self.visits, self.answer) = (visits, answer)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head):
                visits.heads.withLock { $0.append(head) }
                body = []
            case .body(let piece): body += piece.readableBytesView
            case .end: reply(answer(String(decoding: body, as: UTF8.self)), context)
            }
        }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if let asked = event as? WebServerTerms.Asked { visits.names.withLock { $0.append(asked.name) } }
            context.fireUserInboundEventTriggered(event)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

        private func reply(_ answer: Answer, _ context: ChannelHandlerContext) {
            switch answer {
            case .ok(let text): reply(200, [:], Bytes(text.utf8), context)
            case .status(let code): reply(code, [:], [], context)
            case .reply(let code, let headers, let body): reply(code, headers, body, context)
            case .later(let pause, let text):
                let here = NIOLoopBound((self, context), eventLoop: context.eventLoop)
                context.eventLoop.scheduleTask(in: TimeAmount(pause)) {
                    here.value.0.reply(.ok(text), here.value.1)
                }
            case .silence: break
            case .hangUp: context.close(promise: nil)
            }
        }

        private func reply(_ status: Int, _ headers: HTTPHeaders, _ body: Bytes, _ context: ChannelHandlerContext) {
            var headers = headers
            headers.add(name: "Content-Length", value: "\(body.count)")
            let head = HTTPResponseHead(
                version: .http1_1, status: HTTPResponseStatus(statusCode: status), headers: headers)
            context.write(wrapOutboundOut(.head(head)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: body)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
    }
}
