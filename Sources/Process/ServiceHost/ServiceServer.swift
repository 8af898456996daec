package import ChainClient
import Configuration
import Coordination
package import JSON
package import NIOCore
package import NIOHTTP1
import NodeAPI
package import Primitives
package import RPCServer

/// A request to the API of a service.
package struct ServiceRequest: Sendable {
    package let method: String
    package let path: [Substring]
    package let body: Bytes
    /// The header `Last-Event-ID`.
    package let lastEvent: UInt64?
}

package typealias ServiceResponder = ClientResponder

extension ClientResponder {
    package func respond(_ status: HTTPResponseStatus, _ document: JSONValue) {
        var writer = JSONWriter()
        writer.value(document)
        respond(.json(status, writer.finish()))
    }
}

extension RPCServer {
    private static let serviceConnectionsMax: Int = 1_024

    /// Serves the API of a service on loopback.
    ///
    /// - Parameters:
    ///   - isReady: For what the service needs besides a usable chain.
    ///   - serve: Is called on `loop`.
    package static func serving(
        on port: Int, loop: any EventLoop, bodyBytesMax: Int, follower: ChainFollower,
        isReady: @escaping @Sendable () -> Bool = { true },
        serve: @escaping @Sendable (ServiceRequest, ServiceResponder) -> Void
    ) async throws -> (RPCServer, Endpoint) {
        let handler: RequestHandler = RequestHandler(on: loop, isREST: true) { client, responder in
            guard let head = client.head else { return }
            let request: ServiceRequest = ServiceRequest(
                method: head.method.rawValue, path: head.uri.prefix { $0 != "?" }.split(separator: "/"),
                body: client.body, lastEvent: head.headers.first(name: "Last-Event-ID").flatMap { UInt64($0) })
            guard request.method == "POST", request.path == ["v1", "position"] else { return serve(request, responder) }
            do {
                let wanted: PositionRequest = try .init(json: JSONValue(parsing: request.body, file: "the request"))
                Task { responder.respond(.ok, await follower.report(on: wanted).json) }
            } catch { responder.respond(.badRequest, .refusal("invalidRequest", error.readableDescription)) }
        }
        let status: HandlerStatus = HandlerStatus(page: "The API is below /v1.\n") {
            let (head, reasons): (UInt64, [String]) = await follower.readiness()
            return (head, reasons.isEmpty && !isReady() ? ["see the findings in /v1/status"] : reasons)
        }
        var limits: RPCLimits = RPCLimits()
        (limits.connectionsMax, limits.requestsWaitingMax) = (serviceConnectionsMax, 4 * serviceConnectionsMax)
        (limits.bodyBytesMax, limits.bodyBytesInFlightMax) = (
            bodyBytesMax, max(limits.bodyBytesInFlightMax, 2 * bodyBytesMax)
        )
        let server: RPCServer = try await start(
            ServerOptions(http: (ServiceFolder.host, port), webSocket: nil, hostNames: [], origins: []),
            dispatcher: Dispatcher([], limits: limits), handler: handler, status: status)
        return (server, Endpoint(host: ServiceFolder.host, port: server.port))
    }
}
