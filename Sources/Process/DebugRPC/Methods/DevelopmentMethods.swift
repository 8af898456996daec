package import EthRPC
package import JSON
package import RPCServer
package import ToolProfiles

/// anvil's queries. The cheat codes belong to the drop-in feature.
package func developmentMethods(_ context: RPCContext) -> [RPCMethod] {
    anvilMethods(context) + bundleMethods(context) + anvilLookupMethods(context) + anvilBlobMethods(context)
}

package let toolPrefixes: [String] = ["anvil", "hardhat"]

/// The name with the prefixes of both tools.
package func bothTools(_ name: String) -> [String] { toolPrefixes.map { "\($0)_\(name)" } }

extension ChainQueries {
    /// The tool that the prefix names. For `evm_`, the tool that the node emulates.
    package func dialect(of method: String) -> ToolProfile {
        method.hasPrefix("anvil_") ? .anvil : method.hasPrefix("hardhat_") ? .hardhat : cheatCodes.tool
    }

    /// One method under several names, whose result only confirms it: true in Hardhat's dialect, otherwise null.
    ///
    /// - Parameter trueFor: The names that return true in any dialect.
    package func cheatCode(
        _ names: [String], _ summary: String, _ parameters: [Parameter] = [], trueFor: [String] = [],
        _ body: @escaping @Sendable (Arguments) async throws(RPCError) -> Void
    ) -> [RPCMethod] {
        names.map { name in
            let returnsTrue = dialect(of: name).confirmsWithTrue || trueFor.contains(name)
            return RPCMethod(
                name, summary, parameters, result: returnsTrue ? "true" : "null",
                .asking { arguments, writer throws(RPCError) in
                    try await body(arguments)
                    if returnsTrue { writer.bool(true) } else { writer.null() }
                })
        }
    }

    /// The same for a declared method.
    ///
    /// - Parameter prefixes: The namespaces in which it is served. By default, that is the declared one.
    package func cheatCode<Parameters>(
        _ method: MethodDeclaration<Parameters, Void>, prefixes: [String]? = nil, trueFor: [String] = [],
        _ body: @escaping @Sendable (Parameters) async throws(RPCError) -> Void
    ) -> [RPCMethod] {
        let suffix: Substring = method.name.drop { $0 != "_" }
        let names: [String] = prefixes?.map { $0 + suffix } ?? [method.name]
        return cheatCode(names, method.description.summary, method.description.parameters, trueFor: trueFor) {
            arguments throws(RPCError) in try await body(arguments.parameters(of: method))
        }
    }
}
