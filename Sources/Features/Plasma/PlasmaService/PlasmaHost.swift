import ChainAccess
package import ChainClient
import Configuration
import Coordination
import Crypto
import JSON
import NIOHTTP1
import OffChain
import PlasmaAgents
import Primitives
import RPCServer
package import ServiceHost
import Synchronization

/// The operator or a wallet, as its host sees it.
protocol PlasmaRole: SendableMetatype {
    associatedtype Details: JSONDocument

    static var statusRoute: Route<Void, PlasmaStatus<Details>> { get }
    static var handlers: [PlasmaHandler<Self>] { get }
    /// - Returns: Warnings for the log.
    mutating func step(on chain: ChainClient) async throws -> [String]
    /// The host calls this after each request.
    mutating func publishEvents()
    var details: Details { get }
    var findings: [ServiceFinding] { get }
    var isReady: Bool { get }
    var work: PlasmaWork { get }
}

struct PlasmaHandler<Role>: Sendable {
    let route: RouteDescription
    let perform: @Sendable (inout Role, ServiceRequest, ChainClient) async throws -> JSONValue

    init<Input, Value>(
        _ route: Route<Input, Value>, _ body: @escaping @Sendable (inout Role, Input, ChainClient) async throws -> Value
    ) {
        self.route = route.description
        perform = { role, request, chain in route.result.write(try await body(&role, request.input(of: route), chain)) }
    }

    var needsSoundChain: Bool { route.isPost && route.path != ServiceAPI.namedFault.description.path }
}

/// What a node has left to do after a step.
typealias PlasmaWork = (isSending: Bool, awaitsPeers: Bool, blocksAllowed: UInt64?)

/// Runs a Plasma node until it is cancelled.
///
/// - Throws: If it cannot start, or its store fails.
package func runPlasmaNode(
    _ folder: ServiceFolder, on chain: ChainClient, contractChainID: UInt64, allowsFaults: Bool,
    log: @escaping @Sendable (String) -> Void
) async throws {
    let (configuration, key) = (try PlasmaNodeConfiguration(of: folder), try folder.key())
    let contract = try configuration.contract(chainID: contractChainID)
    try folder.createDataDirectory()
    let records = try RecordFile(
        path: folder.dataPath(PlasmaNodeConfiguration.recordsFile),
        lossRecord: folder.dataDirectory == nil ? plasmaLossRecord : WalletRegistration.undecidedRecord)
    if contractChainID != chain.chainID { try records.forgetVoidTransfers(of: key.address) }
    let identity: ServiceIdentity = .init(name: folder.name, role: configuration.role, account: key.address)
    let runtime: ServiceRuntime = .init(folder, on: chain, tickInterval: tickInterval, log: log)
    if configuration.isOperator {
        try await PlasmaHost(runtime, identity, contract).run {
            OperatorRole(try PlasmaOperator(key: key, contract: contract, records: records), allowsFaults: allowsFaults)
        }
    } else {
        try await PlasmaHost(runtime, identity, contract).run {
            WalletRole(try PlasmaWallet(key: key, contract: contract, records: records), in: folder, log: log)
        }
    }
}

private let tickInterval: Duration = .milliseconds(50)
/// A node that has not been able to use the chain for this long is not ready.
private let chainTimeout: Duration = .seconds(3)
private let queuedRequestsMax: Int = 64
private let bodyBytesMax: Int = 20 << 20

/// A running Plasma node. One task takes steps and answers requests in turn; only the status is served beside it.
private final class PlasmaHost<Role: PlasmaRole>: Sendable {
    private enum Input: Sendable {
        case step
        case request(ServiceRequest, PlasmaHandler<Role>)
    }

    private struct State {
        var status: PlasmaStatus<Role.Details>
        var queuedRequests = 0
    }

    private let runtime: ServiceRuntime
    private let state: Mutex<State>
    private let inputs = AsyncStream.makeStream(of: Input.self)

    init(_ runtime: ServiceRuntime, _ identity: ServiceIdentity, _ contract: PlasmaContract) {
        self.runtime = runtime
        state = Mutex(
            State(
                status: .init(identity: identity, contract: contract.address, challengePeriod: contract.challengePeriod)
            ))
    }

    private var status: PlasmaStatus<Role.Details> { state.withLock { $0.status } }

