import ChainAccess
import ChainClient
import ChannelAgents
import Configuration
import JSON
import NIOHTTP1
import Platform
import Primitives
import RPCServer
import ServiceHost

/// Handles the requests to a channel node's HTTP API, and publishes its events.
struct ChannelServer {
    struct Handler: Sendable {
        let route: RouteDescription
        /// Whether a request waits in the `FundingQueue`.
        var spends: @Sendable (inout ChannelNode, ServiceRequest) -> Bool = { _, _ in false }
        let perform: @Sendable (inout ChannelServer, inout ChannelNode, ServiceRequest) throws -> Void
    }

    var gasSpent: UInt256 = 0
    var problems: [InclusionObstacle] = []
    var watchtowers: Set<Address> = []
    private let allowsFaults: Bool
    private var reports: ChannelReports
    private let log: @Sendable (String) -> Void
    /// They are sent once the changes that they report are stored.
    private var responses: [(responder: ClientResponder, status: HTTPResponseStatus, body: JSONValue)] = []
    /// By payment.
    private var waits: [UInt64: [(responder: ClientResponder, since: ContinuousClock.Instant)]] = [:]
    private var funding: FundingQueue = FundingQueue()
    private var streams: [ClientResponder] = []
    private var lastWarning: String?

    private static let paymentWait = Duration.seconds(30)
    private static let streamsMax = 64

    init(name: String, allowsFaults: Bool, log: @escaping @Sendable (String) -> Void) {
        (reports, self.allowsFaults, self.log) = (ChannelReports(name: name), allowsFaults, log)
    }

    var names: [Address: String] {
        get { reports.names }
        set { reports.names = newValue }
    }

    var awaitsBalance: Bool { !funding.isEmpty }

    func account(named name: String) -> Address? { names.first { $0.value == name }?.key }

    /// A warning that repeats is logged once.
    mutating func warn(_ text: String) {
        if text != lastWarning { log(text) }
        lastWarning = text
    }

    // MARK: Requests

    static let handlers: [Handler] = [
        Handler(route: ChannelAPI.pay.description) { server, node, request in
            try server.pay(request.input(of: ChannelAPI.pay), request.responder, &node)
        },
        Handler(route: ChannelAPI.events.description) { server, _, request in
            try server.subscribe(request.responder, after: request.lastEvent)
        },
        handler(ChannelAPI.status) { server, node, _ in
            server.reports.status(of: node, gasSpent: server.gasSpent, problems: server.problems)
        },
        handler(ChannelAPI.open, spendingUnder: { $0.id }) { server, node, input in
            guard try !server.watchtowers.contains(server.party(input.partner)) else { throw ChannelRefusal.wrongRole }
            return try server.change(.open, with: input.partner, (input.deposit, input.id), &node)
        },
        handler(ChannelAPI.deposit, spendingUnder: { $0.1.id }) { server, node, input in
            try server.change(.deposit, with: input.0, input.1, &node)
        },
        handler(ChannelAPI.withdraw) { server, node, input in
            try server.change(.withdraw, with: input.0, input.1, &node)
        },
        handler(ChannelAPI.close) { server, node, input in
            try server.change(input.1.force ? .forcedClose : .close, with: input.0, (0, input.1.id), &node)
        },
        handler(ChannelAPI.withdrawal) { _, node, id in
            guard let status = node.withdrawal(id) else { throw ChannelAPI.notFound("withdrawal") }
            return status
        },
        handler(ChannelAPI.payment) { server, node, id in
            guard let payment = node.payment(id) else { throw ChannelAPI.notFound("payment") }
            return server.reports.payment(payment)
        },
        handler(ChannelAPI.createInvoice) { server, node, input in
            let invoice: ChannelInvoice = try node.createInvoice(
                .random(in: InvoiceCode.invoiceIdentifiers), amount: input.amount, memo: input.memo)
            return server.reports.invoice(invoice, of: node)
        },
        handler(ChannelAPI.invoice) { server, node, id in
            guard let invoice = node.invoice(id) else { throw ChannelAPI.notFound("invoice") }
            return server.reports.invoice(invoice, of: node)
        },
        handler(ChannelAPI.fault) { server, node, request in try server.inject(request, &node) },
        handler(ChannelAPI.description) { _, _, _ in ChannelAPI.openAPI },
    ]

    /// Makes the handler of a route whose result is known at once.
    ///
    /// - Parameter id: Set if the route spends from the account. A repeated request does not, and must not be refused.
    private static func handler<Input, Value>(
        _ route: Route<Input, Value>, spendingUnder id: (@Sendable (Input) -> UInt64?)? = nil,
        _ body: @escaping @Sendable (ChannelServer, inout ChannelNode, Input) throws -> Value
    ) -> Handler {
        let status: HTTPResponseStatus = .init(statusCode: route.description.defaultStatus)
        let spends: @Sendable (inout ChannelNode, ServiceRequest) -> Bool = { node, request in
            // `perform` refuses a malformed request.
            guard let id, let input = try? request.input(of: route) else { return false }
            return id(input).map { !node.hasAccepted($0) } ?? true
        }
        return Handler(route: route.description, spends: spends) { server, node, request in
            let value: Value = try body(server, &node, request.input(of: route))
            server.responses.append((request.responder, status, route.result.write(value)))
        }
    }

    mutating func handle(_ request: ServiceRequest, with handler: Handler, _ node: inout ChannelNode) {
        guard handler.spends(&node, request) else { return perform(request, with: handler, &node) }
        if !funding.add(FundingQueue.Entry(handler: handler, request: request)) {
            refuse(request, ChannelRefusal.limitReached(FundingQueue.countMax))
        }
    }

