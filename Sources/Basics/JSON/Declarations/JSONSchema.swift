/// JSON schemas (draft 7, as OpenRPC wants them) of what goes in and out. Each has a name in the document.
package enum JSONSchema {
    /// A reference to the schema of that name.
    package static func named(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }

    package static func array(of element: JSONValue) -> JSONValue { ["type": "array", "items": element] }

    package static func orNull(_ schema: JSONValue) -> JSONValue { ["anyOf": [schema, null]] }

    package static let null: JSONValue = ["type": "null"]
    package static let boolean: JSONValue = ["type": "boolean"]
    package static let object: JSONValue = ["type": "object"]
    package static let text: JSONValue = ["type": "string"]

    /// An object with these members, all of them always there, and maybe others.
    package static func object(_ title: String, _ members: [(String, JSONValue)]) -> JSONValue {
        object(title, properties: JSONObject(members.map { JSONObject.Member($0.0, $0.1) }), required: members.map(\.0))
    }

    static func object(_ title: String, properties: JSONObject, required: [String]) -> JSONValue {
        ["title": .string(title), "type": "object", "required": .texts(required), "properties": .object(properties)]
    }

    package static func properties(of schema: JSONValue) -> [JSONObject.Member] {
        schema["properties"]?.object?.members ?? []
    }

    static func requiredKeys(of schema: JSONValue) -> [String] { schema["required"]?.array?.compactMap(\.string) ?? [] }

    /// An object that may have these members.
    package static func options(_ title: String, _ members: [(String, JSONValue)]) -> JSONValue {
        [
            "title": .string(title), "type": "object",
            "properties": .object(JSONObject(members.map { JSONObject.Member($0.0, $0.1) })),
        ]
    }

    package static let quantity = named("Quantity")
    package static let hash = named("Hash")
    package static let address = named("Address")
    package static let bytes = named("Bytes")
}
