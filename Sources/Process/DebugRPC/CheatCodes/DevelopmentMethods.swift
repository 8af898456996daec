package import EthRPC
import JSON
package import RPCServer
import ToolProfiles

/// The cheat codes of a development chain: evm_*, hardhat_* and anvil_*.
package func developmentMethods(_ context: RPCContext) -> [RPCMethod] {
    var table = timeCheatCodes(context) + miningCheatCodes(context) + stateCheatCodes(context)
    table += tokenCheatCodes(context) + impersonationCheatCodes(context) + fixedSettingCheatCodes(context)
    table += metadataCheatCodes(context) + anvilMethods(context)
    table += bundleMethods(context) + anvilLookupMethods(context) + anvilBlobMethods(context)
    if context.cheatCodes.overrides != nil { table += blockCheatCodes(context) + stateDumpCheatCodes(context) }
    if let pool = context.cheatCodes.pool { table += poolCheatCodes(context, pool) }
    if let eras = context.eras { table += rollbackCheatCodes(context, eras) }
    return table
}

let toolPrefixes: [String] = ["anvil", "hardhat"]

/// The name with the prefixes of both tools.
func bothTools(_ name: String) -> [String] { toolPrefixes.map { "\($0)_\(name)" } }

extension RPCContext {
    /// The tool that the prefix names. For `evm_`, the tool that the node emulates.
    func dialect(of method: String) -> ToolProfile {
        method.hasPrefix("anvil_") ? .anvil : method.hasPrefix("hardhat_") ? .hardhat : cheatCodes.tool
    }

    /// One method under several names, whose result only confirms it: true in Hardhat's dialect, otherwise null.
    ///
    /// - Parameter trueFor: The names that return true in any dialect.
    func cheatCode(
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
    func cheatCode<Parameters>(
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
