import CSpawn

/// Starts processes with posix_spawn.
package enum ChildProcess {
    package enum Output {
        /// The terminal, input and outputs of this process.
        case inherited
        /// Both outputs append to this file. The process runs in a session of its own, and has no input unless one is given.
        case log(String, input: Int32? = nil)
        /// Standard output goes to this descriptor.
        case pipe(Int32)
    }

    /// Returns the process id. The process inherits no other file and no signal setting.
    package static func start(
        _ executable: String, _ arguments: [String], adding variables: [String: String], output: Output
    ) throws(PlatformError) -> Int32 {
        #if canImport(Glibc)
            var actions = unsafe posix_spawn_file_actions_t()
            var attributes = posix_spawnattr_t()
            // glibc ≥ 2.26 has POSIX_SPAWN_SETSID; its header hides the name from Swift behind _GNU_SOURCE.
            let (newSession, closingOthers): (Int32, Int32) = (0x80, 0)
        #else
            var actions: posix_spawn_file_actions_t? = nil
            var attributes: posix_spawnattr_t? = nil
            let (newSession, closingOthers): (Int32, Int32) = (POSIX_SPAWN_SETSID, POSIX_SPAWN_CLOEXEC_DEFAULT)
        #endif
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawnattr_init(&attributes)
        defer {
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        var flags: Int32 = POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | closingOthers
        #if canImport(Darwin)
            for file in STDIN_FILENO...STDERR_FILENO { unsafe posix_spawn_file_actions_addinherit_np(&actions, file) }
        #endif
        switch output {
        case .inherited: break
        case .pipe(let file): unsafe posix_spawn_file_actions_adddup2(&actions, file, STDOUT_FILENO)
        case .log(let log, let input):
            flags |= newSession
            if let input {
                unsafe posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO)
            } else {
                unsafe posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
            }
            unsafe posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, log, O_WRONLY | O_CREAT | O_APPEND, 0o644)
            unsafe posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)
        }
        #if canImport(Glibc)
            // A node must not inherit the pipes or locks of the launcher's parent process.
            _ = unsafe posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1)
        #endif

        var everySignal = sigset_t()
        var noSignal = sigset_t()
        unsafe sigfillset(&everySignal)
        unsafe sigemptyset(&noSignal)
        unsafe posix_spawnattr_setsigdefault(&attributes, &everySignal)
        unsafe posix_spawnattr_setsigmask(&attributes, &noSignal)
        unsafe posix_spawnattr_setflags(&attributes, Int16(flags))

        let environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }.map { "\($0.key)=\($0.value)" }
            .sorted()
        var id: pid_t = 0
        let code = unsafe withCStrings([executable] + arguments) { arguments in
            unsafe withCStrings(environment) { environment in
                unsafe posix_spawn(&id, executable, &actions, &attributes, arguments, environment)
            }
        }
        guard code == 0 else {
            throw PlatformError(operation: "cannot start \(executable)", reason: systemReason(code))
        }
        return id
    }

    /// The exit code in a status from wait(2), or 128 plus the signal that ended the process.
    package static func exitCode(ofStatus status: Int32) -> Int32 {
        let signal: Int32 = status & 0x7f
        return signal == 0 ? status >> 8 & 0xff : 128 + signal
    }

    /// `texts` as a null-terminated array of C strings for the duration of `body`.
    private static func withCStrings<Result>(
        _ texts: [String], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Result
    ) -> Result {
        let pointers = UnsafeMutableBufferPointer<UnsafeMutablePointer<CChar>?>
            .allocate(capacity: texts.count + 1)
        for (index, text) in texts.enumerated() { unsafe pointers[index] = strdup(text) }
        unsafe pointers[texts.count] = nil
        defer {
            for index in texts.indices { unsafe free(pointers[index]) }
            unsafe pointers.deallocate()
        }
        return unsafe body(pointers.baseAddress!)
    }
}
