import Primitives

extension JSONValue {
    /// Each value as text under its key path, such as "items.0.name". Nulls and empty containers are left out.
    package var valuesByPath: [String: String] {
        var values: [String: String] = [:]
        func visit(_ value: JSONValue, at path: [String]) {
            switch value {
            case .null: break
            case .array(let items): for (index, item) in items.enumerated() { visit(item, at: path + ["\(index)"]) }
            case .object(let fields):
                for (key, field) in fields.sortedFields { visit(field, at: path + [key]) }
            default:
                values[path.joined(separator: ".")] =
                    value.string ?? value.wideInteger?.quantity ?? String(decoding: value.json(), as: UTF8.self)
            }
        }
        visit(self, at: [])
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
