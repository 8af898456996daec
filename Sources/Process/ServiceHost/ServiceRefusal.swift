import ChainAccess
import ChainClient
import Configuration
package import JSON
package import NIOHTTP1
import Primitives

/// An error of a feature that has its own code in the HTTP API.
package protocol RefusalConvertible: Error {
    var refusal: ServiceRefusal { get }
}

/// The response to a request that has changed nothing.
package struct ServiceRefusal: Error, JSONDocument {
    /// It is not part of the document.
    package let status: HTTPResponseStatus
    package private(set) var code, message: String

    private static let blank: ServiceRefusal = .init(.badRequest, "", "")
    private static let reason: JSONFormat<ServiceRefusal> = .object("RefusalReason", blank: blank) {
        $0.required("code", \.code, .string)
        $0.required("message", \.message, .string)
    }
    package static let format: JSONFormat<ServiceRefusal> = .object("ServiceRefusal", blank: blank) {
        $0.required("error", \.self, reason)
    }

    package init(_ status: HTTPResponseStatus, _ code: String, _ message: String) {
        (self.status, self.code, self.message) = (status, code, message)
    }

    package init(_ error: any Error) {
        switch error {
        case let refusal as ServiceRefusal: self = refusal
        case let error as any RefusalConvertible: self = error.refusal
        case let error as ChainError: self.init(.serviceUnavailable, "chainUnavailable", error.description)
        case let mismatch as JSONMismatch: self.init(ConfigurationError(mismatch, file: "the request"))
        default: self.init(.badRequest, "invalidRequest", error.readableDescription)
        }
    }

    package static func unknownOperation(_ hint: String) -> ServiceRefusal {
        .init(.notFound, "unknownOperation", hint)
    }
}
