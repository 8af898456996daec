import EmbeddedFiles
package import JSON
public import Primitives

/// A file of the repository's `configs` as it is inside the program: a manifest, or a scenario of the lab.
public struct ShippedFile: Sendable {
    /// Without its folder and `.json`: "default", "overspend".
    public let name: String
    /// Below `configs`: "", "scenarios", or a directory below that.
    public let directory: String
    public var isScenario: Bool { directory.hasPrefix("scenarios") }
    /// What stands in it.
    public let text: String

    /// The manifests first, each kind by name.
    public static let all: [ShippedFile] = embeddedFiles(in: "configs").filter { !isCompiled($0.path) }.map {
        path, text in
        let parts = path.split(separator: "/")
        return ShippedFile(
            name: String(parts.last?.dropLast(".json".count) ?? ""), directory: parts.dropLast().joined(separator: "/"),
            text: text)
    }

    private static func isCompiled(_ path: String) -> Bool {
        ["court/", "bridge/", "channels/", "plasma/", "reserve/"].contains(where: path.hasPrefix)
    }

    /// The bytes under `key` in a file of `configs` that holds compiled contracts or programs.
    public static func compiled(
        _ name: String, _ key: String, in directory: String = "court"
    ) throws(ConfigurationError) -> Bytes {
        let path = "\(directory)/\(name).json"
        guard let file = embeddedFiles(in: "configs").first(where: { $0.path == path }) else {
            throw .senseless(file: path, reason: "this file was not embedded when the program was built")
        }
        let document: JSONValue = try .init(parsing: Bytes(file.text.utf8), file: path)
        do { return try JSONReader(document).required(key, .code) } catch {
            throw ConfigurationError(error, file: path)
        }
    }

    package func document() throws(ConfigurationError) -> JSONValue {
        try JSONValue(parsing: Bytes(text.utf8), file: "\(name).json")
    }
}
