import JSON
import RPCServer

/// What the words of the method table mean as JSON schemas.
enum Vocabulary {
    static func api(version: String) -> APIDescription {
        APIDescription(
            info: [
                "title": "Firetower JSON-RPC", "version": .string(version),
                "description":
                    "The Ethereum JSON-RPC API, its Klaytn aliases, and methods for the council and rangers.",
            ],
            components: JSONSchema.components, resultSchema: schema(ofResult:))
    }

    /// The schema of a result that a row describes as `words`: a noun, "array of" nouns, "or null", "or false".
    ///
    /// Words that are not known describe anything; the document then says them and no more.
    static func schema(ofResult words: String) -> JSONValue {
        if let schema = nouns[words] { return schema }
        if let noun = words.dropping(suffix: " or null") { return JSONSchema.orNull(schema(ofResult: noun)) }
        if let noun = words.dropping(suffix: " or false") {
            return ["anyOf": [schema(ofResult: noun), ["const": false]]]
        }
        if let things = words.dropping(prefix: "array of ") { return JSONSchema.array(of: schema(ofMany: things)) }
        if words == "object" || words.hasPrefix("object:") || words.hasPrefix("object of ") {
            return ["type": "object", "description": .string(words)]
        }
        return ["description": .string(words)]
    }

    /// The schema of each of several things: "logs", "hashes, transactions or logs".
    private static func schema(ofMany words: String) -> JSONValue {
        let kinds = words.split(separator: ", ").flatMap { $0.split(separator: " or ") }.map(String.init)
        let known = kinds.compactMap { plurals[$0] }
        if known.count == kinds.count { return known.count == 1 ? known[0] : ["anyOf": .array(known)] }
        return schema(ofResult: words.hasPrefix("objects") ? "object" + words.dropFirst("objects".count) : words)
    }

    private static let nouns: [String: JSONValue] = [
        "quantity": JSONSchema.quantity, "number": ["type": "integer"], "text": JSONSchema.text,
        "bytes": JSONSchema.bytes,
        "32 bytes": JSONSchema.hash, "65 bytes": JSONSchema.named("Signature"), "address": JSONSchema.address,
        "transaction hash": JSONSchema.hash, "true": ["const": true], "true or false": JSONSchema.boolean,
        "null": JSONSchema.null, "filter id": JSONSchema.quantity, "subscription id": JSONSchema.quantity,
        "block": JSONSchema.named("Block"), "header": JSONSchema.named("Header"), "proof": JSONSchema.named("Proof"),
        "transaction": JSONSchema.named("Transaction"), "receipt": JSONSchema.named("Receipt"),
        "log": JSONSchema.named("Log"),
        "empty array": ["type": "array", "maxItems": .integer(0)],
        "signed transaction": JSONSchema.object(
            "signed transaction", [("raw", JSONSchema.bytes), ("tx", JSONSchema.named("Transaction"))]),
    ]

    private static let plurals: [String: JSONValue] = [
        "addresses": JSONSchema.address, "hashes": JSONSchema.hash, "transactions": JSONSchema.named("Transaction"),
        "receipts": JSONSchema.named("Receipt"), "logs": JSONSchema.named("Log"), "quantities": JSONSchema.quantity,
        "texts": JSONSchema.text,
    ]
}

extension String {
    fileprivate func dropping(suffix: String) -> String? {
        hasSuffix(suffix) ? String(dropLast(suffix.count)) : nil
    }

    fileprivate func dropping(prefix: String) -> String? {
        hasPrefix(prefix) ? String(dropFirst(prefix.count)) : nil
    }
}
