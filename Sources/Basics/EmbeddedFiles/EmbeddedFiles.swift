/// The files below a directory of the repository, by their paths in it. Plugins/EmbedFiles/embed.sh selects them.
package func embeddedFiles(in directory: String) -> [(path: String, text: String)] {
    let prefix: String = directory + "/"
    let files: [(path: String, text: String)] = repositoryFiles.filter { $0.path.hasPrefix(prefix) }
    precondition(!files.isEmpty, "no file of \(directory) is embedded")
    return files.map { (String($0.path.dropFirst(prefix.count)), $0.text) }
}

/// The commit that the program was built from, or nil if the sources were not a git checkout.
@inline(never)
package func embeddedCommit() -> String? { repositoryCommit.isEmpty ? nil : repositoryCommit }
