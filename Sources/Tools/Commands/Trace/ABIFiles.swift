import CallDecoding
import Configuration
import JSON
import Launcher
import Platform
import Primitives

/// Reads the files and directories that `--abi` names.
enum ABIFiles {
    /// Files and directories that are looked at below one path.
    static let entriesMax = 50_000
    /// Compiler inputs and dependencies: large, and without artifacts of the project.
    private static let skippedDirectories: Set = ["build-info", "node_modules", ".git"]

    /// Where Foundry, Hardhat, Brownie and Ape put their artifacts.
    private static let usualPaths: [String] = ["out", "artifacts", "build/contracts", ".build/__local__.json"]

    /// Adds the artifacts of the project in the working directory. Nobody has asked for them, so a failure is a warning.
    static func addProject(to catalog: inout ABICatalog) {
        for path in usualPaths where FileManager.default.fileExists(atPath: path) {
            do { try add(path, to: &catalog) } catch { Console.complain("Warning: skipped \(error)\n") }
        }
    }

    /// Adds the ABIs at `path`. In a directory, other JSON files are skipped, and unreadable ones cause a warning.
    static func add(_ path: String, to catalog: inout ABICatalog) throws {
        var count = 0
        let isSearched = isDirectory(path)
        for file in isSearched ? try files(below: path) : [path] {
            do throws(ConfigurationError) {
                guard let document = try document(at: file) else { continue }
                catalog.add(document)
                count += 1
            } catch {
                guard isSearched else { throw error }
                Console.complain("Warning: skipped \(error)\n")
            }
        }
        guard count > 0 else {
            throw ConfigurationError.senseless(
                file: path,
                reason:
                    "no ABI found; expected a JSON array of ABI entries, or a compiler artifact with an \"abi\" field")
        }
    }

    private static func document(at path: String) throws(ConfigurationError) -> ABIDocument? {
        let json = try JSONValue(parsing: SettingsFile.read(path), file: path)
        do throws(CallDecodingError) {
            let name: Substring? = path.split(separator: "/").last?.prefix { $0 != "." }
            return try ABIDocument(json, fileName: name.map(String.init))
        } catch {
            throw .senseless(file: path, reason: error.description)
        }
    }

    private static func isDirectory(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path + "/.") }

    /// The .json and .abi files, sorted. Links to directories are not followed, because they can form a cycle.
    private static func files(below root: String) throws -> [String] {
        var (files, directories, count) = ([String](), [root], 0)
        while let directory = directories.popLast() {
            let names = try FileManager.default.contentsOfDirectory(atPath: directory)
            count += names.count
            guard count <= entriesMax else {
                throw ConfigurationError.senseless(
                    file: root, reason: "more than \(entriesMax.grouped) files; name the directory of the artifacts")
            }
            for name in names where !skippedDirectories.contains(name) {
                let path = directory + (directory.hasSuffix("/") ? "" : "/") + name
                if isDirectory(path) {
                    let type = try FileManager.default.attributesOfItem(atPath: path)[.type] as? FileAttributeType
                    if type == .typeDirectory { directories.append(path) }
                } else if name.hasSuffix(".json") || name.hasSuffix(".abi") {
                    files.append(path)
                }
            }
        }
        return files.sorted()
    }
}
