extension Parameter.Kind {
    package static let address = Self("20 bytes in hex", schema: JSONSchema.address)
    package static let hash = Self("32 bytes in hex", schema: JSONSchema.hash)
    package static let data = Self("bytes in hex", schema: JSONSchema.bytes)
    package static let quantity = Self("hex number without leading zeros", schema: JSONSchema.quantity)
    package static let wideQuantity = Self(
        "hex number of at most 256 bits without leading zeros", schema: JSONSchema.quantity)
    package static let text = Self("text")
    package static let flag = Self("true or false", schema: JSONSchema.boolean)
    package static let count = Self(
        "integer (hex or decimal)",
        schema: ["anyOf": [JSONSchema.quantity, ["type": "integer", "minimum": .integer(0)]]])
    package static let milliseconds = Self(
        "positive number of milliseconds",
        schema: ["anyOf": [JSONSchema.quantity, ["type": "integer", "minimum": .integer(1)]]])
    package static let words = Self("array of strings")
}
