internal import Chain
package import JSON
package import Primitives

/// One place in a JSON file: reads the value there, or says which file, key, expected and found.
package struct JSONField {
    let file: String
    /// From the root: "council[2].publicKey"; empty at the root.
    let keyPath: String
    /// nil where the key is absent.
    package let value: JSONValue?

    package init(_ document: JSONValue, file: String) {
        self.init(file: file, keyPath: "", value: document)
    }

    private init(file: String, keyPath: String, value: JSONValue?) {
        (self.file, self.keyPath, self.value) = (file, keyPath, value)
    }

    package subscript(key: String) -> JSONField {
        JSONField(file: file, keyPath: keyPath.isEmpty ? key : "\(keyPath).\(key)", value: value?[key])
    }

    package func fault(_ expected: String) -> ConfigurationError {
        guard let value else { return .missing(file: file, keyPath: keyPath, expected: expected) }
        return .wrong(file: file, keyPath: keyPath, expected: expected, found: value.summary)
    }

    /// Refuses a value that is no object and every key that is not in `known`.
    package func object(_ known: [String]) throws(ConfigurationError) {
        for (key, _) in try members() where !known.contains(key) {
            throw .unknownKey(file: file, keyPath: self[key].keyPath, known: known)
        }
    }

    /// The members of an object, sorted by key.
    package func members() throws(ConfigurationError) -> [(key: String, field: JSONField)] {
        guard case .object(let members) = value else { throw fault("an object") }
        return members.sortedFields.map {
            ($0, JSONField(file: file, keyPath: keyPath.isEmpty ? $0 : "\(keyPath).\($0)", value: $1))
        }
    }

    package func array(max: Int) throws(ConfigurationError) -> [JSONField] {
        guard case .array(let items) = value else { throw fault("an array") }
        guard items.count <= max else { throw fault("an array of at most \(max.counted("item"))") }
        return items.enumerated().map { index, item in
            JSONField(file: file, keyPath: "\(keyPath)[\(index)]", value: item)
        }
    }

    /// The text here without the white space that copying leaves around a single word; nil where there is no text.
    var word: String? {
        guard case .string(let text) = value else { return nil }
        if text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) { return text }
        let words = text.split(whereSeparator: \.isWhitespace)
        return words.count == 1 ? String(words[0]) : text
    }

    package func string() throws(ConfigurationError) -> String {
        guard case .string(let text) = value else { throw fault("a string") }
        return text
    }

    package func bool() throws(ConfigurationError) -> Bool {
        guard case .bool(let flag) = value else { throw fault("true or false") }
        return flag
    }

    package func unsigned(_ range: ClosedRange<UInt64> = 0...UInt64.max) throws(ConfigurationError) -> UInt64 {
        let expected =
            range.upperBound == .max
            ? "an integer of at least \(range.lowerBound)"
            : "an integer from \(range.lowerBound) to \(range.upperBound)"
        guard let number = (word.map { .string($0) } ?? value)?.unsigned, range.contains(number) else {
            throw fault(expected)
        }
        return number
    }

    package func integer(_ range: ClosedRange<Int>) throws(ConfigurationError) -> Int {
        Int(try unsigned(UInt64(range.lowerBound)...UInt64(range.upperBound)))
    }

    /// An amount: in KLAY as people write it, or in peb: a JSON integer, decimal digits or a 0x quantity in a string.
    package func amount() throws(ConfigurationError) -> UInt256 {
        let expected =
            "an amount such as \"5000 KLAY\", or peb below 2^256 as an integer, a decimal string or a 0x hex string"
        switch value {
        case .number(let digits):
            guard let amount = try? UInt256(decimal: digits) else { throw fault(expected) }
            return amount
        default:
            guard let word,
                let amount = (try? UInt256(decimal: word)) ?? (try? UInt256(hex: word)) ?? UInt256(inKLAY: word)
            else {
                throw fault(expected)
            }
            return amount
        }
    }

    package func address() throws(ConfigurationError) -> Address {
        // Any letter case: files that hold another one than EIP-55 have always been read.
        guard let word, let address = try? Address(hex: word) else {
            throw fault("an address: 0x and 40 hex digits")
        }
        return address
    }

    package func data() throws(ConfigurationError) -> Bytes {
        // Compilers print code without 0x.
        guard let word, let bytes = (try? Bytes(hex: word)) ?? (try? Bytes(hex: "0x" + word)) else {
            throw fault("bytes: 0x and an even number of hex digits")
        }
        return bytes
    }

    package func duration() throws(ConfigurationError) -> Duration {
        guard let word, let duration = Duration(text: word.lowercased()) else {
            throw fault("a duration such as \"1s\", \"250ms\" or \"0\"")
        }
        return duration
    }

    /// A value of an enumeration, by its name in the file.
    package func choice<Choice: RawRepresentable & CaseIterable>(
        _: Choice.Type
    ) throws(ConfigurationError) -> Choice where Choice.RawValue == String {
        try choice(among: Choice.allCases, by: \.rawValue)
    }

    /// One of these, by its name in whichever letter case.
    package func choice<Choice>(
        among known: some Collection<Choice>, by name: (Choice) -> String
    ) throws(ConfigurationError) -> Choice {
        guard let word, let choice = known.first(where: { name($0).lowercased() == word.lowercased() }) else {
            throw fault("one of \(known.map(name).joined(separator: ", "))")
        }
        return choice
    }

    /// This field, or nil where its key is absent: `try field["gasLimit"].present?.unsigned() ?? 60_000_000`.
    package var present: JSONField? { value == nil ? nil : self }
}
