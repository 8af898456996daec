import Primitives

extension JSONTree {
    /// The same document. Of two members with one name the later counts.
    package init(_ value: JSONValue) {
        self.init(value, keepingWideIntegers: false)
    }

    /// - Parameter keepingWideIntegers: Whether integers from 2^63 to 2^256 − 1 stay exact instead of being rounded.
    init(_ value: JSONValue, keepingWideIntegers: Bool) {
        func tree(_ value: JSONValue) -> JSONTree { JSONTree(value, keepingWideIntegers: keepingWideIntegers) }
        switch value {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .number(let digits):
            if let integer = Int64(digits) {
                self = .integer(integer)
            } else if keepingWideIntegers, let wide = try? UInt256(decimal: digits) {
                self = .wide(wide)
            } else {
                let number = Double(digits) ?? .nan
                self = Int64(exactly: number).map(JSONTree.integer) ?? .number(number)
            }
        case .string(let text): self = .string(text)
        case .array(let elements): self = .array(elements.map(tree))
        case .object(let object):
            self = .object(
                [String: JSONTree](
                    object.members.map { ($0.name, tree($0.value)) }, uniquingKeysWith: { _, last in last }))
        }
    }
}

extension JSONValue {
    /// The same document, with members in the order of their names. Wide integers become texts, as in its own JSON.
    package init(_ tree: JSONTree) {
        switch tree {
        case .null: self = .null
        case .bool(let value): self = .bool(value)
        case .integer(let value): self = .number(String(value))
        case .wide(let value): self = .string(value.description)
        case .number(let value): self = value.isFinite ? .number(String(value)) : .string(String(value))
        case .string(let text): self = .string(text)
        case .array(let elements): self = .array(elements.map { JSONValue($0) })
        case .object(let members):
            self = .object(
                JSONObject(members.sorted { $0.key < $1.key }.map { JSONObject.Member($0.key, JSONValue($0.value)) }))
        }
    }
}
