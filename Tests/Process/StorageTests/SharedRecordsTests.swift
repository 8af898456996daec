import Primitives
import Testing

@testable import Storage

@Suite struct SharedRecordsTests {
    private let scratch: Scratch

    init() throws { scratch = try .init() }

    private func open() throws -> SharedRecords {
        try SharedRecords(path: scratch["cache"], locks: scratch["locks"], isOneFile: false)
    }

    @Test func `a commit starts no automatic checkpoint, which would not hold the write lock`() throws {
        let records = try open()
        let size = try scratch.read("cache").count
        try records.add([("large", Bytes(repeating: 1, count: 5_000_000))], of: .zero)
        #expect(try scratch.read("cache").count == size)
    }

    @Test func `the log of two writers stays short, and each reads what the other has added`() throws {
        let writers = [try open(), try open()]
        let count = 16 * SharedRecords.recordsPerCheckpointMax
        for number in 0..<count { try writers[number % 2].add([("\(number)", [UInt8(number % 256)])], of: .zero) }
        // Without checkpoints, each commit would add at least two pages.
        #expect(try scratch.read("cache-wal").count < count * 4_096 / 2)
        for number in 0..<count {
            #expect(try writers[1 - number % 2].value(for: "\(number)", of: .zero) == [UInt8(number % 256)])
        }
    }
}
