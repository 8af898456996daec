import JSON
import Platform
package import Primitives

/// Finds the setting `rpcToken` for the programs that are not nodes.
package enum RPCToken {
    package static let variable: String = "FIRETOWER_RPC_TOKEN"
    private static let lengths: ClosedRange<Int> = 16...256

    /// These characters need no escaping in a header or a URL.
    static let format: JSONFormat<Secret<String>> = JSONFormat<String>.string.requiring(
        "\(lengths.lowerBound) to \(lengths.upperBound) characters from A-Z, a-z, 0-9, - and _"
    ) { token in
        lengths.contains(token.count)
            && token.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
    }.secret

    /// In a manifest, `true` asks for a random token and `false` for none. `Access` reads those from the document.
    static let settingFormat: JSONFormat<Secret<String>?> = JSONFormat.optional(format).reading {
        json, token throws(JSONMismatch) in json == true || json == false ? nil : try token.read(json)
    }

    private static let randomBytes: Int = 24

    package static func random() -> Secret<String> {
        Secret(String(Bytes((0..<randomBytes).map { _ in UInt8.random(in: .min ... .max) }).hex.dropFirst(2)))
    }

    /// Nil if the variable is not set or empty.
    package static func fromEnvironment() throws(ConfigurationError) -> Secret<String>? {
        guard let text = environmentValue(variable), !text.isEmpty else { return nil }
        return try format.load(.string(text), file: variable)
    }

    /// Nil also if this user cannot read the node's configuration. Such a user may still observe the node.
    package static func stored(inConfiguration file: String) -> Secret<String>? {
        try? JSONValue(file: file)[SettingTable.key(\.rpcToken)].map(format.read)
    }

    /// The token of the first node in a network's directory that has one.
    package static func stored(inNetwork directory: String) -> Secret<String>? {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return names.sorted().lazy.compactMap { stored(inConfiguration: "\(directory)/\($0)/config.json") }.first
    }
}
