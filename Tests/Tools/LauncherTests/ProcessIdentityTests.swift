#if os(Linux)
    import Fixtures
    import Foundation
    import Testing

    @testable import Launcher
    @testable import Platform

    @Suite(.timeLimit(.minutes(1)))
    struct ProcessIdentityTests {
        @Test
        func `a process runs until its last thread has exited`() async throws {
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let script = """
                import ctypes, threading, time
                threading.Thread(target=time.sleep, args=[60]).start()
                ctypes.CDLL(None).pthread_exit(None)
                """
            let id = try Spawn.detached(
                executable: "/usr/bin/env", arguments: ["python3", "-c", script], log: "\(folder.path)/log")
            while ProcFileSystem.statistics(of: id)?.first != "Z" { try await Task.sleep(for: .milliseconds(5)) }

            let identity = try #require(ProcessIdentity(running: id))
            #expect(identity.send(SIGKILL))
            while identity.state != .stopped { try await Task.sleep(for: .milliseconds(5)) }
            #expect(ProcFileSystem.statistics(of: id) == nil)
        }
    }
#endif
