import Fixtures
import NIOCore
import NIOPosix
import Testing

@testable import Launcher
@testable import Platform

/// The look-ups of this system, and those of macOS, give the same answers about real processes.
@Suite(.timeLimit(.minutes(1)))
struct ProcessTableTests {
    static let tables: [any ProcessTable] = [ThisMachine.processes, ProcessTools()]

    @Test(arguments: tables)
    func `a process is found with its arguments and its log, until it exits`(table: any ProcessTable) async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let log = "\(System.absolute(folder.path))/größe 1"
        let id = try Spawn.detached(executable: "/bin/sleep", arguments: ["59"], log: log)
        let identity = try #require(ProcessIdentity(running: id))
        defer { identity.send(SIGKILL) }
        // posix_spawn returns before the kernel has set up the new arguments.
        while try table.commandLines()[id] != "/bin/sleep 59" { try await Task.sleep(for: .milliseconds(5)) }

        #expect(
            try table.summary(of: id) == ProcessSummary(name: "sleep", parent: getpid(), commandLine: "/bin/sleep 59"))
        #expect(try table.standardOutput(of: id) == OpenFilePath(listed: log))
        System.removeFile(log)
        #expect(try table.standardOutput(of: id) == OpenFilePath(listed: log, hasLinks: false))

        identity.send(SIGKILL)
        #expect(await Spawn.exitCode(of: id, within: .seconds(30)) == 128 + SIGKILL)
        #expect(try table.summary(of: id) == nil)
        #expect(try table.standardOutput(of: id) == nil)
    }

    @Test(arguments: tables)
    func `a listening socket is found with its process`(table: any ProcessTable) async throws {
        let port = try Ports.freeBase(nodes: 1)
        #expect(try table.sockets(port: port).filter(\.isListening) == [])
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1).bind(host: "127.0.0.1", port: port).get()
        #expect(try table.sockets(port: port).filter(\.isListening).flatMap(\.holders).contains(getpid()))
        try await server.close()
    }

    @Test(arguments: tables)
    func `memory is reported in bytes`(table: any ProcessTable) throws {
        let memory = try #require(try table.memory(of: getpid()))
        #expect(memory.resident > 8_000_000 && memory.resident < 8_000_000_000)
    }

    @Test
    func `a missing tool is an error, not an empty answer`() {
        #expect(throws: PlatformError.self) { try ProcessTools(searchPath: "/nonexistent").sockets(port: 1) }
    }
}
