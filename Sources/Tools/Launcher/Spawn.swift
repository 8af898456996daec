internal import ChainClient
internal import Platform
internal import Waiting

/// Starts processes.
package enum Spawn {
    /// Runs `executable` in a session of its own, so that no terminal's hang-up or Ctrl-C reaches it.
    ///
    /// Its input is `input` or /dev/null, and both outputs append to `log`; it inherits no other file and no signal setting.
    /// - Returns: The number of the process.
    package static func detached(
        executable: String, arguments: [String], adding variables: [String: String] = [:], log: String,
        input: Int32? = nil
    ) throws(TestnetError) -> Int32 {
        try start(executable, arguments, adding: variables, output: .log(log, input: input))
    }

    /// Runs a command, which is looked up in PATH, and returns its exit code. Cancelling the task sends it SIGTERM.
    ///
    /// - Parameter log: Nil gives it this process's terminal, input and outputs.
    package static func run(
        _ command: [String], adding variables: [String: String] = [:], log: String?
    ) async throws(TestnetError) -> Int32 {
        let id: Int32 = try start(
            "/bin/sh", ["-c", "exec \"$@\"", "firetower"] + command, adding: variables,
            output: log.map { .log($0) } ?? .inherited)
        let waiting = Task { await exitCode(of: id, within: .seconds(1 << 30)) ?? 1 }
        return await withTaskCancellationHandler {
            await waiting.value
        } onCancel: {
            // With a log it leads a process group of its own. Without, the terminal signals its children.
            kill(log == nil ? id : -id, SIGTERM)
        }
    }

    private static func start(
        _ executable: String, _ arguments: [String], adding variables: [String: String], output: ChildProcess.Output
    ) throws(TestnetError) -> Int32 {
        try askSystem { () throws(PlatformError) in
            try ChildProcess.start(executable, arguments, adding: variables, output: output)
        }
    }

    /// Waits for the end of a process that `detached` started.
    ///
    /// - Returns: What it ended with, 128 and the signal that ended it, or nil while it goes on; its end is still waited
    ///   for then, so that nothing of it remains.
    static func exitCode(of id: Int32, within deadline: Duration) async -> Int32? {
        let poll: Poll = Poll(every: .milliseconds(10), atMost: deadline)
        var status: Int32 = 0
        while unsafe waitpid(id, &status, WNOHANG) == 0 {
            guard await poll.next() else {
                Task { _ = await exitCode(of: id, within: .seconds(1 << 30)) }
                return nil
            }
        }
        return ChildProcess.exitCode(ofStatus: status)
    }
}

/// The program that is running, for starting more of it.
public enum ThisProgram {
    public static func path() throws(TestnetError) -> String {
        guard let path = ThisMachine.executablePath else {
            throw .operation("cannot find the running program", reason: systemReason())
        }
        return path
    }
}