    /// - Parameter start: When the reading of the chain began that the node has just observed.
    mutating func resumeFunding(readSince start: ContinuousClock.Instant, _ node: inout ChannelNode) {
        for entry in funding.take(arrivedBefore: start) { perform(entry.request, with: entry.handler, &node) }
    }

    private mutating func perform(_ request: ServiceRequest, with handler: Handler, _ node: inout ChannelNode) {
        do { try handler.perform(&self, &node, request) } catch { refuse(request, error) }
    }

    private mutating func refuse(_ request: ServiceRequest, _ error: any Error) {
        let refusal: ServiceRefusal = .init(error)
        responses.append((request.responder, refusal.status, refusal.json))
    }

    private func party(_ text: String) throws -> Address {
        guard let address = account(named: text.lowercased()) ?? (try? Address(hex: text)) else {
            let known = names.values.sorted().joined(separator: ", ")
            throw ServiceRefusal(.badRequest, "unknownNode", "expected an address or one of \(known)")
        }
        return address
    }

    private func change(
        _ kind: ChannelRequest.Kind, with name: String, _ terms: ChannelAPI.Amount, _ node: inout ChannelNode
    ) throws -> ChannelReport? {
        let partner: Address = try party(name)
        try node.perform(ChannelRequest(kind, partner: partner, amount: terms.amount), id: terms.id)
        return node.book.index(with: partner).map { reports.channel($0, of: node) }
    }

    private func inject(_ request: ChannelAPI.FaultRequest, _ node: inout ChannelNode) throws -> ChannelAPI.FaultResult
    {
        guard allowsFaults || request.fault == .none else {
            throw ServiceRefusal(.conflict, "faultsDisabled", "this network does not allow fault injection")
        }
        guard request.fault == .jam else {
            node.misbehave(ChannelMisbehavior(rawValue: request.fault.rawValue))
            return (request.fault, nil)
        }
        guard let hub = request.hub, let target = request.target else {
            throw JSONMismatch("expected a hub and a target")
        }
        return (.jam, node.jam(try party(hub), toward: try party(target)))
    }

    private mutating func pay(_ request: PaymentRequest, _ responder: ClientResponder, _ node: inout ChannelNode) throws
    {
        let terms: InvoiceCode
        switch (request.invoice, request.target, request.amount, request.id) {
        case (let invoice?, nil, nil, nil):
            guard let code = InvoiceCode(invoice) else {
                throw JSONMismatch(
                    expected: "klay:ADDRESS?amount=PEB&id=NUMBER", found: .string(invoice), at: "invoice")
            }
            terms = code
        case (nil, let target?, let amount?, let id):
            terms = InvoiceCode(target: try party(target), amount: amount, id: id ?? RequestID.random)
        default: throw JSONMismatch("expected either an invoice, or a target and an amount")
        }
        let payment = try node.pay(
            terms.target, amount: terms.amount, id: terms.id,
            isForInvoice: request.invoice != nil || InvoiceCode.invoiceIdentifiers.contains(terms.id),
            via: request.via.map { try party($0) })
        guard payment.status == .pending else {
            return responses.append((responder, .ok, ChannelAPI.pay.result.write(reports.payment(payment))))
        }
        waits[payment.id, default: []].append((responder, .now))
    }

    private mutating func subscribe(_ responder: ClientResponder, after last: UInt64?) throws {
        guard streams.count < Self.streamsMax else { throw ChannelRefusal.limitReached(Self.streamsMax) }
        responder.beginStream()
        if responder.stream(last.map(reports.streamText(after:)) ?? ":\n\n") { streams.append(responder) }
    }

    // MARK: After a write

    mutating func publish(_ events: [ChannelEvent], _ node: inout ChannelNode) {
        var text = ""
        for event in events {
            let record = reports.record(event, at: UInt64(Date().timeIntervalSince1970 * 1_000))
            if record.isNotable { log(event.text(naming: reports.name(of:))) }
            if !streams.isEmpty { text += reports.streamText(of: record) }
            guard event.kind == .paymentSucceeded || event.kind == .paymentFailed, let id = event.payment else {
                continue
            }
            endWaits(for: id, &node) { _ in true }
        }
        if !text.isEmpty { streams.removeAll { !$0.stream(text) } }
        // A response can make the connection deliver its next request, which must not run inside this call.
        let due = responses
        responses = []
        due.first?.responder.later { for (responder, status, body) in due { responder.respond(status, body) } }
    }

    mutating func expireWaits(_ node: inout ChannelNode) {
        for entry in funding.take(arrivedBefore: .now - FundingQueue.timeout) {
            refuse(entry.request, ChannelRefusal.chainUnavailable)
        }
        let limit = ContinuousClock.now - Self.paymentWait
        for (id, waiting) in waits where waiting[0].since <= limit { endWaits(for: id, &node) { $0 <= limit } }
    }

    private mutating func endWaits(
        for id: UInt64, _ node: inout ChannelNode, where isDue: (ContinuousClock.Instant) -> Bool
    ) {
        guard let waiting = waits.removeValue(forKey: id), let payment = node.payment(id) else { return }
        let status: HTTPResponseStatus = [.succeeded: .ok, .failed: .unprocessableEntity][payment.status] ?? .accepted
        for wait in waiting {
            if isDue(wait.since) {
                responses.append((wait.responder, status, ChannelAPI.pay.result.write(reports.payment(payment))))
            } else {
                waits[id, default: []].append(wait)
            }
        }
    }
}
