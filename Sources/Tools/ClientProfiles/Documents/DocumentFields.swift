import Configuration
import JSON
import Primitives

/// The fields of a JSON object in a file. Errors name the file, the line, the column and the path of the field.
struct DocumentFields: Sendable {
    struct Member {
        let name: String
        let value: JSONValue
    }

    let file: String
    /// The text of the file, in which errors are located; empty if the object is not in its first document.
    private let text: Bytes
    /// Where in the file it stands, for errors; empty at its top.
    private let place: String
    /// Sorted by name, without those that are null.
    let members: [Member]
    /// By their names in lower case, since tools write `chainID` and `extradata` too.
    private let byName: [String: Member]

    /// Reads a file that is one object.
    init(file: String) throws(ImportProblem) {
        let documents = try Self.all(
            in: try ImportedFile.text(of: file, limit: ImportLimits.documentBytesMax), file: file)
        guard documents.count == 1 else {
            throw .malformed(file: file, reason: "expected one JSON object, found \(documents.count.grouped)")
        }
        self = documents[0]
    }

    /// The objects that follow each other in `text`; at least one.
    static func all(in text: Bytes, file: String) throws(ImportProblem) -> [DocumentFields] {
        let documents: [JSONValue]
        do throws(ConfigurationError) {
            documents = try JSONValue.documents(in: text, file: file)
        } catch {
            guard case .misplaced(_, let line, let column, let reason) = error else {
                throw .malformed(file: file, reason: "\(error)")
            }
            throw .malformed(file: file, reason: "line \(line), column \(column): \(reason)")
        }
        var all: [DocumentFields] = []
        for (index, document) in documents.enumerated() {
            guard case .object(let object) = document else {
                throw .malformed(file: file, reason: "expected an object, found \(document.summary)")
            }
            all.append(
                DocumentFields(
                    file: file, index == 0 ? text : [], place: index == 0 ? "" : "object \(index + 1): ", object))
        }
        return all
    }

    private init(file: String, _ text: Bytes, place: String, _ object: JSONObject) {
        (self.file, self.text, self.place) = (file, text, place)
        members = object.dictionary.filter { !$0.value.isNull }.map { Member(name: $0.key, value: $0.value) }.sorted {
            $0.name < $1.name
        }
        byName = Dictionary(members.map { ($0.name.lowercased(), $0) }) { _, later in later }
    }

    /// The path of a field from the top of the file, spelled as it is there.
    func path(of name: String) -> String { place + (member(name)?.name ?? name) }

    func wrong(_ name: String, _ reason: String) -> ImportProblem {
        // A field that is missing has no place, but the object around it has.
        let found =
            JSONValue.place(of: path(of: name), in: text) ?? JSONValue.place(of: String(place.dropLast()), in: text)
        let position = found.map { "line \($0.line), column \($0.column): " } ?? ""
        return .malformed(file: file, reason: "\(position)\(path(of: name)): \(reason)")
    }

    /// The field of that name in any letter case; nil if it is missing or null.
    func member(_ name: String) -> Member? { byName[name.lowercased()] }

    func has(_ name: String) -> Bool { member(name) != nil }

    /// Whether the field is there and true. Unlike `flag`, it takes any other value as false.
    func isTrue(_ name: String) -> Bool { member(name)?.value == true }

    // MARK: By name, nil if it is missing

    func fields(_ name: String) throws(ImportProblem) -> DocumentFields? {
        guard let member = member(name) else { return nil }
        return try fields(of: member)
    }

    /// Nil also if the field is not an object.
    func object(_ name: String) -> DocumentFields? {
        guard let member = member(name), case .object(let object) = member.value else { return nil }
        return DocumentFields(file: file, text, place: "\(place)\(member.name).", object)
    }

    func word(_ name: String) throws(ImportProblem) -> UInt256? {
        guard let member = member(name) else { return nil }
        return try word(of: member)
    }

    func number(_ name: String) throws(ImportProblem) -> UInt64? {
        guard let word = try word(name) else { return nil }
        guard let number = word.asUInt64 else { throw wrong(name, "\(word) does not fit into 64 bits") }
        return number
    }

    /// Clients have two names for some things.
    func number(_ name: String, or other: String) throws(ImportProblem) -> UInt64? {
        if let number = try number(name) { return number }
        return try number(other)
    }

