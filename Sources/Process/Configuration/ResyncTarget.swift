import JSON
package import Primitives

/// The block that a node must have again before it votes, after `resync` has deleted its data.
package struct ResyncTarget: Hashable, Sendable {
    package var era: UInt64
    package var height: Height

    package static let fileName: String = "resync-target.json"

    private static let format: JSONFormat<Self> = .object("ResyncTarget", blank: .init(era: 0, height: 0)) { fields in
        fields.required("era", \.era, .integer)
        fields.required("height", \.height, .integer)
    }

    package init(era: UInt64, height: Height) { (self.era, self.height) = (era, height) }

    /// Nil if the node with this data directory has never been resynced.
    package init?(in directory: String) throws(ConfigurationError) {
        guard SettingsFile.mode("\(directory)/\(Self.fileName)") != nil else { return nil }
        self = try Self.format.load(file: "\(directory)/\(Self.fileName)")
    }

    package func write(in directory: String) throws(ConfigurationError) {
        try SettingsFile.write(Self.format.write(self).json(), to: "\(directory)/\(Self.fileName)")
    }
}
