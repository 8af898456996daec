import ChainClient
import Fixtures
import Foundation
import NIOCore
import Testing

struct `The text of an error` {
    private enum Undescribed: Error {
        case notThere
        case failed(String)
        case tooMany(limit: Int, found: Int?)
        case late(after: Duration)
        case wrapped(any Error)
    }

    private struct TooManyConnections: Error {}

    private struct Document: Decodable {
        let ports: [Int]
    }

    private func text(of work: () throws -> Void) throws -> String {
        try #require(throws: (any Error).self, performing: work).readableDescription
    }

    @Test(.enabled(if: FileManager.default.fileExists(atPath: "/dev/full")))
    func `names the file and the cause when the disk is full`() throws {
        let text = try text { try Data([1]).write(to: URL(filePath: "/dev/full")) }
        #expect(text == "/dev/full: No space left on device")
    }

    @Test
    func `names both files of a failed copy or move`() throws {
        let folder = try TemporaryFolder()
        try folder.write("key", to: "source")
        let (source, target) = ("\(folder.path)/source", "\(folder.path)/missing/target")
        let copy = try text { try FileManager.default.copyItem(atPath: source, toPath: target) }
        #expect(copy == "cannot copy \(source) to \(target): No such file or directory")
        let move = try text { try FileManager.default.moveItem(atPath: source, toPath: target) }
        #expect(move == "cannot move \(source) to \(target): No such file or directory")
    }

    @Test(arguments: [
        (#"{}"#, #"field "ports" is missing"#), (#"{"ports":[1,"x"]}"#, #"field "ports.1" has the wrong type"#),
        (#"{"ports":null}"#, #"field "ports" must not be null"#),
    ])
    func `names the field that cannot be decoded`(json: String, expected: String) throws {
        #expect(try text { _ = try JSONDecoder().decode(Document.self, from: Data(json.utf8)) } == expected)
    }

    @Test
    func `is never a Swift value`() {
        let cases: [(error: any Error, text: String)] = [
            (CocoaError(.fileWriteOutOfSpace), "No space left on device"),
            (POSIXError(.EACCES), "Permission denied"),
            (IOError(errnoCode: POSIXErrorCode.EPIPE.rawValue, reason: "write(descriptor:)"), "Broken pipe"),
            (ChannelError.connectTimeout(.milliseconds(2_500)), "the connection timed out after 2.5 s"),
            (ChannelError.ioOnClosedChannel, "the connection was closed"),
            (CancellationError(), "the operation was cancelled"),
            (Undescribed.notThere, "not there"),
            (Undescribed.failed("seed 7"), "failed: seed 7"),
            (Undescribed.tooMany(limit: 1, found: 2), "too many: limit 1, found 2"),
            (Undescribed.late(after: .milliseconds(840)), "late: after 840 ms"),
            (Undescribed.wrapped(POSIXError(.ENOSPC)), "wrapped: No space left on device"),
            (TooManyConnections(), "too many connections"),
            (RPCAddressError.unknownScheme, RPCAddressError.unknownScheme.description),
        ]
        for (error, text) in cases { #expect(error.readableDescription == text) }
    }

    @Test(arguments: [(0, "0 ms"), (999, "999 ms"), (1_000, "1 s"), (2_599, "2.5 s"), (1_200_000, "1,200 s")])
    func `gives times with a unit`(milliseconds: Int, expected: String) {
        #expect(Duration.milliseconds(milliseconds).formattedTime == expected)
    }
}
