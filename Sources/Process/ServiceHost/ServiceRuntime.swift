package import ChainClient
import Configuration
import Coordination
package import JSON
package import NIOCore
package import NIOHTTP1
import NIOPosix
package import Primitives
package import RPCServer

/// A request that has matched a route.
package struct ServiceRequest: Sendable {
    fileprivate let parameter: String
    fileprivate let body: Bytes
    /// The header `Last-Event-ID`.
    package let lastEvent: UInt64?
    package let responder: ClientResponder

    package func input<Input, Value>(of route: Route<Input, Value>) throws(ServiceRefusal) -> Input {
        try route.input(parameter: parameter, body: body)
    }
}

extension ClientResponder {
    package func respond(_ status: HTTPResponseStatus, _ document: JSONValue) {
        var writer = JSONWriter()
        writer.value(document)
        var answer: HTTPAnswer = .json(status, writer.finish())
        if status == .unauthorized { answer.headers = [("www-authenticate", "Bearer")] }
        respond(answer)
    }

    package func refuse(_ refusal: ServiceRefusal) { respond(refusal.status, refusal.json) }
}

/// The HTTP API of one service.
package struct ServiceRouter: Sendable {
    /// Checks what the service needs besides a usable chain.
    package var isReady: @Sendable () -> Bool = { true }
    fileprivate let bodyBytesMax: Int
    private let unknown: ServiceRefusal
    private var rows: [(route: RouteDescription, accept: @Sendable (ServiceRequest) -> Void)] = []

    /// - Parameter unknown: The response to a request that matches no route.
    package init(bodyBytesMax: Int, unknown: ServiceRefusal) {
        (self.bodyBytesMax, self.unknown) = (bodyBytesMax, unknown)
    }

    /// - Parameter accept: It is called on the event loop. The body is not parsed until it asks for the input.
    package mutating func add(_ route: RouteDescription, accept: @escaping @Sendable (ServiceRequest) -> Void) {
        rows.append((route, accept))
    }

    @Sendable fileprivate func route(_ request: ClientRequest, _ responder: ClientResponder) {
        guard let head = request.head else { return }
        let (method, path): (String, [Substring]) = (
            head.method.rawValue, head.uri.prefix { $0 != "?" }.split(separator: "/")
        )
        for row in rows {
            guard let parameter = row.route.match(method, path) else { continue }
            do throws(RPCError) {
                if row.route.isPost { try request.caller.access.requireFull(for: "POST \(row.route.path)") }
            } catch {
                return responder.later { responder.refuse(.init(.unauthorized, "unauthorized", error.message)) }
            }
            let last: UInt64? = head.headers.first(name: "Last-Event-ID").flatMap { UInt64($0) }
            return row.accept(
                ServiceRequest(parameter: parameter, body: request.body, lastEvent: last, responder: responder))
        }
        responder.later { responder.refuse(unknown) }
    }
}

/// The host of one service: it serves the API, follows the chain, and watches that for a proven fault.
package final class ServiceRuntime: Sendable {
    package let folder: ServiceFolder
    package let chain: ChainClient
    package let log: @Sendable (String) -> Void
    package let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    package let follower: ChainFollower
    package let faults: FaultWatch
    private let tickInterval: Duration

    private static let connectionsMax: Int = 1_024
    private static let idleInterval: Duration = .milliseconds(500)

    /// - Parameter tickInterval: The time between the steps of a busy service.
    package init(
        _ folder: ServiceFolder, on chain: ChainClient, tickInterval: Duration,
        log: @escaping @Sendable (String) -> Void
    ) {
        (self.folder, self.chain, self.tickInterval, self.log) = (folder, chain, tickInterval, log)
        (follower, faults) = (ChainFollower(spacing: tickInterval), FaultWatch(chain))
    }

    /// Publishes the service's ports, and serves its API while `work` runs.
    package func serve(
        _ router: ServiceRouter, as identity: ServiceIdentity, link: Endpoint? = nil,
        during work: () async throws -> Void
    ) async throws {
        var router: ServiceRouter = router
        router.add(ServiceAPI.position.description) { [follower] request in
            do throws(ServiceRefusal) {
                guard !request.body.isEmpty else { throw ServiceRefusal(JSONMismatch("expected a body")) }
                let wanted: PositionRequest = try request.input(of: ServiceAPI.position)
                Task {
                    request.responder.respond(.ok, ServiceAPI.position.result.write(await follower.report(on: wanted)))
                }
            } catch { request.responder.refuse(error) }
        }
        let server: RPCServer = try await folder.listening(on: folder.endpoints()?.api.port) {
            try await start(router, on: $0)
        }
        let endpoints: ServiceFolder.Endpoints = .init(
            link: link, api: Endpoint(host: ServiceFolder.host, port: server.port))
        try folder.publish(endpoints)
        log("\(identity.role) \(identity.account), API at \(endpoints.url)")
        let watcher: Task<Void, Never> = Task { await faults.run() }
        defer { watcher.cancel() }
        try await work()
        await server.stop()
    }

    private func start(_ router: ServiceRouter, on endpoint: Endpoint) async throws -> RPCServer {
        let status: HandlerStatus = .init(page: "The API is below /v1.\n") { [follower] in
            let (head, reasons): (UInt64, [String]) = await follower.readiness()
            return (head, reasons.isEmpty && !router.isReady() ? ["see the findings in /v1/status"] : reasons)
        }
        var limits: RPCLimits = .init()
        (limits.connectionsMax, limits.requestsWaitingMax) = (Self.connectionsMax, 4 * Self.connectionsMax)
        limits.bodyBytesMax = router.bodyBytesMax
        limits.bodyBytesInFlightMax = max(limits.bodyBytesInFlightMax, 2 * router.bodyBytesMax)
        return try await RPCServer.start(
            ServerOptions(
                http: (endpoint.host, endpoint.port), webSocket: nil,
                hostNames: folder.containerHost().map { [$0] } ?? [], origins: [],
                policy: AccessPolicy(token: RPCToken.stored(inNetwork: folder.network))),
            dispatcher: Dispatcher([], limits: limits),
            handler: RequestHandler(on: loop, isREST: true, serve: router.route), status: status)
    }

    /// Takes steps until it is cancelled, or `step` returns nil.
    package func followChain(_ step: (_ isRequested: Bool) async -> StepOutcome?) async {
        follower.follow([chain])
        await follower.run { isRequested in
            if isRequested { await faults.refresh() }
            return await step(isRequested)
        }
    }

    /// The outcome of a step that has succeeded.
    package func outcome(isBusy: Bool, isSending: Bool, blocksAllowed: UInt64?) -> StepOutcome {
        var outcome: StepOutcome = .init(wakingOn: .block, orAfter: isBusy ? tickInterval : Self.idleInterval)
        (outcome.report.isSending, outcome.report.blocksAllowed) = (isSending, blocksAllowed)
        return outcome
    }
}
