import Foundation
import PackagePlugin

/// Puts a folder's files into a module as text, so that the program needs no folder beside it.
@main
struct EmbedFiles: BuildToolPlugin {
    /// What each module that uses this carries.
    private static let folders = ["Configuration": "configs", "Page": "Sources/Process/Page/Files", "Examples": "."]
    /// The directories of the repository's root that `Examples` embeds. scripts/build.sh and .dockerignore list them too.
    private static let exampleDirectories = ["contracts", "samples"]
    /// Running a sample leaves other files beside its sources, such as bytecode caches and databases.
    private static let exampleExtensions: Set = ["c", "cpp", "h", "py", "rs", "swift", "vy"]

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        guard let folder = Self.folders[target.name] ?? Self.dashboardFolder(of: target.name) else {
            Diagnostics.error("EmbedFiles.swift names no folder for \(target.name)")
            return []
        }
        let root = context.package.directoryURL
        let (script, folderURL) = (root.appending(path: "Plugins/EmbedFiles/embed.sh"), root.appending(path: folder))
        let files = try folder == "." ? Self.exampleFiles(in: root) : Self.files(in: folderURL)
        let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedFiles.swift")
        let paths = [script, output, folderURL].map { $0.path(percentEncoded: false) }
        return [
            .buildCommand(
                displayName: "Embedding the files of \(target.name)", executable: URL(filePath: "/bin/sh"),
                arguments: paths + files,
                inputFiles: [script] + files.map { folderURL.appending(path: $0) }, outputFiles: [output])
        ]
    }

    /// A feature keeps its part of the dashboard in the module of its commands.
    private static func dashboardFolder(of module: String) -> String? {
        let suffix = "Commands"
        guard module.hasSuffix(suffix) else { return nil }
        return "Sources/Features/\(module.dropLast(suffix.count))/\(module)/Dashboard"
    }

    private static func files(in directory: URL) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: directory.path(percentEncoded: false))
            .filter { $0.contains(".") }.sorted()
    }

    private static func exampleFiles(in root: URL) throws -> [String] {
        try exampleDirectories.flatMap { name in try files(in: root.appending(path: name)).map { "\(name)/\($0)" } }
            .filter { !$0.contains("/.") && exampleExtensions.contains(URL(filePath: $0).pathExtension) }
    }
}
