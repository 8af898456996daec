@_exported public import JSON
public import Primitives

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

extension JSONTree {
    /// Reads the file of settings at `path`.
    public init(file path: String) throws(ConfigurationError) {
        self = try SettingsText.parse(try SettingsFile.read(path), file: path)
    }

    /// Reads the documents in a file of another program, such as a genesis or a state dump, with the parser of settings.
    public static func documents(in bytes: Bytes, file: String) throws(ConfigurationError) -> [JSONTree] {
        try SettingsText.parseSequence(bytes, file: file)
    }

    /// The line and column of the key at `keyPath` in the first of those documents.
    public static func place(of keyPath: String, in bytes: Bytes) -> (line: Int, column: Int)? {
        SettingsText.place(of: keyPath, in: bytes)
    }

    /// Reads the file of settings at `path` and makes a value of it. An error about a key says where that stands.
    package static func reading<Value>(
        _ path: String, _ make: (JSONTree) throws(ConfigurationError) -> Value
    ) throws(ConfigurationError) -> Value {
        let bytes = try SettingsFile.read(path)
        let document = try SettingsText.parse(bytes, file: path)
        do throws(ConfigurationError) {
            return try make(document)
        } catch {
            throw error.placed { SettingsText.place(of: $0, in: bytes) }
        }
    }

    /// Reads a whole document that a program wrote. `file` only names it in the error.
    public init(parsing bytes: Bytes, file: String) throws(ConfigurationError) {
        do {
            self = try JSONDecoder().decode(JSONTree.self, from: Data(bytes))
        } catch DecodingError.dataCorrupted(let context) {
            let reason = context.underlyingError.map { "\($0)" } ?? context.debugDescription
            throw .malformed(file: file, reason: reason)
        } catch {
            throw .malformed(file: file, reason: "\(error)")
        }
    }
}
