import Primitives
package import Providers

/// A failed call to somebody else's node.
package struct ProviderError: Error, Sendable, CustomStringConvertible {
    package let cause: ProviderTrouble
    package let description: String
    /// Nil if the node gave no error of JSON-RPC.
    package let refusal: RPCRefusal?
    package let retryAfter: Duration?

    package init(_ cause: ProviderTrouble, _ description: String, retryAfter: Duration? = nil) {
        (self.cause, self.description, refusal, self.retryAfter) = (cause, description, nil, retryAfter)
    }

    package init(_ refusal: RPCRefusal) {
        cause = ProviderTrouble(code: refusal.code, message: refusal.message)
        (description, self.refusal, retryAfter) = (refusal.description, refusal, nil)
    }

    package init(_ error: RPCClientError) {
        switch error {
        case .refused(let refusal): self.init(refusal)
        case .busy(_, let code, let pause):
            self.init(ProviderTrouble(status: code), error.description, retryAfter: pause)
        case .httpStatus(_, let code): self.init(ProviderTrouble(status: code), error.description)
        case .answerTooLarge: self.init(.other, error.description)
        case .unreachable, .timedOut, .closed, .malformed: self.init(.temporary, error.description)
        }
    }
}
