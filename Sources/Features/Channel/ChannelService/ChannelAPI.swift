package import ChannelAgents
import Configuration
import JSON
import NIOHTTP1
package import Primitives
package import ServiceHost

/// The routes of a channel node's HTTP API. A partner, hub or target is the name of a channel node, or an address.
package enum ChannelAPI {
    package static let status: Route<Void, ChannelStatus> = ServiceAPI.status(
        "The node, its channels, its latest events and its health findings.", ChannelStatus.format)

    static let events: Route<Void, Void> = .init(
        "events", get: "/v1/events",
        "Server-sent events. With Last-Event-ID, the stream starts after that event if it is still kept.", result: .null
    )

    package static let open: Route<(partner: String, deposit: UInt256, id: UInt64?), ChannelReport?> = .init(
        "open", post: "/v1/channels",
        "Opens a channel. The node does so in the background, and the status shows the result.",
        body: .settings("ChannelOpening", blank: ("", 0, nil)) {
            $0.required("partner", \.partner, .party)
            $0.sparse("deposit", \.deposit, .requestedAmount)
            $0.optional("id", \.id, RequestID.format)
        }, result: changed
    ).responding(stored)

    package typealias Amount = (amount: UInt256, id: UInt64?)

    package static let deposit: Route<(String, Amount), ChannelReport?> = change(
        "deposit", "Adds to the node's deposit, in the background.", amount)

    package static let withdraw: Route<(String, Amount), ChannelReport?> = change(
        "withdraw", "Takes KLAY out of an open channel, in the background. The partner must be online.", amount)

    package static let close: Route<(String, (force: Bool, id: UInt64?)), ChannelReport?> = change(
        "close", "Closes a channel and has it paid out, in the background. Without force, the partner must be online.",
        .settings("ChannelClosing", blank: (false, nil)) {
            $0.sparse("force", \.force, .bool)
            $0.optional("id", \.id, RequestID.format)
        })

    package static let withdrawal: Route<UInt64, WithdrawalStatus> = .init(
        "withdrawal", get: "/v1/withdrawals/{id}", "The status of a withdrawal that was requested with an id.",
        parameter: id,
        otherwise: notFound("withdrawal"),
        result: .object("ChannelWithdrawalStatus", blank: .pending) { $0.required("status", \.self, .choice) }
    ).responding([200: "The status."])

    package static let pay: Route<PaymentRequest, PaymentReport> = .init(
        "pay", post: "/v1/payments",
        "Pays an invoice, or a target and an amount. A request with the id of an earlier one never pays twice.",
        body: PaymentRequest.format, result: PaymentReport.format
    ).responding([
        200: "It has succeeded.", 202: "It is still pending after 30 seconds.",
        422: "It has failed, and nothing was paid.",
    ])

    package static let payment: Route<UInt64, PaymentReport> = .init(
        "payment", get: "/v1/payments/{id}", "A payment of this node.", parameter: id, otherwise: notFound("payment"),
        result: PaymentReport.format
    ).responding([200: "The payment."])

    package static let createInvoice: Route<(amount: UInt256, memo: String), InvoiceReport> = .init(
        "createInvoice", post: "/v1/invoices", "Creates an invoice.",
        body: .settings("InvoiceRequest", blank: (0, "")) {
            $0.required("amount", \.amount, .requestedAmount)
            $0.sparse("memo", \.memo, .string)
        }, result: InvoiceReport.format
    ).responding([200: "The invoice."])

    package static let invoice: Route<UInt64, InvoiceReport> = .init(
        "invoice", get: "/v1/invoices/{id}", "An invoice of this node, and who has paid it.", parameter: id,
        otherwise: notFound("invoice"), result: InvoiceReport.format
    ).responding([200: "The invoice."])

    package enum Fault: String, CaseIterable, Sendable {
        case withholdSecret = "withhold-secret"
        case disappear, jam, none
    }

    /// Only a jam has a hub, a target and a number of locks.
    package typealias FaultRequest = (fault: Fault, hub: String?, target: String?)
    package typealias FaultResult = (fault: Fault, locks: Int?)

    package static let fault: Route<FaultRequest, FaultResult> = ServiceAPI.fault(
        .settings("ChannelFaultRequest", blank: (.none, nil, nil)) {
            // Clients may send null for the fields that a fault does not use.
            $0.options = []
            $0.required("fault", \.fault, .choice)
            $0.optional("hub", \.hub, .party)
            $0.optional("target", \.target, .party)
        },
        result: .object("ChannelFaultResult", blank: (.none, nil)) {
            $0.required("fault", \.fault, .choice)
            $0.optional("locks", \.locks, .integer)
        })

    static let description: Route<Void, JSONValue> = .init(
        "description", get: "/openapi.json", "This description.", result: .any)

    static let openAPI: JSONValue = OpenAPI(schemas: [
        "Status": ChannelStatus.format.schema, "Channel": ChannelReport.format.schema,
        "Payment": PaymentReport.format.schema, "Invoice": InvoiceReport.format.schema,
        "Event": ChannelEventReport.format.schema,
    ]).document(title: "Firetower channel node", routes: ChannelServer.handlers.map(\.route))

    static func notFound(_ noun: String) -> ServiceRefusal {
        ServiceRefusal(.notFound, "notFound", "this node has no \(noun) with that id")
    }

    private static let stored: [Int: String] = [
        202: "The request is stored. One with the id of an earlier one changes nothing."
    ]
    private static let id: JSONFormat<UInt64> = .pathNumber.described(as: "an id", schema: RequestID.format.schema)
    private static let changed: JSONFormat<ChannelReport?> = .nullable(ChannelReport.format)
        .described(as: "a channel", schema: ChannelReport.format.schema)
    private static let amount: JSONFormat<Amount> = .settings("ChannelAmount", blank: (0, nil)) {
        $0.required("amount", \.amount, .requestedAmount)
        $0.optional("id", \.id, RequestID.format)
    }

    private static func change<Body: Sendable>(
        _ id: String, _ summary: String, _ body: JSONFormat<Body>
    ) -> Route<(String, Body), ChannelReport?> {
        Route(id, post: "/v1/channels/{partner}/\(id)", summary, parameter: .party, body: body, result: changed)
            .responding(stored)
    }
}

