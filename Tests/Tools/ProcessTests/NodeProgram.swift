import Configuration
import Fixtures
import Foundation
import JSON
import Launcher
import Primitives
import Testing

/// The program `node` as users run it.
enum NodeProgram {
    /// `$FIRETOWER_NODE` if it is set, otherwise the debug build next to the test bundle.
    static func path() throws -> String {
        let file =
            try ProcessInfo.processInfo.environment["FIRETOWER_NODE"]
            ?? products().appending(path: "node").path(percentEncoded: false)
        try #require(FileManager.default.isExecutableFile(atPath: file), "the program node was not built: \(file)")
        return file
    }

    /// The debug build of the program that has the feature in Tests/Support/SampleFeature.
    static func samplePath() throws -> String {
        try products().appending(path: "SampleNode").path(percentEncoded: false)
    }

    private static func products() throws -> URL {
        #if canImport(Darwin)
            let bundle = Bundle.allBundles.first { $0.bundlePath.hasSuffix(".xctest") }
            return try #require(bundle, "the test bundle is not loaded").bundleURL.deletingLastPathComponent()
        #else
            return URL(filePath: try ThisProgram.path()).deletingLastPathComponent()
        #endif
    }

    /// How a run of the program ended.
    struct Run: CustomTestStringConvertible {
        let arguments: [String]
        let status: Int32
        let output: String
        let errors: String

        var succeeded: Bool { status == 0 }
        /// The lines of both outputs.
        var text: String { output + errors }
        var testDescription: String { "node \(arguments.joined(separator: " ")): status \(status)\n\(text)" }

        func json() throws -> JSONValue {
            try JSONValue(parsing: Bytes(output.utf8), file: "the output of node \(arguments.joined(separator: " "))")
        }
    }

    /// A run that takes longer is killed, and fails.
    static let runDeadline = Duration.seconds(60)

    /// Runs `node` with `arguments` until it ends.
    static func run(_ arguments: String...) async throws -> Run { try await run(arguments) }

    static func run(_ arguments: [String]) async throws -> Run {
        let job = try Job(arguments)
        return try await job.end(within: runDeadline)
    }

    /// A run that goes on.
    final class Job {
        let process = Process()
        private let arguments: [String]
        private let folder: TemporaryFolder

        /// - Parameters:
        ///   - directory: Where it runs; where this process does if nil.
        ///   - environment: Its variables; those of this process if nil.
        ///   - program: Where it lies; where it was built if nil.
        init(
            _ arguments: [String], in directory: String? = nil, environment: [String: String]? = nil,
            program: String? = nil
        ) throws {
            self.arguments = arguments
            folder = try TemporaryFolder()
            process.executableURL = URL(filePath: try program ?? NodeProgram.path())
            process.arguments = arguments
            if let directory { process.currentDirectoryURL = URL(filePath: directory) }
            if let environment { process.environment = environment }
            // Into files: a pipe that nobody reads would hold the program up.
            process.standardOutput = try FileHandle(forWritingTo: folder.file("out"))
            process.standardError = try FileHandle(forWritingTo: folder.file("err"))
            process.standardInput = FileHandle.nullDevice
            try process.run()
        }

        deinit {
            if process.isRunning { kill(process.processIdentifier, SIGKILL) }
        }

        /// What it has written to standard output so far.
        func output() throws -> String { try folder.text("out") }

        /// What it has written to standard error so far.
        func errors() throws -> String { try folder.text("err") }

        /// Waits for the end by itself.
        func end(within deadline: Duration) async throws -> Run {
            try await until("node \(arguments.joined(separator: " ")) ends", within: deadline) { !process.isRunning }
            #expect(process.terminationReason == .exit, "node \(arguments) was ended by a signal")
            return Run(
                arguments: arguments, status: process.terminationStatus, output: try folder.text("out"),
                errors: try folder.text("err"))
        }
    }
}

extension TemporaryFolder {
    /// Folders of test runs whose process is no more.
    static func abandoned() -> [String] {
        let parent = FileManager.default.temporaryDirectory
        let names = (try? FileManager.default.contentsOfDirectory(atPath: parent.path(percentEncoded: false))) ?? []
        return names.filter { name in
            guard name.hasPrefix(prefix), let id = Int32(name.dropFirst(prefix.count).prefix { $0 != "-" }) else {
                return false
            }
            return ProcessIdentity(running: id) == nil
        }
        .map { parent.appending(path: $0).path(percentEncoded: false) }
    }
}

/// Waits until `condition` holds, and fails the test where it does not in time.
func until(
    _ what: @autoclosure () -> String, within deadline: Duration = .seconds(20),
    isolation: isolated (any Actor)? = #isolation, sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: () async throws -> Bool
) async throws {
    let clock = ContinuousClock()
    let end = clock.now + deadline
    while true {
        // Asked once more after the deadline: a busy machine may have let nobody run in between.
        let isLast = clock.now > end
        if try await condition() { return }
        try #require(!isLast, "not within \(deadline): \(what())", sourceLocation: sourceLocation)
        try await Task.sleep(for: .milliseconds(20))
    }
}
