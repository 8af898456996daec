package import JSON
import Waiting

/// What the OpenRPC document says besides the methods.
package struct APIDescription: Sendable {
    let info: JSONValue
    /// The named schemas, in the order of the document.
    let components: [(name: String, schema: JSONValue)]
    /// The schema of a result that a method describes in words.
    let resultSchema: @Sendable (String) -> JSONValue

    package init(
        info: JSONValue, components: [(name: String, schema: JSONValue)],
        resultSchema: @escaping @Sendable (String) -> JSONValue
    ) {
        (self.info, self.components, self.resultSchema) = (info, components, resultSchema)
    }
}

/// rpc_modules and rpc.discover: what this node can be asked, told from the table that answers.
///
/// - Parameter table: All other rows.
package func discoveryMethods(documenting table: [RPCMethod], as api: APIDescription) -> [RPCMethod] {
    let modules: RPCMethod = modulesMethod(listing: table)
    let discover = MethodDescription(
        MethodIdentity.discover,
        summary: "Returns the OpenRPC 1.3 document that describes every method with its parameters and result.",
        parameters: [], result: "object")
    let methods: [MethodDescription] = table.map(\.description) + [modules.description, discover]
    let document: Lazy<JSONValue> = Lazy { openRPC(methods.sorted { $0.name < $1.name }, of: api) }
    return [
        modules,
        RPCMethod(discover, .reading { _, writer in writer.value(document.value) }),
    ]
}

/// The OpenRPC document of `methods` (spec.open-rpc.org).
private func openRPC(_ methods: [MethodDescription], of api: APIDescription) -> JSONValue {
    [
        "openrpc": "1.3.2",
        "info": api.info,
        "methods": .array(methods.map { $0.openRPC(of: api) }),
        "components": [
            "schemas": .object(JSONObject(api.components.map { JSONObject.Member($0.name, $0.schema) }))
        ],
    ]
}

extension MethodDescription {
    fileprivate func openRPC(of api: APIDescription) -> JSONValue {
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
            "result": ["name": .string(result), "schema": resultSchema ?? api.resultSchema(result)],
        ]
    }
}

/// - Parameter table: All other rows.
package func modulesMethod(listing table: [RPCMethod]) -> RPCMethod {
    let namespaces: [Substring] = Set(table.map { $0.name.prefix { $0 != "_" && $0 != "." } } + ["rpc"]).sorted()
    return RPCMethod(
        MethodIdentity.modules, "Returns the available method namespaces and their versions.",
        result: "object of strings",
        .immediate { _, writer in
            writer.value(.object(JSONObject(namespaces.map { JSONObject.Member(String($0), "1.0") })))
        })
}