/// It has either an invoice, or a target and an amount.
package struct PaymentRequest: Sendable {
    var invoice, target, via: String?
    var amount: UInt256?
    var id: UInt64?

    static let format: JSONFormat<PaymentRequest> = .settings("ChannelPaymentRequest", blank: .init()) {
        $0.optional("invoice", \.invoice, .string)
        $0.optional("target", \.target, .party)
        $0.optional("amount", \.amount, .requestedAmount)
        $0.optional("id", \.id, RequestID.format)
        $0.optional("via", \.via, .party)
    }

    package static func invoice(_ code: String) -> PaymentRequest { PaymentRequest(invoice: code) }

    package static func amount(_ amount: UInt256, to target: String, id: UInt64? = nil, via: String? = nil)
        -> PaymentRequest
    {
        PaymentRequest(target: target, via: via, amount: amount, id: id)
    }
}

extension JSONFormat<String> {
    static let party: JSONFormat<String> = string.described(
        as: string.expected, schema: ["type": "string", "description": "The name of a channel node, or an address."])
}

extension JSONFormat<UInt256> {
    static let peb: JSONFormat<UInt256> = decimal.described(as: decimal.expected, schema: NetAmount.format.schema)
    fileprivate static let requestedAmount: JSONFormat<UInt256> = amount.described(
        as: amount.expected,
        schema: [
            "type": "string",
            "description": "In peb as decimal digits, or in KLAY with the unit, such as \"0.25 KLAY\".",
        ])
}
