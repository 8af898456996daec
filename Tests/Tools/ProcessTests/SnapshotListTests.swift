import Configuration
import Foundation
import Primitives
import Testing

@testable import DropInService

@Suite struct SnapshotListTests {
    private func inFolder(_ body: (String) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try body(folder.path)
    }

    private func bytes(_ words: [UInt64]) -> Bytes { words.flatMap { UInt256($0).hash.bytes } }

    @Test func `stored snapshot numbers continue after an interrupted write`() throws {
        try inFolder { folder in
            let (path, numbers) = (folder + "/snapshot-numbers", NumberedSnapshots(folder: folder))
            try SettingsFile.write(bytes([8, 0, 100, 3, 103, 5, 105, 7]) + [1, 2], to: path)
            #expect(try numbers.add(108) == 8)
            let ids = try [UInt256(0), 3, 4, 7, 8, 9].map { try numbers.id(of: $0) }
            #expect(ids == [100, 103, nil, nil, 108, nil])
            try numbers.remove(from: 3)
            #expect(try SettingsFile.read(path) == bytes([9, 0, 100]))
        }
    }

    @Test func `the list of snapshot ids keeps the latest ones, and a revert cuts it`() throws {
        try inFolder { folder in
            let (path, chains) = (folder + "/snapshot-ids", EarlierChains(network: folder))
            try SettingsFile.write(bytes(Array(0..<2_048)) + [1, 2], to: path)
            try chains.addSnapshot(2_048)
            #expect(try SettingsFile.read(path) == bytes(Array(1_024...2_048)))
            try chains.reverted(to: 1_024)
            try chains.reverted(to: 5)
            #expect(try SettingsFile.read(path) == bytes([1_024, 5]))
        }
    }
}
