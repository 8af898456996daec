internal import Configuration
internal import Platform

/// Keeps a launched process from running before its pid file names it.
///
/// A launcher can be killed between starting a process and writing that file. No command could stop such a process, and the
/// next launcher would start a second one. The process therefore waits for a byte on its input, which is a pipe.
package enum LaunchHandshake {
    /// The path of the pid file. It tells a process that its input is such a pipe.
    private static let variable: String = "FIRETOWER_PID_FILE"

    /// The launcher's side: starts a detached process, and lets it continue once `pidFile` names it.
    ///
    /// - Parameter spawn: Starts the process with these variables and this input, and identifies it.
    static func launch(
        pidFile: String,
        _ spawn: (_ variables: [String: String], _ input: Int32) throws(TestnetError) -> ProcessIdentity
    ) throws(TestnetError) -> ProcessIdentity {
        guard let pipe = Syscall.makePipe() else { throw .operation("cannot create a pipe", reason: systemReason()) }
        defer { for end in [pipe.reading, pipe.writing] { close(end) } }
        let identity: ProcessIdentity = try spawn([variable: System.absolute(pidFile)], pipe.reading)
        try identity.write(toPIDFile: pidFile)
        // Without the byte, the process reads the file, which has the same result.
        _ = Syscall.writeAll([1], to: pipe.writing)
        return identity
    }

    /// The side of the process, before it touches anything. Returns at once if no launcher has started it.
    package static func awaitLauncher() throws(TestnetError) {
        guard let pidFile = environmentValue(variable) else { return }
        unsafe unsetenv(variable)
        // The launcher has started the leader of this session, which is this process or a wrapper script.
        guard isRecorded(ProcessIdentity(running: getsid(0)), in: pidFile, input: STDIN_FILENO) else {
            throw .operation("this process does not start", reason: "its launcher has not written \(pidFile)")
        }
    }

    /// Waits until the launcher has sent its byte, has given up or has died.
    static func isRecorded(_ process: ProcessIdentity?, in pidFile: String, input: Int32) -> Bool {
        // A wrapper script may have replaced the input. The file may then not be written yet, and says nothing.
        guard Syscall.isPipe(input) else { return true }
        var (byte, count): (UInt8, Int) = (0, 0)
        repeat { count = unsafe read(input, &byte, 1) } while count < 0 && errno == EINTR
        // A launcher that died after writing the file leaves a process that others take for a running one.
        return count == 1 || (process != nil && ProcessIdentity(pidFile: pidFile) == process)
    }
}

// A pid file has two lines: the id of the process and its start time.
extension ProcessIdentity {
    /// Nil if the file is missing or damaged.
    init?(pidFile: String) {
        guard let bytes = try? SettingsFile.read(pidFile) else { return nil }
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard lines.count == 2, let id = Int32(lines[0]) else { return nil }
        self.init(id: id, started: String(lines[1]))
    }

    func write(toPIDFile path: String) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write(Array("\(id)\n\(started)\n".utf8), to: path)
        }
    }
}