    /// Nil also for zero, which Go clients cannot tell from a missing number.
    func positive(_ name: String) throws(ImportProblem) -> UInt64? {
        try number(name).flatMap { $0 > 0 ? $0 : nil }
    }

    func data(_ name: String) throws(ImportProblem) -> Bytes? {
        guard let member = member(name) else { return nil }
        guard let text = member.value.string, let data = try? Bytes(hex: HexText.prefixed(text)) else {
            throw wrong(name, "expected bytes in hex, found \(member.value.summary)")
        }
        return data
    }

    func address(_ name: String) throws(ImportProblem) -> Address? {
        guard let bytes = try data(name) else { return nil }
        guard bytes.count == 20 else { throw wrong(name, "expected 20 bytes, found \(bytes.count)") }
        return Address(bytes)
    }

    func hash(_ name: String) throws(ImportProblem) -> Hash32? {
        guard let bytes = try data(name) else { return nil }
        guard bytes.count == 32 else { throw wrong(name, "expected 32 bytes, found \(bytes.count)") }
        return Hash32(bytes)
    }

    func text(_ name: String) throws(ImportProblem) -> String? {
        guard let member = member(name) else { return nil }
        guard let text = member.value.string else {
            throw wrong(name, "expected a string, found \(member.value.summary)")
        }
        return text
    }

    /// One of `choices`, which are in lower case; the field may be in any.
    func choice(_ name: String, of choices: [String]) throws(ImportProblem) -> String? {
        guard let text = try text(name)?.lowercased(), !text.isEmpty else { return nil }
        guard choices.contains(text) else {
            throw wrong(name, "expected one of \(choices.joined(separator: ", ")), found \(text)")
        }
        return text
    }

    func flag(_ name: String) throws(ImportProblem) -> Bool? {
        guard let member = member(name) else { return nil }
        guard case .bool(let flag) = member.value else {
            throw wrong(name, "expected true or false, found \(member.value.summary)")
        }
        return flag
    }

    /// The objects in an array; nil also if it is not an array.
    func list(_ name: String) throws(ImportProblem) -> [DocumentFields]? {
        guard let member = member(name), let elements = member.value.array else { return nil }
        var list: [DocumentFields] = []
        for (index, element) in elements.enumerated() {
            list.append(try fields(of: Member(name: "\(member.name)[\(index)]", value: element)))
        }
        return list
    }

    /// The objects in an array that each name their `block`, in ascending order of it; none if it is not an array.
    func transitions(_ name: String) throws(ImportProblem) -> [(start: UInt64, fields: DocumentFields)] {
        var transitions: [(start: UInt64, fields: DocumentFields)] = []
        for fields in try list(name) ?? [] {
            guard let start = try fields.number("block") else { throw fields.wrong("block", "is missing") }
            transitions.append((start, fields))
        }
        return transitions.sorted { $0.start < $1.start }
    }

    /// Nil also for an empty list.
    func addresses(_ name: String) throws(ImportProblem) -> [Address]? {
        guard let elements = member(name)?.value.array, !elements.isEmpty else { return nil }
        var addresses: [Address] = []
        for element in elements {
            guard let text = element.string, let address = try? Address(hex: HexText.prefixed(text)) else {
                throw wrong(name, "expected addresses, found \(element.summary)")
            }
            addresses.append(address)
        }
        return addresses
    }

    // MARK: Of a member

    func fields(of member: Member) throws(ImportProblem) -> DocumentFields {
        guard case .object(let object) = member.value else {
            throw wrong(member.name, "expected an object, found \(member.value.summary)")
        }
        return DocumentFields(file: file, text, place: "\(place)\(member.name).", object)
    }

    /// A number in JSON, or as text in hex or decimal.
    func word(of member: Member) throws(ImportProblem) -> UInt256 {
        guard let word = member.value.word else {
            throw wrong(member.name, "expected a whole number below 2^256, found \(member.value.summary)")
        }
        return word
    }
}

extension JSONValue {
    /// The value as a whole number, however JSON may write one.
    var word: UInt256? {
        switch self {
        case .number(let digits): UInt256(wholeNumber: digits)
        case .string(let text):
            HexText.isPrefixed(text) || text.isEmpty ? HexText.word(text) : UInt256(wholeNumber: text)
        default: nil
        }
    }
}
