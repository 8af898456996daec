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
struct ChannelAPI {
    private struct Refusal: Error {
        let status: HTTPResponseStatus
        let code, message: String
    }

    var gasSpent: UInt256 = 0
    var problems: [String] = []
    var watchtowers: Set<Address> = []
    private let allowsFaults: Bool
    private var reports: ChannelReports
    private let log: @Sendable (String) -> Void
    /// They are sent once the changes that they report are stored.
    private var responses: [(responder: ServiceResponder, status: HTTPResponseStatus, body: JSONValue)] = []
    /// By payment.
    private var waits: [UInt64: [(responder: ServiceResponder, since: ContinuousClock.Instant)]] = [:]
    private var funding: FundingQueue = FundingQueue()
    private var streams: [ServiceResponder] = []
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

    mutating func handle(_ request: ServiceRequest, _ responder: ServiceResponder, _ node: inout ChannelNode) {
        guard let (operation, parameter) = ChannelOperation.matching(request) else {
            return refuse(responder, .notFound, "unknownOperation", "see GET /openapi.json for the operations")
        }
        guard operation == .open || operation == .deposit else {
            return perform(operation, parameter, request, responder, &node)
        }
        let entry = FundingQueue.Entry(
            operation: operation, parameter: parameter, request: request, responder: responder)
        if !funding.add(entry) { refuse(responder, .limitReached(FundingQueue.countMax)) }
    }

    /// - Parameter start: When the reading of the chain began that the node has just observed.
    mutating func resumeFunding(readSince start: ContinuousClock.Instant, _ node: inout ChannelNode) {
        for entry in funding.take(arrivedBefore: start) {
            perform(entry.operation, entry.parameter, entry.request, entry.responder, &node)
        }
    }

    private mutating func perform(
        _ operation: ChannelOperation, _ parameter: String, _ request: ServiceRequest, _ responder: ServiceResponder,
        _ node: inout ChannelNode
    ) {
        do {
            let document: JSONValue =
                request.body.isEmpty ? [:] : try JSONValue(parsing: request.body, file: "the request")
            let body = JSONField(document, file: "the request")
            try body.object(operation.fields.map(\.name))
            switch operation {
            case .events: try subscribe(responder, after: request.lastEvent)
            case .pay: try pay(body, responder, &node)
            case .open, .deposit, .withdraw, .close:
                responses.append((responder, .accepted, try change(operation, of: parameter, body, &node)))
            default: responses.append((responder, .ok, try answer(operation, parameter, body, &node)))
            }
        } catch let refusal as Refusal {
            refuse(responder, refusal.status, refusal.code, refusal.message)
        } catch let refusal as ChannelRefusal {
            refuse(responder, refusal)
        } catch {
            refuse(responder, .badRequest, "invalidRequest", error.readableDescription)
        }
    }

    private mutating func refuse(_ responder: ServiceResponder, _ refusal: ChannelRefusal) {
        refuse(responder, refusal.status, String("\(refusal)".prefix { $0 != "(" }), refusal.message)
    }

    private mutating func refuse(
        _ responder: ServiceResponder, _ status: HTTPResponseStatus, _ code: String, _ message: String
    ) {
        responses.append((responder, status, .refusal(code, message)))
    }

    private func party(_ text: String) throws -> Address {
        guard let address = account(named: text.lowercased()) ?? (try? Address(hex: text)) else {
            let known = names.values.sorted().joined(separator: ", ")
            throw Refusal(status: .badRequest, code: "unknownNode", message: "expected an address or one of \(known)")
        }
        return address
    }

    private func change(
        _ operation: ChannelOperation, of parameter: String, _ body: JSONField, _ node: inout ChannelNode
    ) throws -> JSONValue {
        let partner = try party(operation == .open ? body["partner"].string() : parameter)
        guard operation != .open || !watchtowers.contains(partner) else { throw ChannelRefusal.wrongRole }
        switch operation {
        case .open: try node.open(with: partner, deposit: body["deposit"].present?.amount() ?? 0)
        case .deposit: try node.deposit(body["amount"].amount(), with: partner)
        case .withdraw: try node.withdraw(body["amount"].amount(), from: partner)
        default: try node.close(with: partner, force: body["force"].present?.bool() ?? false)
        }
        return node.book.index(with: partner).map { reports.channel($0, of: node) } ?? .null
    }

    private func answer(
        _ operation: ChannelOperation, _ parameter: String, _ body: JSONField, _ node: inout ChannelNode
    ) throws -> JSONValue {
        let missing = Refusal(
            status: .notFound, code: "notFound", message: "this node has no \(operation) with that id")
        switch operation {
        case .status: return reports.status(of: node, gasSpent: gasSpent, problems: problems)
        case .payment:
            guard let payment = UInt64(parameter).flatMap({ node.payment($0) }) else { throw missing }
            return reports.payment(payment)
        case .invoice:
            guard let invoice = UInt64(parameter).flatMap({ node.invoice($0) }) else { throw missing }
            return reports.invoice(invoice, of: node)
        case .createInvoice:
            let invoice = try node.createInvoice(
                .random(in: InvoiceCode.invoiceIdentifiers), amount: body["amount"].amount(),
                memo: body["memo"].present?.string() ?? "")
            return reports.invoice(invoice, of: node)
        case .fault: return try inject(body, &node)
        default: return ChannelOperation.openAPI
        }
    }

    private func inject(_ body: JSONField, _ node: inout ChannelNode) throws -> JSONValue {
        let name = try body["fault"].string()
        guard allowsFaults || name == "none" else {
            throw Refusal(
                status: .conflict, code: "faultsDisabled", message: "this network does not allow fault injection")
        }
        if name == "jam" {
            let count = node.jam(try party(body["hub"].string()), toward: try party(body["target"].string()))
            return ["fault": .string(name), "locks": .integer(Int64(count))]
        }
        guard name == "none" || ChannelMisbehavior(rawValue: name) != nil else {
            throw body["fault"].fault("\"withhold-secret\", \"disappear\", \"jam\" or \"none\"")
        }
        node.misbehave(ChannelMisbehavior(rawValue: name))
        return ["fault": .string(name)]
    }

    private mutating func pay(_ body: JSONField, _ responder: ServiceResponder, _ node: inout ChannelNode) throws {
        let terms: InvoiceCode
        if let field = body["invoice"].present {
            guard ["target", "amount", "id"].allSatisfy({ body[$0].present == nil }) else {
                throw field.fault("either an invoice, or a target and an amount")
            }
            guard let code = InvoiceCode(try field.string()) else {
                throw field.fault("klay:ADDRESS?amount=PEB&id=NUMBER")
            }
            terms = code
        } else {
            terms = InvoiceCode(
                target: try party(body["target"].string()), amount: try body["amount"].amount(),
                id: try body["id"].present?.unsigned(InvoiceCode.identifiers) ?? InvoiceCode.randomIdentifier)
        }
        let payment = try node.pay(
            terms.target, amount: terms.amount, id: terms.id,
            isForInvoice: body["invoice"].present != nil || InvoiceCode.invoiceIdentifiers.contains(terms.id),
            via: body["via"].present.map { try party($0.string()) })
        guard payment.status == .pending else { return responses.append((responder, .ok, reports.payment(payment))) }
        waits[payment.id, default: []].append((responder, .now))
    }

    private mutating func subscribe(_ responder: ServiceResponder, after last: UInt64?) throws {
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
            refuse(entry.responder, .chainUnavailable)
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
                responses.append((wait.responder, status, reports.payment(payment)))
            } else {
                waits[id, default: []].append(wait)
            }
        }
    }
}
