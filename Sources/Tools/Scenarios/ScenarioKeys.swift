package import JSON

/// Keys of an object in a scenario file, and the value that they make.
///
/// A `FieldTable` assigns properties, but most terms are cases of an enumeration. So single keys are declared with their
/// formats and defaults, and combined by a function of their values:
///
///     ScenarioKeys(.required("links", .links), .defaulted("percent", .integer(in: 1...100), 10)) {
///         Disruption.lose($0, percent: $1)
///     }
package struct ScenarioKeys<Value> {
    let names: [String]
    let read: (JSONReader) throws(JSONMismatch) -> Value

    package static func required(_ name: String, _ format: JSONFormat<Value>) -> Self {
        Self(names: [name]) { reader throws(JSONMismatch) in try reader.required(name, format) }
    }

    package static func optional<Wrapped>(_ name: String, _ format: JSONFormat<Wrapped>) -> Self
    where Value == Wrapped? {
        Self(names: [name]) { reader throws(JSONMismatch) in try reader.optional(name, format) }
    }

    package static func defaulted(_ name: String, _ format: JSONFormat<Value>, _ fallback: Value) -> Self {
        Self(names: [name]) { reader throws(JSONMismatch) in try reader.optional(name, format) ?? fallback }
    }

    /// A value that needs no keys.
    package static func constant(_ value: Value) -> Self { Self(names: []) { _ in value } }

    /// Rejects these keys in an object that also has one of the `other` keys.
    package func excluding<Other>(_ other: ScenarioKeys<Other>) -> Self {
        Self(names: names) { reader throws(JSONMismatch) in
            guard let own = names.first(where: reader.has), let rival = other.names.first(where: reader.has) else {
                return try read(reader)
            }
            throw reader.mismatch(own, expected: "either \"\(rival)\" or \"\(own)\", not both")
        }
    }

    /// Rejects the whole term unless the scenario meets a condition.
    package func requiring(_ isMet: Bool, _ expected: String) -> Self {
        guard !isMet else { return self }
        return Self(names: names) { reader throws(JSONMismatch) in
            throw TermRejection.term(expected).mismatch(in: reader)
        }
    }

    /// A rejection that points at the first of these keys.
    package func rejection(expected: String) -> TermRejection { .key(names[0], expected) }
}

extension ScenarioKeys {
    /// Reads the `parts` in their order, and passes their values to `make`.
    package init<each Part>(
        _ parts: repeat ScenarioKeys<each Part>, make: @escaping (repeat each Part) throws(TermRejection) -> Value
    ) {
        var names: [String] = []
        for part in repeat each parts { names += part.names }
        self.init(names: names) { reader throws(JSONMismatch) in
            let values: (repeat each Part) = (repeat try (each parts).read(reader))
            do throws(TermRejection) { return try make(repeat each values) } catch { throw error.mismatch(in: reader) }
        }
    }
}

/// The values of a term are well-formed, but do not fit each other or the scenario. The case says where the error points.
package enum TermRejection: Error {
    case key(String, _ expected: String)
    /// The error points at the name of the term.
    case term(_ expected: String)
    case object(_ expected: String)
    case conflict(_ reason: String)

    fileprivate func mismatch(in reader: JSONReader) -> JSONMismatch {
        switch self {
        case .key(let key, let expected): reader.mismatch(key, expected: expected)
        case .term(let expected):
            reader.mismatch(reader.has(NameKey.action) ? NameKey.action : NameKey.condition, expected: expected)
        case .object(let expected): JSONMismatch(expected: expected, found: .object(reader.fields))
        case .conflict(let reason): JSONMismatch(reason)
        }
    }
}

/// The keys whose value is the name of a term.
enum NameKey {
    static let action: String = "do"
    static let condition: String = "see"
}
