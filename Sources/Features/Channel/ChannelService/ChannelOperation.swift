import JSON
import ServiceHost

/// The operations of a channel node's HTTP API. Its OpenAPI description is generated from them.
enum ChannelOperation: String, CaseIterable {
    case status, events, open, deposit, withdraw, close, pay, payment, createInvoice, invoice, fault, description

    /// A field of a request's body.
    struct Field {
        let name: String
        let schema: JSONValue
        var isRequired = true
    }

    /// The method, and the path with at most one parameter.
    var route: (method: String, path: String) {
        switch self {
        case .status: ("GET", "/v1/status")
        case .events: ("GET", "/v1/events")
        case .open: ("POST", "/v1/channels")
        case .deposit: ("POST", "/v1/channels/{partner}/deposit")
        case .withdraw: ("POST", "/v1/channels/{partner}/withdraw")
        case .close: ("POST", "/v1/channels/{partner}/close")
        case .pay: ("POST", "/v1/payments")
        case .payment: ("GET", "/v1/payments/{id}")
        case .createInvoice: ("POST", "/v1/invoices")
        case .invoice: ("GET", "/v1/invoices/{id}")
        case .fault: ("POST", "/v1/faults")
        case .description: ("GET", "/openapi.json")
        }
    }

    private static let paths: [[Substring]] = allCases.map { $0.route.path.split(separator: "/") }

    /// The operation of a request, and the value of its path's parameter.
    static func matching(_ request: ServiceRequest) -> (operation: ChannelOperation, parameter: String)? {
        for (operation, path) in zip(allCases, paths) where path.count == request.path.count {
            let differing = zip(path, request.path).filter { $0 != $1 || $0.hasPrefix("{") }
            guard operation.route.method == request.method, differing.allSatisfy({ $0.0.hasPrefix("{") }) else {
                continue
            }
            return (operation, differing.first.map { String($0.1) } ?? "")
        }
        return nil
    }

    private static let amount: JSONValue = [
        "type": "string", "description": "In peb as decimal digits, or in KLAY with the unit, such as \"0.25 KLAY\".",
    ]
    private static let party: JSONValue = [
        "type": "string", "description": "The name of a channel node, or an address.",
    ]
    private static let identifier: JSONValue = [
        "type": "integer", "minimum": 1, "maximum": .integer(InvoiceCode.identifiers.upperBound),
    ]
    private static let text: JSONValue = ["type": "string"]

    var fields: [Field] {
        func optional(_ name: String, _ schema: JSONValue) -> Field {
            Field(name: name, schema: schema, isRequired: false)
        }
        let amount = Field(name: "amount", schema: Self.amount)
        return switch self {
        case .open: [Field(name: "partner", schema: Self.party), optional("deposit", Self.amount)]
        case .deposit, .withdraw: [amount]
        case .close: [optional("force", ["type": "boolean"])]
        case .pay:
            [
                optional("invoice", Self.text), optional("target", Self.party), optional("amount", Self.amount),
                optional("id", Self.identifier), optional("via", Self.party),
            ]
        case .createInvoice: [amount, optional("memo", Self.text)]
        case .fault:
            [
                Field(name: "fault", schema: ["enum": ["withhold-secret", "disappear", "jam", "none"]]),
                optional("hub", Self.party), optional("target", Self.party),
            ]
        case .status, .events, .payment, .invoice, .description: []
        }
    }

    private var summary: String {
        switch self {
        case .status: "The node, its channels, its latest events and its health findings."
        case .events: "Server-sent events. With Last-Event-ID, the stream starts after that event if it is still kept."
        case .open: "Opens a channel. The node does so in the background, and the status shows the result."
        case .deposit: "Adds to the node's deposit, in the background."
        case .withdraw: "Takes KLAY out of an open channel, in the background. The partner must be online."
        case .close:
            "Closes a channel and has it paid out, in the background. Without force, the partner must be online."
        case .pay:
            "Pays an invoice, or a target and an amount. A request with the id of an earlier one never pays twice."
        case .payment: "A payment of this node."
        case .createInvoice: "Creates an invoice."
        case .invoice: "An invoice of this node, and who has paid it."
        case .fault: "Makes the node misbehave, if the network allows fault injection."
        case .description: "This description."
        }
    }

