import ChainAccess
package import ChainClient
import Configuration
import Coordination
import Crypto
import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
import OffChain
import PlasmaAgents
import Primitives
import RPCServer
package import ServiceHost
import Synchronization

/// The operator or a wallet, as its host sees it.
protocol PlasmaRole {
    /// - Returns: Warnings for the log.
    mutating func step(on chain: ChainClient) async throws -> [String]
    /// - Parameter route: The method and the path below /v1, such as `["GET", "coins"]`.
    /// - Returns: Nil if there is no such route.
    mutating func answer(_ route: [String], _ body: JSONField, on chain: ChainClient) async throws -> JSONValue?
    /// Its own fields of the status.
    var status: [String: JSONValue] { get }
    var findings: [JSONValue] { get }
    var isReady: Bool { get }
    var work: PlasmaWork { get }
}

/// What a node has left to do after a step.
typealias PlasmaWork = (isSending: Bool, awaitsPeers: Bool, blocksAllowed: UInt64?)

/// A running Plasma node. One task takes steps and answers requests in turn; only the status is served beside it.
package final class PlasmaHost: Sendable {
    private enum Input: Sendable {
        case step
        case request(ServiceRequest, ServiceResponder)
    }

    private struct State {
        var status: JSONValue = [:]
        var queuedRequests = 0
    }

    private let folder: ServiceFolder
    private let chain: ChainClient
    private let identity: [String: JSONValue]
    private let log: @Sendable (String) -> Void
    private let state = Mutex(State())
    private let follower: ChainFollower = ChainFollower(spacing: tickInterval)
    private let faults: FaultWatch
    private let inputs = AsyncStream.makeStream(of: Input.self)

    private static let tickInterval = Duration.milliseconds(50)
    private static let idleInterval: Duration = .milliseconds(500)
    /// A node that has not been able to use the chain for this long is not ready.
    private static let chainTimeout = Duration.seconds(3)
    private static let queuedRequestsMax = 64
    private static let bodyBytesMax = 20 << 20

    private init(
        _ folder: ServiceFolder, _ chain: ChainClient, _ identity: [String: JSONValue],
        _ log: @escaping @Sendable (String) -> Void
    ) {
        (self.folder, self.chain, self.identity, self.log) = (folder, chain, identity, log)
        faults = FaultWatch(chain)
    }

    /// Runs until it is cancelled.
    ///
    /// - Throws: If it cannot start, or its store fails.
    package static func run(
        _ folder: ServiceFolder, on chain: ChainClient, contractChainID: UInt64, allowsFaults: Bool,
        log: @escaping @Sendable (String) -> Void
    ) async throws {
        let (configuration, key) = (try PlasmaNodeConfiguration(of: folder), try folder.key())
        let contract = try configuration.contract(chainID: contractChainID)
        let records = try RecordFile(
            path: folder.path(PlasmaNodeConfiguration.recordsFile), lossRecord: plasmaLossRecord)
        if contractChainID != chain.chainID { try records.forgetVoidTransfers(of: key.address) }
        let identity: [String: JSONValue] = [
            "name": .string(folder.name), "role": .string(configuration.role), "account": .address(key.address),
            "contract": .address(contract.address), "challengePeriod": .integer(contract.challengePeriod),
        ]
        let host = PlasmaHost(folder, chain, identity, log)
        let (server, api) = try await listening(on: try folder.endpoints()?.api.port) {
            try await RPCServer.serving(
                on: $0, loop: MultiThreadedEventLoopGroup.singleton.next(), bodyBytesMax: bodyBytesMax,
                follower: host.follower, isReady: { host.state.withLock { $0.status["ready"] == true } },
                serve: host.accept)
        }
        try folder.publish(ServiceFolder.Endpoints(api: api))
        log("\(configuration.role) \(key.address), API at http://\(api)")
        let watcher = Task { await host.faults.run() }
        defer { watcher.cancel() }
        if configuration.isOperator {
            let agent = try PlasmaOperator(key: key, contract: contract, records: records)
            try await host.serve(OperatorRole(agent, allowsFaults: allowsFaults))
        } else {
            try await host.serve(
                WalletRole(try PlasmaWallet(key: key, contract: contract, records: records), in: folder, log: log))
        }
        await server.stop()
    }

    /// Queues each step among the requests, and waits for its outcome.
    private func requestSteps(answeredBy outcomes: AsyncStream<StepOutcome>) async {
        var outcomes: AsyncStream<StepOutcome>.Iterator = outcomes.makeAsyncIterator()
        follower.follow([chain])
        await follower.run { isRequested in
            if isRequested { await faults.refresh() }
            inputs.continuation.yield(.step)
            return await outcomes.next(isolation: #isolation)
        }
    }

    @Sendable private func accept(_ request: ServiceRequest, _ responder: ServiceResponder) {
        if request.method == "GET", request.path == ["v1", "status"] {
            let status: JSONValue = state.withLock { $0.status }
            return responder.respond(.ok, status == [:] ? .object(identity) : status)
        }
        let hasRoom: Bool = state.withLock { state in
            guard state.queuedRequests < Self.queuedRequestsMax else { return false }
            state.queuedRequests += 1
            return true
        }
        guard hasRoom else {
            return responder.respond(
                .serviceUnavailable, .refusal("busy", "\(Self.queuedRequestsMax) requests are waiting"))
        }
        inputs.continuation.yield(.request(request, responder))
    }

    private func serve(_ role: some PlasmaRole) async throws {
        var role = role
        var (lastContact, lastWarnings): (ContinuousClock.Instant?, [String]) = (nil, [])
        let outcomes = AsyncStream.makeStream(of: StepOutcome.self)
        let stepping: Task<Void, Never> = Task { await requestSteps(answeredBy: outcomes.stream) }
        defer { stepping.cancel() }
        for await input in inputs.stream {
            let hasChainFault: Bool = faults.hasFault
            if case .request(let request, let responder) = input {
                state.withLock { $0.queuedRequests -= 1 }
                let (status, body) = try await answer(request, &role, hasChainFault: hasChainFault)
                if request.method == "POST" { publish(role, lastContact: hasChainFault ? nil : lastContact) }
                if request.method == "POST" { follower.wake() }
                responder.respond(status, body)
                continue
            }
            var outcome: StepOutcome = FaultWatch.outcome
            do {
                let warnings: [String] = hasChainFault ? [] : try await role.step(on: chain)
                for warning in warnings.prefix(4) where !lastWarnings.contains(warning) { log(warning) }
                (lastContact, lastWarnings) = (hasChainFault ? nil : .now, warnings.isEmpty ? lastWarnings : warnings)
                if !hasChainFault, case let work = role.work {
                    outcome = StepOutcome(
                        wakingOn: .block,
                        orAfter: work.isSending || work.awaitsPeers ? Self.tickInterval : Self.idleInterval)
                    (outcome.report.isSending, outcome.report.blocksAllowed) = (work.isSending, work.blocksAllowed)
                }
            } catch let error as ChainError {
                outcome = StepOutcome(error, retryAfter: Self.tickInterval)
                let warning = "cannot use the chain: \(error)"
                if lastWarnings != [warning], !Task.isCancelled { log(warning) }
                lastWarnings = [warning]
            }
            publish(role, lastContact: lastContact)
            outcomes.continuation.yield(outcome)
        }
    }

    private func publish(_ role: some PlasmaRole, lastContact: ContinuousClock.Instant?) {
        let hasChain: Bool = lastContact.map { .now - $0 < Self.chainTimeout } ?? false
        var fields: [String: JSONValue] = identity.merging(role.status) { own, _ in own }
        let outage = JSONValue.finding(
            "plasma.chainUnavailable", "the node cannot read the chain, or that has a proven fault",
            "It makes no transfers until the chain can be used again.")
        (fields["ready"], fields["findings"]) = (
            .bool(hasChain && role.isReady), .array(hasChain ? role.findings : [outage])
        )
        state.withLock { $0.status = .object(fields) }
    }

    /// - Throws: Only a `RecordFailure`.
    private func answer(
        _ request: ServiceRequest, _ role: inout some PlasmaRole, hasChainFault: Bool
    ) async throws -> (HTTPResponseStatus, JSONValue) {
        let route: [String] = [request.method] + request.path.dropFirst().map(String.init)
        do {
            guard !hasChainFault || request.method == "GET" || route == ["POST", "faults"] else {
                throw WalletRefusal.chainUnavailable
            }
            let document: JSONValue =
                request.body.isEmpty ? [:] : try JSONValue(parsing: request.body, file: "the request")
            guard request.path.first == "v1",
                let answer = try await role.answer(route, JSONField(document, file: "the request"), on: chain)
            else { return (.notFound, .refusal("unknownOperation", "see docs/internals/plasma-protocol.md")) }
            return (.ok, answer)
        } catch let failure as RecordFailure {
            throw failure
        } catch let refusal as WalletRefusal {
            return (.conflict, .refusal(refusal.code, refusal.description))
        } catch let error as ChainError {
            return (.serviceUnavailable, .refusal("chainUnavailable", error.description))
        } catch {
            return (.badRequest, .refusal("invalidRequest", error.readableDescription))
        }
    }
}

extension JSONField {
    /// Like `data`, but many times faster for hex that a program has written.
    func hex() throws(ConfigurationError) -> Bytes {
        if let text = value?.string, text.hasPrefix("0x"), let bytes = try? Bytes(hex: text) { return bytes }
        return try data()
    }

    func coin() throws(ConfigurationError) -> CoinID {
        let bytes: Bytes = try hex()
        guard bytes.count == 8 else { throw fault("a coin: 0x and 16 hex digits") }
        return CoinID(keyBytes: bytes[...])
    }

    func transfer() throws(ConfigurationError) -> CoinTransfer {
        guard let transfer = CoinTransfer(bytes: try hex()) else {
            throw fault("a coin and a transfer, in \(8 + CoinTransfer.packedBytes) bytes")
        }
        return transfer
    }
}