    /// The status is already served while `load` reads the store.
    func run(_ load: () throws -> Role) async throws {
        var router: ServiceRouter = .init(bodyBytesMax: bodyBytesMax, unknown: .unknownPlasmaOperation)
        router.isReady = { self.status.isReady }
        router.add(Role.statusRoute.description) {
            $0.responder.respond(.ok, Role.statusRoute.result.write(self.status))
        }
        for handler in Role.handlers { router.add(handler.route) { self.enqueue($0, for: handler) } }
        try await runtime.serve(router, as: status.identity) { try await serve(load()) }
    }

    /// Queues each step among the requests, and waits for its outcome.
    private func requestSteps(answeredBy outcomes: AsyncStream<StepOutcome>) async {
        var outcomes: AsyncStream<StepOutcome>.Iterator = outcomes.makeAsyncIterator()
        await runtime.followChain { _ in
            inputs.continuation.yield(.step)
            return await outcomes.next(isolation: #isolation)
        }
    }

    private func enqueue(_ request: ServiceRequest, for handler: PlasmaHandler<Role>) {
        let hasRoom: Bool = state.withLock { state in
            guard state.queuedRequests < queuedRequestsMax else { return false }
            state.queuedRequests += 1
            return true
        }
        guard hasRoom else {
            return request.responder.refuse(
                .init(.serviceUnavailable, "busy", "\(queuedRequestsMax) requests are waiting"))
        }
        inputs.continuation.yield(.request(request, handler))
    }

    private func serve(_ role: Role) async throws {
        var role = role
        var (lastContact, lastWarnings): (ContinuousClock.Instant?, [String]) = (nil, [])
        let outcomes = AsyncStream.makeStream(of: StepOutcome.self)
        let stepping: Task<Void, Never> = Task { await requestSteps(answeredBy: outcomes.stream) }
        defer { stepping.cancel() }
        for await input in inputs.stream {
            let hasChainFault: Bool = runtime.faults.hasFault
            if case .request(let request, let handler) = input {
                state.withLock { $0.queuedRequests -= 1 }
                let (status, body) = try await answer(request, with: handler, &role, hasChainFault: hasChainFault)
                if handler.route.isPost { publish(role, lastContact: hasChainFault ? nil : lastContact) }
                if handler.route.isPost { runtime.follower.wake() }
                request.responder.respond(status, body)
                continue
            }
            var outcome: StepOutcome = FaultWatch.outcome
            do {
                let warnings: [String] = hasChainFault ? [] : try await role.step(on: runtime.chain)
                for warning in warnings.prefix(4) where !lastWarnings.contains(warning) { runtime.log(warning) }
                (lastContact, lastWarnings) = (hasChainFault ? nil : .now, warnings.isEmpty ? lastWarnings : warnings)
                if !hasChainFault, case let work = role.work {
                    outcome = runtime.outcome(
                        isBusy: work.isSending || work.awaitsPeers, isSending: work.isSending,
                        blocksAllowed: work.blocksAllowed)
                }
            } catch let error as ChainError {
                outcome = StepOutcome(error, retryAfter: tickInterval)
                let warning = "cannot use the chain: \(error)"
                if lastWarnings != [warning], !Task.isCancelled { runtime.log(warning) }
                lastWarnings = [warning]
            }
            publish(role, lastContact: lastContact)
            outcomes.continuation.yield(outcome)
        }
    }

    private func publish(_ role: Role, lastContact: ContinuousClock.Instant?) {
        let hasChain: Bool = lastContact.map { .now - $0 < chainTimeout } ?? false
        let findings: [ServiceFinding] =
            hasChain ? role.findings : [ServiceKind.plasma.chainUnavailable(stopping: "transfers")]
        let health: ServiceHealth = .init(isReady: hasChain && role.isReady, findings: findings)
        let details: Role.Details = role.details
        state.withLock { ($0.status.health, $0.status.details) = (health, details) }
    }

    private func answer(
        _ request: ServiceRequest, with handler: PlasmaHandler<Role>, _ role: inout Role, hasChainFault: Bool
    ) async throws(RecordFailure) -> (HTTPResponseStatus, JSONValue) {
        defer { role.publishEvents() }
        do {
            if hasChainFault, handler.needsSoundChain { throw WalletRefusal.chainUnavailable }
            return (.ok, try await handler.perform(&role, request, runtime.chain))
        } catch let failure as RecordFailure {
            throw failure
        } catch {
            let refusal: ServiceRefusal = .init(error)
            return (refusal.status, refusal.json)
        }
    }
}