    private var responses: [String: JSONValue] {
        let schemas: [(status: String, meaning: String, schema: String)] =
            switch self {
            case .status: [("200", "The status.", "Status")]
            case .open, .deposit, .withdraw, .close: [("202", "The request is stored.", "Channel")]
            case .pay:
                [
                    ("200", "It has succeeded.", "Payment"),
                    ("202", "It is still pending after 30 seconds.", "Payment"),
                    ("422", "It has failed, and nothing was paid.", "Payment"),
                ]
            case .payment: [("200", "The payment.", "Payment")]
            case .createInvoice, .invoice: [("200", "The invoice.", "Invoice")]
            case .events, .fault, .description: []
            }
        var responses: [String: JSONValue] = schemas.isEmpty ? ["200": ["description": "Success."]] : [:]
        for (status, meaning, schema) in schemas + [
            ("default", "The request was refused, and changed nothing.", "Error")
        ] {
            responses[status] = ["description": .string(meaning), "content": Self.content(Self.reference(schema))]
        }
        return responses
    }

    private static func reference(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }
    private static func content(_ schema: JSONValue) -> JSONValue { ["application/json": ["schema": schema]] }

    private static func object(_ properties: [String: JSONValue], required: [String]? = nil) -> JSONValue {
        [
            "type": "object", "properties": .object(properties),
            "required": .array((required ?? properties.keys.sorted()).map(JSONValue.string)),
        ]
    }

    private static var schemas: JSONValue {
        let (flag, number): (JSONValue, JSONValue) = (["type": "boolean"], ["type": "integer"])
        let peb: JSONValue = ["type": "string", "pattern": "^-?[0-9]+$", "description": "In peb."]
        func list(_ item: JSONValue) -> JSONValue { ["type": "array", "items": item] }
        func choice(_ names: [String]) -> JSONValue { ["enum": .array(names.map(JSONValue.string))] }
        let failure = object(["hop": party, "reason": text, "message": text])
        return [
            "Error": object(["error": object(["code": text, "message": text])]),
            "Payment": object([
                "id": identifier, "status": choice(["pending", "succeeded", "failed"]), "target": party, "amount": peb,
                "fee": peb, "route": list(party), "failures": list(failure),
            ]),
            "Invoice": object([
                "id": identifier, "invoice": text, "amount": peb, "memo": text, "paid": flag,
                "payer": ["type": ["string", "null"]],
            ]),
            "Channel": object([
                "id": text, "partner": party, "state": choice(ChannelReports.states), "usable": flag, "deposit": peb,
                "partnerDeposit": peb, "withdrawn": peb, "spendable": peb, "receivable": peb, "locked": peb, "net": peb,
                "locks": number, "nonce": number, "partnerNonce": number, "pending": flag, "logLost": flag,
                "synced": flag,
                "shortfall": peb, "protected": ["type": ["boolean", "null"]],
            ]),
            "Event": object(
                [
                    "id": number, "time": number, "kind": text, "message": text, "peer": party, "client": party,
                    "amount": peb, "fee": peb, "payment": number, "hop": party, "reason": text,
                ], required: ["id", "time", "kind", "message"]),
            "Status": object([
                "name": text, "role": text, "account": text, "tokenNetwork": text, "block": number, "ready": flag,
                "balance": peb, "wrapped": peb, "gasSpent": peb, "peers": list(party), "watched": number,
                "pendingPayments": number, "counts": ["type": "object"], "channels": list(reference("Channel")),
                "events": list(reference("Event")), "payments": list(reference("Event")),
                "findings": list(["type": "object"]), "blocksNeeded": number,
            ]),
        ]
    }

    static var openAPI: JSONValue {
        var paths: [String: JSONValue] = [:]
        for operation in allCases {
            let (route, fields) = (operation.route, operation.fields)
            var entry: [String: JSONValue] = [
                "operationId": .string(operation.rawValue), "summary": .string(operation.summary),
                "responses": .object(operation.responses),
            ]
            if let name = route.path.split(separator: "/").first(where: { $0.hasPrefix("{") })?.dropFirst().dropLast() {
                entry["parameters"] = [
                    [
                        "name": .string(String(name)), "in": "path", "required": true,
                        "schema": name == "id" ? identifier : party,
                    ]
                ]
            }
            if !fields.isEmpty {
                let properties = Dictionary(uniqueKeysWithValues: fields.map { ($0.name, $0.schema) })
                entry["requestBody"] = [
                    "content": content(object(properties, required: fields.filter(\.isRequired).map(\.name)))
                ]
            }
            paths[route.path] = .object([route.method.lowercased(): .object(entry)])
        }
        return [
            "openapi": "3.1.0", "info": ["title": "Firetower channel node", "version": "1"], "paths": .object(paths),
            "components": ["schemas": schemas],
        ]
    }
}
