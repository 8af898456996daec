package import JSON

// Rows for declared methods. `RPCMethod.Body` explains where each kind of body runs. A method that streams its result
// uses `RPCMethod(declaration.description, body)` and `Arguments.parameters(of:)` instead.
extension RPCMethod {
    package static func immediate<Parameters, Value>(
        _ method: MethodDeclaration<Parameters, Value>,
        _ body: @escaping @Sendable (Parameters) throws(RPCError) -> Value
    ) -> RPCMethod {
        RPCMethod(
            method.description,
            .immediate { arguments, writer throws(RPCError) in
                writer.value(method.result.write(try body(arguments.parameters(of: method))))
            })
    }

    package static func reading<Parameters, Value>(
        _ method: MethodDeclaration<Parameters, Value>,
        _ body: @escaping @Sendable (Parameters) throws(RPCError) -> Value
    ) -> RPCMethod {
        RPCMethod(
            method.description,
            .reading { arguments, writer throws(RPCError) in
                writer.value(method.result.write(try body(arguments.parameters(of: method))))
            })
    }

    package static func asking<Parameters, Value>(
        _ method: MethodDeclaration<Parameters, Value>,
        _ body: @escaping @Sendable (Parameters) async throws(RPCError) -> Value
    ) -> RPCMethod {
        RPCMethod(
            method.description,
            .asking { arguments, writer throws(RPCError) in
                writer.value(method.result.write(try await body(arguments.parameters(of: method))))
            })
    }
}

extension Arguments {
    package func parameters<Parameters, Value>(
        of method: MethodDeclaration<Parameters, Value>
    ) throws(RPCError) -> Parameters {
        do { return try method.readParameters(values) } catch {
            throw .invalidArgument(error.index, error.mismatch.description)
        }
    }
}
