import Configuration

@testable import Launcher

extension NetworkFolder {
    private static let listsChannels: Void = FeatureEntries.install([
        FeatureEntries(services: service("channel-*", with: ListedEntry.database("channels.sqlite")))
    ])

    /// Makes the directory of a channel service, whose feature these tests do not link.
    func addService(_ name: String) throws {
        Self.listsChannels
        try System.makeDirectory(directory(of: name))
        for file in [Self.serviceMarker, "config.json", "key"] {
            try SettingsFile.write(Array("{}".utf8), to: "\(directory(of: name))/\(file)")
        }
    }
}
