import Configuration
import JSON
import Primitives

/// The JSON objects that follow each other in a file of another program.
struct ImportedJSON: Sendable {
    private let file: String
    private let text: Bytes
    /// There is at least one. Their keys match in any letter case, since tools write `chainID` and `extradata` too.
    let objects: [JSONReader]

    init(_ text: Bytes, file: String) throws(ImportProblem) {
        (self.file, self.text) = (file, text)
        let documents: [JSONValue]
        do throws(ConfigurationError) {
            documents = try JSONValue.documents(in: text, file: file)
        } catch {
            guard case .misplaced(_, let line, let column, let reason) = error else {
                throw .malformed(file: file, reason: "\(error)")
            }
            throw .malformed(file: file, reason: "line \(line), column \(column): \(reason)")
        }
        do throws(JSONMismatch) {
            objects = try documents.indices.map { index throws(JSONMismatch) in
                try JSONReader(documents[index], at: index == 0 ? "" : "object \(index + 1)", options: .ignoresKeyCase)
            }
        } catch {
            throw .malformed(file: file, reason: "\(error)")
        }
    }

    /// Adds the name of the file, and the line and column if the mismatch is in the first object.
    func problem(_ mismatch: JSONMismatch) -> ImportProblem {
        // A field that is missing has no place, but the object around it has.
        let parent: String = mismatch.path.split(separator: ".").dropLast().joined(separator: ".")
        let place = JSONValue.place(of: mismatch.path, in: text) ?? JSONValue.place(of: parent, in: text)
        let position: String = place.map { "line \($0.line), column \($0.column): " } ?? ""
        return .malformed(file: file, reason: position + mismatch.description)
    }
}

// The ways in which clients treat a field as absent, or give it different types.
extension JSONReader {
    /// The fields that are not null, sorted by name.
    var members: [JSONObject.Member] {
        fields.sortedFields.compactMap { $0.value.isNull ? nil : JSONObject.Member($0.key, $0.value) }
    }

    /// Unlike `object(_:)`, this does not search the fields, of which a state has one for each account.
    func object(of member: JSONObject.Member) throws(JSONMismatch) -> JSONReader {
        try JSONReader(
            member.value, at: path.isEmpty ? member.name : "\(path).\(member.name)", options: .ignoresKeyCase)
    }

    func invalid(_ key: String, _ reason: String) -> JSONMismatch { JSONMismatch(reason, at: path(of: key)) }

    /// The value of a field of any type.
    func value(_ key: String) -> JSONValue? { try? optional(key, .any) }

    /// Any value other than true counts as false.
    func isTrue(_ key: String) -> Bool { value(key) == true }

    /// Returns nil also if the field is not an object.
    func section(_ key: String) -> JSONReader? { try? object(key) }

    /// Returns nil also for zero, which Go clients cannot tell from a missing number.
    func positive(_ key: String) throws(JSONMismatch) -> UInt64? {
        try optional(key, .uint64).flatMap { $0 > 0 ? $0 : nil }
    }

    /// One of `choices`, which are in lower case. The field may be in any case, and counts as absent if it is empty.
    func choice(_ key: String, of choices: [String]) throws(JSONMismatch) -> String? {
        guard let text = try optional(key, .string)?.lowercased(), !text.isEmpty else { return nil }
        guard choices.contains(text) else { throw mismatch(key, expected: "one of \(choices.joined(separator: ", "))") }
        return text
    }

    /// Returns nil also if the field is empty or not an array.
    func addresses(_ key: String) throws(JSONMismatch) -> [Address]? {
        value(key)?.array?.isEmpty == false ? try optional(key, .array(.hexAddress)) : nil
    }

    /// The objects in an array. Returns nil also if the field is not an array.
    func list(_ key: String) throws(JSONMismatch) -> [JSONReader]? {
        guard let items = value(key)?.array else { return nil }
        return try items.indices.map { index throws(JSONMismatch) in
            try JSONReader(items[index], at: "\(path(of: key))[\(index)]", options: .ignoresKeyCase)
        }
    }

    /// The objects in an array that each name their `block`, in ascending order of it.
    func transitions(_ key: String) throws(JSONMismatch) -> [(start: UInt64, fields: JSONReader)] {
        var transitions: [(start: UInt64, fields: JSONReader)] = []
        for fields in try list(key) ?? [] { transitions.append((try fields.required("block", .uint64), fields)) }
        return transitions.sorted { $0.start < $1.start }
    }
}
