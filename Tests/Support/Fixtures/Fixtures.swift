import Compression
public import Foundation
public import Primitives

/// Why a fixture cannot be read.
public struct FixtureFailure: Error, CustomStringConvertible {
    public let description: String
}

/// Third-party test data, read in place: `$FIRETOWER_FIXTURES`, else `../shared/fixtures` beside this checkout.
///
/// Nothing of it is copied into the repository. Where the folder is absent the suites that need it
/// say so in one line and do not run; with `FIRETOWER_REQUIRE_FIXTURES=1` its absence is a failure.
///
/// No test library is used here: programs with Swift's runtime inside, such as the conformance runner, have none.
public enum Fixtures {
    /// The root of this repository.
    public static let checkout: URL = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    /// Where the folder is expected.
    public static let path: String =
        ProcessInfo.processInfo.environment["FIRETOWER_FIXTURES"]
        ?? checkout.deletingLastPathComponent().appending(path: "shared/fixtures").path(percentEncoded: false)

    /// The folder, or nil where this checkout stands alone.
    public static let folder: URL? =
        FileManager.default.fileExists(atPath: path + "/MANIFEST.md") ? URL(filePath: path) : nil

    private static let areRequired: Bool = ProcessInfo.processInfo.environment["FIRETOWER_REQUIRE_FIXTURES"] == "1"

    /// The exit code of a test program that ran nothing for lack of the folder. `scripts/test` reports 77 as skipped.
    public static var exitCodeIfAbsent: Int32 { areRequired ? 1 : 77 }

    /// The condition of every suite that reads fixtures: false, with a loud line, where they are absent.
    public static let arePresent: Bool = {
        if folder != nil || areRequired { return true }
        FileHandle.standardError.write(
            Data(
                """
                *** FIXTURES ABSENT: third-party vectors did NOT run. Set FIRETOWER_FIXTURES to their folder. ***

                """.utf8))
        return false
    }()

    /// The condition of a suite whose data lies outside the folder, at `path` relative to it, and can be absent alone.
    public static func include(_ path: String) -> Bool {
        guard let folder, !areRequired else { return arePresent }
        let place: String = folder.appending(path: path).path(percentEncoded: false)
        if FileManager.default.fileExists(atPath: place) { return true }
        FileHandle.standardError.write(Data("*** NOT TESTED: \(place) is missing ***\n".utf8))
        return false
    }

    /// The JSON document at `path` below the folder; a name that ends in `.gz` is unpacked.
    public static func json(_ path: String) throws -> Any {
        try JSONSerialization.jsonObject(with: data(path), options: [.fragmentsAllowed])
    }

    /// The same document as an object with string keys.
    public static func object(_ path: String) throws -> [String: Any] {
        guard let object = try json(path) as? [String: Any] else {
            throw FixtureFailure(description: "\(path) is not a JSON object")
        }
        return object
    }

    /// The bytes at `path` below the folder, unpacked if its name ends in `.gz`.
    public static func data(_ path: String) throws -> Data {
        guard let folder else {
            throw FixtureFailure(description: "the fixtures are absent: set FIRETOWER_FIXTURES")
        }
        let file = folder.appending(path: path)
        let content = try Data(contentsOf: file)
        return try path.hasSuffix(".gz") ? Data(unpacked(content)) : content
    }

    /// Bytes of the largest file when it is unpacked.
    private static let unpackedBytesMax = 1 << 30

    /// What gzip has packed.
    public static func unpacked(_ content: Data) throws -> Bytes {
        try gunzipped(Bytes(content), limit: unpackedBytesMax)
    }
}
