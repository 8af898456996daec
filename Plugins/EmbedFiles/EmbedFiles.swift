import Foundation
import PackagePlugin

/// Runs embed.sh for a plain `swift build` or an editor. scripts/build.sh runs it without this plugin, and says why.
@main
struct EmbedFiles: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let root: URL = context.package.directoryURL
        let output: URL = context.pluginWorkDirectoryURL.appending(path: "Generated")
        let paths: [URL] = [root.appending(path: "Plugins/EmbedFiles/embed.sh"), root, output]
        return [
            .prebuildCommand(
                displayName: "Embedding files", executable: URL(filePath: "/bin/sh"),
                arguments: paths.map { $0.path(percentEncoded: false) }, outputFilesDirectory: output)
        ]
    }
}
