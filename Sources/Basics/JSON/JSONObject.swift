/// The fields of a JSON object, in the order of the input.
///
/// Most objects have a handful of fields, so a lookup scans them; use `dictionary` for a large one. If a key occurs
/// twice, the later field counts, as in other parsers. Equality ignores the order.
public struct JSONObject: Hashable, Sendable {
    public struct Member: Equatable, Sendable {
        public let name: String
        public let value: JSONValue

        public init(_ name: String, _ value: JSONValue) {
            (self.name, self.value) = (name, value)
        }
    }

    public private(set) var members: [Member]

    public init(_ members: [Member] = []) {
        self.members = members
    }

    /// Assigning nil removes the field. A new field goes to the end.
    public subscript(name: String) -> JSONValue? {
        get {
            for index in members.indices.reversed() where members[index].name == name { return members[index].value }
            return nil
        }
        set {
            let index: Int = members.firstIndex { $0.name == name } ?? members.count
            members.removeAll { $0.name == name }
            if let newValue { members.insert(Member(name, newValue), at: index) }
        }
    }

    public var isEmpty: Bool { members.isEmpty }

    public var dictionary: [String: JSONValue] { Dictionary(members.lazy.map { ($0.name, $0.value) }) { $1 } }

    /// Each key once, in ascending order.
    public var sortedFields: [(key: String, value: JSONValue)] { dictionary.sorted { $0.key < $1.key } }

    mutating func append(_ name: String, _ value: JSONValue) {
        // A JSON-RPC request has four fields.
        members.reserveCapacity(4)
        members.append(Member(name, value))
    }

    public static func == (left: JSONObject, right: JSONObject) -> Bool { left.dictionary == right.dictionary }

    public func hash(into hasher: inout Hasher) { hasher.combine(dictionary) }
}
