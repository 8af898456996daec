import EmbeddedFiles
import Platform

/// A sample that is embedded in the program: one file, or several that belong together.
package struct Example: Sendable {
    package struct File: Sendable {
        package let name: String
        package let text: String

        package init(name: String, text: String) { (self.name, self.text) = (name, text) }
    }

    package let name: String
    package let files: [File]

    package init(name: String, files: [File]) { (self.name, self.files) = (name, files) }

    private static let sources: [(path: String, text: String)] = ["contracts", "samples"].flatMap { directory in
        embeddedFiles(in: directory).map { ("\(directory)/\($0.path)", $0.text) }
    }
    /// It regenerates files of the repository, and is of no use without a checkout.
    private static let excluded = "samples/court/build.py"
    private static let bridgeContracts = ["BridgeDeployer", "TokenBridge", "TwinCollectible", "TwinToken"]

    /// Every file of samples/ and contracts/, by its file name.
    package static let singleFiles = files { _ in true }.map { Example(name: $0.name, files: [$0]) }

    /// The samples that consist of several files.
    package static let directories = [
        Example(name: "bridge", files: files { path in bridgeContracts.contains { path == "contracts/\($0).vy" } }),
        Example(name: "court", files: files { $0.hasPrefix("samples/court/") }),
        Example(name: "dogecoin", files: files { $0.hasPrefix("samples/dogecoin/") }),
        Example(name: "indexer", files: files { $0.hasPrefix("samples/indexer/") || $0 == "samples/token/Token.vy" }),
        Example(name: "monitoring", files: files { $0.hasPrefix("samples/monitoring/") }),
        Example(name: "ranger", files: files { $0.hasPrefix("samples/ranger/") }),
        Example(name: "shards", files: files { $0.hasPrefix("samples/shards/") }),
        Example(name: "shop", files: files { $0.hasPrefix("samples/shop/") }),
    ]

    private static func files(where includes: (String) -> Bool) -> [File] {
        sources.filter { $0.path != excluded && includes($0.path) }.map { path, text in
            File(name: String(path.split(separator: "/").last ?? ""), text: text)
        }
    }

    /// The names of the files that exist in `directory` with other contents than the example's.
    package func conflicts(in directory: String) -> [String] {
        files.filter { file in
            let path = "\(directory)/\(file.name)"
            return Self.exists(path) && FileManager.default.contents(atPath: path) != Data(file.text.utf8)
        }.map(\.name)
    }

    /// Creates `directory` and the files that are missing in it. It never replaces a file.
    package func write(to directory: String) throws {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        for file in files where !Self.exists("\(directory)/\(file.name)") {
            try Data(file.text.utf8).write(to: URL(filePath: "\(directory)/\(file.name)"), options: .withoutOverwriting)
        }
    }

    /// True also for a symbolic link whose target is missing.
    private static func exists(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: path)
            || (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil
    }
}
