import JSON

extension Parameter.Kind {
    static let parameterValue = Self("string or number", schema: ["anyOf": [JSONSchema.text, ["type": "integer"]]])
    static let klaytnTransaction = Self(
        "transaction object with typeInt and the fields of that type, or the sender-signed transaction in hex")
    static let accountKey = Self("object: keyType, key")
}
