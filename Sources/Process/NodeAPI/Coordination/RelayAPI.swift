package import JSON

/// The method by which a client that can reach one node reaches all members of its network.
package enum RelayAPI {
    package static let relay: MethodDeclaration<(String, JSONValue, UInt64?), RelayOutcome> = .init(
        NetworkMethod.council_relay,
        "Passes a request or a batch to another node of this network, such as cn2, or shop/cn1 of a child chain. The "
            + "timeout is in milliseconds.",
        .required("node", .textArgument), .required("request", JSONFormat.any.described(as: "request or batch")),
        .optional("timeout", .quantityArgument), result: "object", RelayOutcome.format)
}

/// The other node's response, or why there is none.
package struct RelayOutcome: JSONDocument {
    package enum Failure: String, CaseIterable, Sendable {
        /// The request was not sent. After the other failures, it may have taken effect.
        case unreachable
        case timeout, closed, busy, invalid
    }

    package var response: JSONValue?
    package var failure: Failure?
    package var reason: String = ""

    package init(response: JSONValue?) { self.response = response }
    package init(_ failure: Failure, reason: String) { (self.failure, self.reason) = (failure, reason) }

    package static let format: JSONFormat<Self> = .object("RelayOutcome", blank: Self(response: nil)) { fields in
        fields.optional("response", \.response, .any)
        fields.optional("failure", \.failure, .choice, "Only `unreachable` means that the request was not sent.")
        fields.sparse("reason", \.reason, .string)
    }
}
