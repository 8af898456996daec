package import JSON

/// Writes the OpenAPI document of a service from its routes.
package struct OpenAPI {
    private let schemas: [String: JSONValue]

    /// - Parameter schemas: The documents that have a name in `components`. All others are written in place.
    package init(schemas: [String: JSONValue]) {
        self.schemas = schemas.merging(["Error": ServiceRefusal.format.schema]) { $1 }
    }

    package func document(title: String, routes: [RouteDescription]) -> JSONValue {
        var paths: [String: [String: JSONValue]] = [:]
        for route in routes { paths[route.path, default: [:]][route.verb.lowercased()] = operation(route) }
        return [
            "openapi": "3.1.0", "info": ["title": .string(title), "version": "1"],
            "paths": .object(paths.mapValues { .object($0) }),
            "components": ["schemas": .object(schemas.mapValues(definition))],
        ]
    }

    private func operation(_ route: RouteDescription) -> JSONValue {
        func content(_ schema: JSONValue) -> JSONValue { ["application/json": ["schema": reference(schema)]] }
        var responses: [String: JSONValue] = route.responses.isEmpty ? ["200": ["description": "Success."]] : [:]
        for (status, meaning) in route.responses {
            responses[String(status)] = ["description": .string(meaning), "content": content(route.resultSchema)]
        }
        responses["default"] = [
            "description": "The request was refused, and changed nothing.",
            "content": content(ServiceRefusal.format.schema),
        ]
        var entry: [String: JSONValue] = [
            "operationId": .string(route.id), "summary": .string(route.summary), "responses": .object(responses),
        ]
        if let name = route.parameterName, let schema = route.parameterSchema {
            entry["parameters"] = [["name": .string(name), "in": "path", "required": true, "schema": schema]]
        }
        entry["requestBody"] = route.bodySchema.map { ["content": content($0)] }
        return .object(entry)
    }

    private func reference(_ schema: JSONValue) -> JSONValue {
        schemas.first { $0.value == schema }.map { JSONSchema.named($0.key) } ?? definition(schema)
    }

    /// Client generators name their types after titles, so those of the JSON-RPC reference are left out.
    private func definition(_ schema: JSONValue) -> JSONValue {
        guard schema != JSONSchema.address else { return JSONSchema.text }
        var keywords: [String: JSONValue] = [:]
        for keyword in schema.object?.members ?? [] {
            switch (keyword.name, keyword.value) {
            case ("title", _): break
            case ("enum", let names): return ["enum": names]
            case ("items", let item): keywords[keyword.name] = reference(item)
            case ("properties", .object(let fields)):
                keywords[keyword.name] = .object(fields.dictionary.mapValues(reference))
            case ("required", .array(let keys)): keywords[keyword.name] = .texts(keys.compactMap(\.string).sorted())
            case ("anyOf", .array(let choices))
            where choices.allSatisfy([JSONSchema.text, JSONSchema.boolean, JSONSchema.null].contains):
                return ["type": .array(choices.compactMap { $0["type"] })]
            default: keywords[keyword.name] = keyword.value
            }
        }
        return .object(keywords)
    }
}
