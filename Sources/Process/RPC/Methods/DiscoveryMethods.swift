/// rpc_modules and rpc.discover: what this node can be asked, told from the table that answers.
///
/// - Parameter table: All other rows.
func discoveryMethods(_ context: RPCContext, documenting table: [RPCMethod]) -> [RPCMethod] {
    let modules = MethodDescription(
        name: "rpc_modules", summary: "Returns the available method namespaces and their versions.", parameters: [],
        result: "object of strings")
    let discover = MethodDescription(
        name: "rpc.discover",
        summary: "Returns the OpenRPC 1.3 document that describes every method with its parameters and result.",
        parameters: [], result: "object")
    let methods = (table.map(\.description) + [modules, discover]).sorted { $0.name < $1.name }
    let families = Set(methods.map { $0.name.prefix { $0 != "_" && $0 != "." } }).sorted()
    let document = openRPC(methods, version: context.clientVersion)
    return [
        RPCMethod(
            modules,
            .immediate { _, writer in
                writer.value(.object(JSONObject(families.map { JSONObject.Member(String($0), "1.0") })))
            }),
        RPCMethod(discover, .reading { _, writer in writer.value(document) }),
    ]
}

/// The OpenRPC document of `methods` (spec.open-rpc.org).
private func openRPC(_ methods: [MethodDescription], version: String) -> JSONValue {
    [
        "openrpc": "1.3.2",
        "info": [
            "title": "Firetower JSON-RPC", "version": .string(version),
            "description": "The Ethereum JSON-RPC API, its Klaytn aliases, and methods for the council and rangers.",
        ],
        "methods": .array(methods.map(\.openRPC)),
        "components": [
            "schemas": .object(JSONObject(JSONSchema.components.map { JSONObject.Member($0.name, $0.schema) }))
        ],
    ]
}

extension MethodDescription {
    fileprivate var openRPC: JSONValue {
        [
            "name": .string(name),
            "summary": .string(summary),
            "paramStructure": "by-position",
            "params": .array(
                parameters.map { parameter in
                    [
                        "name": .string(parameter.name), "required": .bool(parameter.isRequired),
                        "description": .string(parameter.kind.description),
                        "schema": parameter.kind.schema,
                    ]
                }),
            "result": ["name": .string(result), "schema": resultSchema ?? Vocabulary.schema(ofResult: result)],
        ]
    }
}
