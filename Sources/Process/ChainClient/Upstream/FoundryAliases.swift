import Configuration
import Platform
import Primitives

/// Resolves the names under `rpc_endpoints` in foundry.toml. Only command lines use it, so that no client of a node can
/// spend the user's keys.
package struct FoundryAliases {
    /// It names files, lines and variables, but never a value.
    package struct AliasError: Error, CustomStringConvertible {
        package let description: String
    }

    private let directory: String
    private let environment: [String: String]

    private static let fileBytesMax: Int = 1 << 20
    /// A variable may repeat others, and so double in each line.
    private static let valueBytesMax: Int = 64 << 10

    /// Nil stands for the working directory and the environment of the process.
    package init(directory: String? = nil, environment: [String: String]? = nil) {
        self.directory = directory ?? FileManager.default.currentDirectoryPath
        self.environment = environment ?? ProcessInfo.processInfo.environment
    }

    /// The URLs of an alias. Any other text is returned as it is, because a URL may be a bare host name.
    package func urls(for name: String) throws(AliasError) -> [String] {
        guard !name.contains(where: ":/@?".contains) else { return [name] }
        let parts: [Substring] = directory.split(separator: "/")
        let root: String =
            (0...parts.count).reversed().map { parts.prefix($0).map { "/\($0)" }.joined() }
            .first { FileManager.default.fileExists(atPath: "\($0)/foundry.toml") } ?? directory
        let files: [String] =
            [environment["FOUNDRY_CONFIG"] ?? "\(root)/foundry.toml"]
            + (environment["HOME"].map { ["\($0)/.foundry/foundry.toml"] } ?? [])
        for file in files {
            guard let text = try Self.text(of: file), text.contains(name) else { continue }
            let strings: [[String]: [String]]
            do { strings = try TOMLStrings.read(text) } catch {
                throw AliasError(description: "\(file): invalid TOML in line \(error.line)")
            }
            let variables: [String: String] = try variables(in: [root, directory])
            let tables: [[String]] = [
                ["profile", variables["FOUNDRY_PROFILE"] ?? "default"], [], ["profile", "default"],
            ]
            let paths: [[String]] = tables.flatMap { table in
                [[], ["endpoint"], ["url"], ["endpoints"]].map { table + ["rpc_endpoints", name] + $0 }
            }
            guard let templates = paths.compactMap({ strings[$0] }).first else { continue }
            return try templates.map { template throws(AliasError) in
                let (url, missing): (String, String?) = try Self.expand(template[...], variables, needsBraces: true)
                guard let missing else { return url }
                throw AliasError(
                    description: "\(name) in \(file) needs \(missing): set it in the environment or in .env")
            }
        }
        return [name]
    }

    /// The text of the file that `FOUNDRY_ENV_FILE` names, or else that of each `.env` file.
    private func variableFiles(in directories: [String]) throws(AliasError) -> [String] {
        guard let name = environment["FOUNDRY_ENV_FILE"], !name.isEmpty else {
            return try directories.map { place throws(AliasError) in try Self.text(of: "\(place)/.env") ?? "" }
        }
        guard let text = try Self.text(of: name.hasPrefix("/") ? name : "\(directory)/\(name)") else {
            throw AliasError(description: "FOUNDRY_ENV_FILE names \(name), which is not a file")
        }
        return [text]
    }

    /// The environment, and what the files of variables add to it. The first definition counts.
    private func variables(in directories: [String]) throws(AliasError) -> [String: String] {
        var found: [String: String] = environment
        for text in try variableFiles(in: directories) {
            for line in text.split(whereSeparator: \.isNewline) {
                let parts: [Substring] = line.split(separator: "=", maxSplits: 1)
                guard parts.count == 2, !parts[0].contains("#"),
                    let name = parts[0].split(whereSeparator: \.isWhitespace).last.map(String.init), found[name] == nil
                else { continue }
                let rest: Substring = parts[1].drop(while: \.isWhitespace)
                let quote: Character? = rest.first.flatMap { "'\"".contains($0) ? $0 : nil }
                let value: Substring =
                    quote == nil ? rest.prefix { !$0.isWhitespace } : rest.dropFirst().prefix { $0 != quote }
                guard rest.first != "#" else { continue }
                found[name] = quote == "'" ? String(value) : try Self.expand(value, found, needsBraces: false).text
            }
        }
        return found
    }

    /// - Returns: Also the first variable that is not set.
    private static func expand(_ template: Substring, _ variables: [String: String], needsBraces: Bool)
        throws(AliasError) -> (text: String, missing: String?)
    {
        var (rest, text, missing): (Substring, String, String?) = (template, "", nil)
        while let character = rest.popFirst() {
            let hasBraces: Bool = rest.first == "{"
            guard character == "$", hasBraces || !needsBraces else {
                text.append(character)
                continue
            }
            let name: Substring = rest.dropFirst(hasBraces ? 1 : 0).drop { $0 == " " }
                .prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            rest = hasBraces ? rest.drop { $0 != "}" }.dropFirst() : rest[name.endIndex...]
            if let value = variables[String(name)] { text += value } else { missing = missing ?? String(name) }
            guard text.utf8.count <= valueBytesMax else {
                throw AliasError(description: "\(name) makes a value longer than \(valueBytesMax.counted("byte"))")
            }
        }
        return (text, missing)
    }

    /// Nil if there is no such file. A directory called `.env` is a Python environment.
    private static func text(of file: String) throws(AliasError) -> String? {
        guard FileManager.default.fileExists(atPath: file), unsafe access("\(file)/.", F_OK) != 0 else { return nil }
        do { return String(decoding: try SettingsFile.read(file, bytesMax: fileBytesMax), as: UTF8.self) } catch {
            throw AliasError(description: error.description)
        }
    }
}
