import Primitives

extension JSONTree {
    /// Each value as text under its key path, such as "items.0.name". Nulls and empty containers are left out.
    package var valuesByPath: [String: String] {
        var values: [String: String] = [:]
        func visit(_ value: JSONTree, at path: [String]) {
            switch value {
            case .null: break
            case .array(let items): for (index, item) in items.enumerated() { visit(item, at: path + ["\(index)"]) }
            case .object(let fields):
                for (key, field) in fields.sorted(by: { $0.key < $1.key }) { visit(field, at: path + [key]) }
            case .wide(let number): values[path.joined(separator: ".")] = number.quantity
            default: values[path.joined(separator: ".")] = value.text ?? String(decoding: value.json(), as: UTF8.self)
            }
        }
        visit(self, at: [])
        return values
    }

    /// The reverse of `valuesByPath`. Numbers stay text.
    package init(valuesByPath values: [String: String]) {
        if let text = values[""] {
            self = Bool(text).map(JSONTree.bool) ?? .string(text)
            return
        }
        var groups: [String: [String: String]] = [:]
        for (path, text) in values {
            let key: Substring = path.prefix { $0 != "." }
            groups[String(key), default: [:]][String(path.dropFirst(key.count + 1))] = text
        }
        let fields: [String: JSONTree] = groups.mapValues(JSONTree.init(valuesByPath:))
        let items: [(index: Int, item: JSONTree)] = fields.compactMap { key, item in Int(key).map { ($0, item) } }
        self =
            items.isEmpty || items.count < fields.count
            ? .object(fields) : .array(items.sorted { $0.index < $1.index }.map(\.item))
    }
}
