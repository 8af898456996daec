import ChainClient
import DebugRPC
package import JSON
import Primitives
package import RPCServer

/// A call of a wrapped method, which the wrapper can pass on to the original body.
package struct WrappedCall: Sendable {
    package var arguments: Arguments
    fileprivate let body: @Sendable (Arguments, inout JSONWriter) async throws(RPCError) -> Void

    package func forward() async throws(RPCError) -> JSONValue {
        var writer: JSONWriter = .init()
        try await body(arguments, &writer)
        return writer.finishedValue()
    }
}

extension RPCMethod {
    /// The same row, answered by `wrapper`. A method that does not ask the node stays as it is.
    package func wrapped(_ wrapper: @escaping @Sendable (WrappedCall) async throws -> JSONValue) -> RPCMethod {
        guard case .asking(let inner) = body else { return self }
        return replacing(
            .asking { arguments, writer throws(RPCError) in
                do { writer.value(try await wrapper(WrappedCall(arguments: arguments, body: inner))) } catch {
                    throw error as? RPCError ?? .server(error.readableDescription)
                }
            })
    }
}
