package import ChainAccess
import Configuration
import Coordination
package import JSON
import NodeAPI
package import Primitives

/// The routes that every service has.
package enum ServiceAPI {
    /// Every status includes a `ServiceIdentity`, and a `ServiceHealth` once the service has started.
    package static func status<Status>(
        _ summary: String, _ format: JSONFormat<Status>
    ) -> Route<Void, Status> {
        Route("status", get: "/v1/status", summary, result: format).responding([200: "The status."])
    }

    package static func fault<Fault, Value>(_ body: JSONFormat<Fault>, result: JSONFormat<Value>) -> Route<Fault, Value>
    {
        Route(
            "fault", post: "/v1/faults", "Makes the node misbehave, if the network allows fault injection.", body: body,
            result: result)
    }

    /// The fault route as all services understand it: `noFault` ends an injected fault.
    package static let namedFault: Route<String, Void> = fault(
        .object("ServiceFault", blank: "") { $0.required("fault", \.self, .string) }, result: .emptyObject)
    package static let noFault: String = "none"

    static let anyStatus: Route<Void, JSONValue> = status("The status of any kind of service.", .any)
    static let position: Route<PositionRequest, PositionReport> = .init(
        "position", post: "/v1/position", "Reports whether the service has reached a position on its chain.",
        body: PositionRequest.format, result: PositionReport.format)
}

extension JSONFormat<Void> {
    package static let emptyObject: JSONFormat<Void> = .object("EmptyObject", blank: ()) { _ in }
}

extension JSONFormat<UInt64> {
    package static let pathNumber: JSONFormat<UInt64> = .text("a number", parse: { UInt64($0) }, write: { String($0) })
}

extension JSONFormat<Address> {
    /// It is read as people write it, and written in lower case.
    package static let serviceAccount: JSONFormat<Address> = .init(
        checksummedAddress.expected, schema: JSONSchema.address, read: checksummedAddress.read, write: address.write)
}

package struct ServiceIdentity: JSONDocument {
    package var name, role: String
    package var account: Address

    package static let blank: ServiceIdentity = .init(name: "", role: "", account: .zero)
    package static let format: JSONFormat<ServiceIdentity> = .object("ServiceIdentity", blank: blank) {
        $0.required("name", \.name, .string)
        $0.required("role", \.role, .string)
        $0.required("account", \.account, .address)
    }

    package init(name: String, role: String, account: Address) {
        (self.name, self.role, self.account) = (name, role, account)
    }
}

/// A service that is still starting leaves these fields out, and is not ready.
package struct ServiceHealth: JSONDocument {
    package var isReady: Bool
    package var findings: [ServiceFinding]

    package static let starting: ServiceHealth = .init(isReady: false, findings: [])
    package static let format: JSONFormat<ServiceHealth> = .object("ServiceHealth", blank: starting) {
        $0.defaulted("ready", \.isReady, .bool)
        $0.defaulted(
            "findings", \.findings, .array(ServiceFinding.format.described(as: "a finding", schema: JSONSchema.object)))
    }
    /// The status field of a service that can wait for a payout.
    package static let blocksNeeded: JSONFormat<UInt64> = .object("PayoutWait", blank: 0) {
        $0.defaulted("blocksNeeded", \.self, .integer)
    }

    package init(isReady: Bool, findings: [ServiceFinding]) { (self.isReady, self.findings) = (isReady, findings) }
}

/// A problem of a service, which becomes part of the network's health.
package struct ServiceFinding: JSONDocument {
    package var code, message, advice: String

    package static let format: JSONFormat<ServiceFinding> = .object("ServiceFinding", blank: .init("", "", "")) {
        $0.required("code", \.code, .string)
        $0.required("message", \.message, .string)
        $0.required("advice", \.advice, .string)
    }

    package init(_ code: String, _ message: String, _ advice: String) {
        (self.code, self.message, self.advice) = (code, message, advice)
    }
}

extension ServiceKind {
    /// The health findings for `CallScheduler.problems`.
    package func findings(blockedBy problems: [InclusionObstacle]) -> [ServiceFinding] {
        problems.map {
            ServiceFinding(
                "\(name).blocked", "the node cannot send its transactions: \($0.message)",
                $0.advice ?? "See `firetower status`.")
        }
    }

    package func chainUnavailable(stopping work: String) -> ServiceFinding {
        ServiceFinding(
            "\(name).chainUnavailable", "the node cannot read the chain, or that has a proven fault",
            "It makes no \(work) until the chain can be used again.")
    }
}
