import Fixtures
import Foundation
import Platform
import Testing

@testable import Launcher

struct LaunchHandshakeTests {
    private static let process = ProcessIdentity(id: 7, started: "now")

    @Test(
        arguments: [
            (process, true), (nil, false), (ProcessIdentity(id: 8, started: "now"), false),
            (ProcessIdentity(id: 7, started: "earlier"), false),
        ] as [(ProcessIdentity?, Bool)])
    func `a process whose launcher has died runs only if the pid file names it`(
        recorded: ProcessIdentity?, runs: Bool
    ) throws {
        let folder = try TemporaryFolder()
        let pidFile = "\(folder.path)/pid"
        try recorded?.write(toPIDFile: pidFile)
        let pipe = try #require(Syscall.makePipe())
        defer { close(pipe.reading) }
        close(pipe.writing)
        #expect(LaunchHandshake.isRecorded(Self.process, in: pidFile, input: pipe.reading) == runs)
    }

    @Test
    func `a process runs if a wrapper has replaced its input`() throws {
        let folder = try TemporaryFolder()
        let input = unsafe open("/dev/null", O_RDONLY)
        defer { close(input) }
        #expect(LaunchHandshake.isRecorded(Self.process, in: "\(folder.path)/pid", input: input))
    }
}
