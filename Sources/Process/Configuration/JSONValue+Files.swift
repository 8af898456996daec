public import JSON
public import Primitives

extension JSONValue {
    /// Reads the file of settings at `path`.
    public init(file path: String) throws(ConfigurationError) {
        self = try Self(settings: try SettingsFile.read(path, bytesMax: SettingsFile.jsonBytesMax), file: path)
    }

    /// Reads the documents in a file of another program, such as a genesis or a state dump, with the parser of settings.
    public static func documents(in bytes: Bytes, file: String) throws(ConfigurationError) -> [JSONValue] {
        do {
            return try JSONParser.parseSequenceLeniently(bytes)
        } catch {
            throw ConfigurationError(error, file: file)
        }
    }

    /// The line and column of the key at `keyPath` in the first of those documents.
    public static func place(of keyPath: String, in bytes: Bytes) -> (line: Int, column: Int)? {
        JSONParser.place(of: keyPath, in: bytes)
    }

    /// Reads the file of settings at `path` and makes a value of it. An error about a key says where that stands.
    package static func reading<Value>(
        _ path: String, _ make: (JSONValue) throws(ConfigurationError) -> Value
    ) throws(ConfigurationError) -> Value {
        let bytes = try SettingsFile.read(path, bytesMax: SettingsFile.jsonBytesMax)
        let document = try Self(settings: bytes, file: path)
        do throws(ConfigurationError) {
            return try make(document)
        } catch {
            throw error.placed { JSONParser.place(of: $0, in: bytes) }
        }
    }

    /// Reads a whole document that a program wrote. `file` only names it in the error.
    public init(parsing bytes: Bytes, file: String) throws(ConfigurationError) {
        do {
            self = try JSONParser.parse(TextEncoding.utf8(bytes), limits: .input)
        } catch {
            throw ConfigurationError(error, file: file)
        }
    }

    package init(settings bytes: Bytes, file: String, limits: JSONLimits = .input) throws(ConfigurationError) {
        do {
            self = try JSONParser.parseLeniently(bytes, limits: limits)
        } catch {
            throw ConfigurationError(error, file: file)
        }
    }
}

extension ConfigurationError {
    fileprivate init(_ error: JSONError, file: String) {
        if case .misplaced(let line, let column, let reason) = error {
            self = .misplaced(file: file, line: line, column: column, reason: reason)
        } else {
            self = .malformed(file: file, reason: error.description)
        }
    }
}
