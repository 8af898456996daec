import Primitives

extension JSONValue {
    private static let pathValuesMax: Int = 32_768
    private static let pathBytesMax: Int = 128

    /// Each value as text under its key path, such as "items.0.name". Nulls and empty containers are left out.
    ///
    /// - Throws: Past its limits. Every path repeats the keys above it, so the result can be far larger than the document.
    package func valuesByPath() throws(JSONMismatch) -> [String: String] {
        var (values, room): ([String: String], Int) = ([:], Self.pathValuesMax)
        func visit(_ value: JSONValue, at path: String) throws(JSONMismatch) {
            room -= value.array?.count ?? value.object?.members.count ?? 0
            guard room >= 0 else { throw JSONMismatch("expected at most \(Self.pathValuesMax.grouped) values") }
            guard path.utf8.count <= Self.pathBytesMax else {
                throw JSONMismatch("expected key paths of at most \(Self.pathBytesMax) bytes")
            }
            let prefix: String = path.isEmpty ? "" : path + "."
            switch value {
            case .null: break
            case .array(let items): for (index, item) in items.enumerated() { try visit(item, at: "\(prefix)\(index)") }
            case .object(let fields): for member in fields.members { try visit(member.value, at: prefix + member.name) }
            default:
                values[path] =
                    value.string ?? value.wideInteger?.quantity ?? String(decoding: value.json(), as: UTF8.self)
            }
        }
        try visit(self, at: "")
        return values
    }

    /// The reverse of `valuesByPath`. Numbers stay text.
    package init(valuesByPath values: [String: String]) {
        if let text = values[""] {
            self = Bool(text).map(JSONValue.bool) ?? .string(text)
            return
        }
        var groups: [String: [String: String]] = [:]
        for (path, text) in values {
            let key: Substring = path.prefix { $0 != "." }
            groups[String(key), default: [:]][String(path.dropFirst(key.count + 1))] = text
        }
        let fields: [String: JSONValue] = groups.mapValues(JSONValue.init(valuesByPath:))
        let items: [(index: Int, item: JSONValue)] = fields.compactMap { key, item in Int(key).map { ($0, item) } }
        self =
            items.isEmpty || items.count < fields.count
            ? .object(fields) : .array(items.sorted { $0.index < $1.index }.map(\.item))
    }
}
