package import EthRPC
package import JSON
package import RPCServer
package import ToolProfiles

/// anvil's queries. The cheat codes belong to the drop-in feature.
package func developmentMethods(_ context: RPCContext) -> [RPCMethod] {
    anvilMethods(context) + bundleMethods(context) + anvilLookupMethods(context) + anvilBlobMethods(context)
}

extension ChainQueries {
    /// The tool that the prefix names. `tenderly_` is anvil's. For `evm_`, the tool that the node emulates.
    package func dialect(of method: String) -> ToolProfile {
        if method.hasPrefix("anvil_") || method.hasPrefix("tenderly_") { return .anvil }
        return method.hasPrefix("hardhat_") ? .hardhat : cheatCodes.tool
    }

    /// One method under several names, whose result only confirms it: true in Hardhat's dialect, otherwise null.
    ///
    /// - Parameter trueFor: The names that return true in any dialect.
    package func cheatCode(
        _ methods: [MethodIdentity], _ summary: String, _ parameters: [Parameter] = [], trueFor: [String] = [],
        _ body: @escaping @Sendable (Arguments) async throws(RPCError) -> Void
    ) -> [RPCMethod] {
        confirming(methods, summary, parameters, trueFor: trueFor) { confirmation in
            .asking { arguments, writer throws(RPCError) in
                try await body(arguments)
                writer.value(confirmation)
            }
        }
    }

    /// The same with any kind of body, which is given the result to return.
    package func confirming(
        _ methods: [MethodIdentity], _ summary: String, _ parameters: [Parameter], trueFor: [String],
        _ body: (JSONValue) -> RPCMethod.Body
    ) -> [RPCMethod] {
        methods.map { method in
            let returnsTrue = dialect(of: method.name).confirmsWithTrue || trueFor.contains(method.name)
            return RPCMethod(
                method, summary, parameters, result: returnsTrue ? "true" : "null",
                body(returnsTrue ? .bool(true) : .null))
        }
    }

    /// The same for a declared method.
    ///
    /// - Parameter only: The one name under which it is served. By default, it has all its aliases.
    package func cheatCode<Parameters>(
        _ method: MethodDeclaration<Parameters, Void>, only: MethodIdentity? = nil, trueFor: [String] = [],
        _ body: @escaping @Sendable (Parameters) async throws(RPCError) -> Void
    ) -> [RPCMethod] {
        let names: [MethodIdentity] = only.map { [$0] } ?? method.withAliases
        return cheatCode(names, method.description.summary, method.description.parameters, trueFor: trueFor) {
            arguments throws(RPCError) in try await body(arguments.parameters(of: method))
        }
    }
}
