import Fixtures
import Foundation
import Testing

@testable import Launcher

struct `Reading a log` {
    private let folder: TemporaryFolder
    private let path: String

    init() throws {
        folder = try TemporaryFolder()
        path = try folder.write("", to: "log")
    }

    private func append(_ text: String) throws {
        let file: FileHandle = try FileHandle(forWritingTo: URL(filePath: path))
        try file.seekToEnd()
        try file.write(contentsOf: Data(text.utf8))
        try file.close()
    }

    private func append(lines: some Sequence<String>) throws { try append(lines.map { $0 + "\n" }.joined()) }

    /// The first half of a rotation.
    private func moveAside() throws {
        let previous: String = path + LogRotation.previousSuffix
        if FileManager.default.fileExists(atPath: previous) { try FileManager.default.removeItem(atPath: previous) }
        try FileManager.default.moveItem(atPath: path, toPath: previous)
    }

    private func rotate(thenWrite text: String = "") throws {
        try moveAside()
        try folder.write(text, to: "log")
    }

    @Test(arguments: [0, 1, 600, 1_000, 1_001, 1_999, 2_000, 10_000])
    func `returns as many lines as asked for, without a gap at the rotation`(count: Int) throws {
        let lines: [String] = (0..<2_000).map { "line \($0) " + String(repeating: "x", count: 130) }
        try append(lines: lines[..<1_000])
        try rotate()
        try append(lines: lines[1_000...])
        #expect(LogTail(path: path, lines: count).lines == lines.suffix(count))
    }

    @Test(arguments: 0..<8)
    func `keeps long lines and multi-byte characters whole at a chunk border`(shift: Int) throws {
        let chunk: Int = Int(LogFile.chunkBytes)
        let lines: [String] = [
            "first", String(repeating: "🔥", count: chunk / 2), String(repeating: "y", count: chunk - 5 + shift),
        ]
        try append(lines: lines)
        for count in 1...3 { #expect(LogTail(path: path, lines: count).lines == lines.suffix(count)) }
    }

    @Test
    func `counts a last line without a newline and one with a carriage return, but no empty line`() throws {
        try append("a\n\n\nb\r\nc\n\nd")
        #expect(LogTail(path: path, lines: 3).lines == ["b\r", "c", "d"])
        #expect(LogTail(path: path + ".missing").lines.isEmpty)
    }

    @Test(arguments: 1...3)
    func `has no gap and no repeat if the log rotates while it is opened`(afterOpens: Int) throws {
        try append("1\n")
        try rotate(thenWrite: "2\n")
        var opens: Int = 0
        var cursor: LogCursor = LogCursor(atEndOf: path, follows: true) { name in
            let file: LogFile? = LogFile(name)
            opens += 1
            if opens == afterOpens { #expect(throws: Never.self) { try rotate(thenWrite: "3\n") } }
            return file
        }
        let lines: [String] = cursor.lastLines(10) + cursor.nextLines()
        #expect(lines == (afterOpens < 3 ? ["2", "3"] : ["1", "2", "3"]))
    }

    @Test(arguments: 0...2)
    func `follows from exactly where the tail ends`(rotations: Int) throws {
        try append("old\nhal")
        var cursor: LogCursor = LogCursor(atEndOf: path, follows: true)
        try append("f\n")
        let later: [String] = (0..<rotations).map { "file \($0)" }
        for line in later { try rotate(thenWrite: line + "\n") }
        try append("unfini")
        #expect(cursor.lastLines(10) == ["old"])
        #expect(cursor.nextLines() == ["half"] + later)
        #expect(cursor.nextLines().isEmpty)
        try append("shed\n")
        #expect(cursor.nextLines() == ["unfinished"])
    }

    @Test
    func `follows a log that is missing, half rotated or truncated`() throws {
        try FileManager.default.removeItem(atPath: path)
        var cursor: LogCursor = LogCursor(atEndOf: path, follows: true)
        try folder.write("one\n", to: "log")
        try moveAside()
        #expect(cursor.nextLines() == ["one"])
        try folder.write("a long line\n", to: "log")
        #expect(cursor.nextLines() == ["a long line"])
        try FileHandle(forWritingTo: URL(filePath: path)).truncate(atOffset: 0)
        try append("short\n")
        #expect(cursor.nextLines() == ["short"])
    }
}
