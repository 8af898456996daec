import Configuration
import Foundation
import Primitives
import Testing

@testable import DropInCommands
@testable import StateFiles

@Suite struct DumpLimitTests {
    @Test func aDumpThatCannotBeLoadedGoesBesideTheFile() async throws {
        let folder: URL = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let path: String = folder.path + "/state.json"
        let file: SharedStateFile = .init(path, bytesMax: 2)
        try await file.save([1, 2], isAsStarted: false)
        await #expect(throws: (any Error).self) { try await file.save([1, 2, 3], isAsStarted: false) }
        #expect(try SettingsFile.read(path) == [1, 2])
        #expect(try SettingsFile.read(path + ".oversized") == [1, 2, 3])
    }

    @Test func displacedVersionsAreKeptWithinTheirLimit() async throws {
        let folder: URL = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        func versions() throws -> [UInt8] {
            try FileManager.default.contentsOfDirectory(atPath: folder.path)
                .flatMap { try SettingsFile.read("\(folder.path)/\($0)") }.sorted()
        }
        let limit: Int = SharedStateFile.displacedMax
        let files: [SharedStateFile] = (0..<limit + 2).map { _ in .init(folder.path + "/state.json") }
        for turn in 0..<6 { try await files[turn % 2].save([UInt8(turn)], isAsStarted: false) }
        #expect(try versions() == [4, 5])
        for index in 2...limit { try await files[index].save([UInt8(index + 4)], isAsStarted: false) }
        #expect(try versions() == Array(4...UInt8(limit + 4)))
        await #expect(throws: (any Error).self) { try await files[limit + 1].save([255], isAsStarted: false) }
        #expect(try versions() == Array(4...UInt8(limit + 4)))
    }

    @Test func executedBlocksStayWithinTheirBytes() {
        let (cache, other): (ExecutedBlocks<String>, Hash32) = (.init(bytesMax: 10), UInt256(1).hash)
        cache.keep("first", bytes: 6, at: 1, hash: .zero)
        cache.keep("second", bytes: 5, at: 2, hash: .zero)
        #expect(cache.value(at: 1, hash: .zero) == "first")
        #expect(cache.value(at: 2, hash: .zero) == nil)
        cache.keep("replaced", bytes: 10, at: 1, hash: other)
        #expect(cache.value(at: 1, hash: .zero) == nil)
        #expect(cache.value(at: 1, hash: other) == "replaced")
    }
}
