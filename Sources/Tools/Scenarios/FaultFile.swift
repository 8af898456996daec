package import Configuration
import JSON
package import Misconduct
import Primitives

/// A fault file on disk or inside the program.
package struct FaultFile: Sendable {
    package let settings: FaultSettings
    private let name: String
    private let bytes: Bytes

    package static let shipped: [ShippedFile] = ShippedFile.all.filter { $0.directory == "faults" }

    package init(path: String) throws(ConfigurationError) {
        try self.init(name: path, bytes: SettingsFile.read(path, bytesMax: SettingsFile.jsonBytesMax))
    }

    package init(_ file: ShippedFile) throws(ConfigurationError) {
        try self.init(name: file.name, bytes: Bytes(file.text.utf8))
    }

    private init(name: String, bytes: Bytes) throws(ConfigurationError) {
        let document: JSONValue = try JSONValue(settings: bytes, file: name)
        guard case .object = document else { throw .senseless(file: name, reason: "expected an object") }
        guard document["steps"] == nil, document["fault"] == nil else {
            throw .senseless(
                file: name,
                reason: "this is a scenario for `run-scenario`, not a fault file; `inject NAME --print` prints one")
        }
        (self.name, self.bytes) = (name, bytes)
        do { settings = try document.valuesByPath() } catch { throw .senseless(file: name, reason: error.description) }
    }

    /// The error with the line and column of its key. Nil if the file does not have that.
    package func placed(_ error: FaultFileError) -> ConfigurationError? {
        JSONValue.place(of: error.keyPath, in: bytes).map {
            .senseless(file: "\(name): line \($0.line), column \($0.column)", reason: error.description)
        }
    }
}

extension FaultFileError {
    /// With indices in brackets, as the JSON parser has them.
    var keyPath: String {
        String(path.split(separator: ".").map { Int($0) == nil ? ".\($0)" : "[\($0)]" }.joined().dropFirst())
    }
}
