/// The process table of macOS, read with `ps` and `lsof`. Unlike libproc, these can be tested on Linux.
struct ProcessTools: ProcessTable {
    private static let outputBytesMax: Int = 64 << 20
    var searchPath: String = "/bin:/usr/bin:/usr/sbin"

    func commandLines() throws(PlatformError) -> [Int32: String] {
        var found: [Int32: String] = [:]
        for line in try lines(of: ["ps", "-Aww", "-o", "pid=", "-o", "args="]) {
            let fields: [Substring] = line.split(separator: " ", maxSplits: 1)
            if fields.count == 2, let process = Int32(fields[0]) { found[process] = String(fields[1]) }
        }
        guard !found.isEmpty else { throw PlatformError(operation: "cannot list processes", reason: "ps listed none") }
        return found
    }

    func summary(of process: Int32) throws(PlatformError) -> ProcessSummary? {
        guard let name = try column("comm", of: process)?.split(separator: "/").last,
            let parent = try column("ppid", of: process).flatMap({ Int32($0) }),
            let commandLine = try column("args", of: process)
        else { return nil }
        return ProcessSummary(name: String(name), parent: parent, commandLine: commandLine)
    }

    func memory(of process: Int32) throws(PlatformError) -> ProcessMemory? {
        guard let kilobytes = try column("rss", of: process).flatMap({ UInt64($0) }) else { return nil }
        return ProcessMemory(resident: kilobytes << 10, proportional: nil, own: kilobytes << 10)
    }

    // With -F, lsof prints one field per line after a letter: p process, k link count, n name, T TCP state.
    func standardOutput(of process: Int32) throws(PlatformError) -> OpenFilePath? {
        let fields: [Substring] = try lines(of: ["lsof", "-nPw", "-a", "-p", "\(process)", "-d", "1", "-Fkn"])
        guard let name = fields.first(where: { $0.hasPrefix("n") }) else { return nil }
        return OpenFilePath(listed: String(name.dropFirst()), hasLinks: !fields.contains("k0"))
    }

    /// lsof lists only sockets that a process has open, so none is closing.
    func sockets(port: Int) throws(PlatformError) -> [ListedSocket] {
        var (listeners, others): ([Int32], [Int32]) = ([], [])
        var (process, isLocal): (Int32?, Bool) = (nil, false)
        for field in try lines(of: ["lsof", "-nPw", "-iTCP:\(port)", "-FpnT"]) {
            if field.hasPrefix("p") { process = Int32(field.dropFirst()) }
            // The name of a connection is "LOCAL->REMOTE".
            if field.hasPrefix("n") { isLocal = field.prefix { $0 != "-" }.hasSuffix(":\(port)") }
            guard field.hasPrefix("TST="), isLocal, let process else { continue }
            if field == "TST=LISTEN" { listeners.append(process) } else { others.append(process) }
        }
        return [
            ListedSocket(isListening: true, isClosing: false, holders: listeners),
            ListedSocket(isListening: false, isClosing: false, holders: others),
        ].filter { !$0.holders.isEmpty }
    }

    private func column(_ name: String, of process: Int32) throws(PlatformError) -> String? {
        try lines(of: ["ps", "-ww", "-p", "\(process)", "-o", "\(name)="]).first.map { String($0.drop { $0 == " " }) }
    }

    private func lines(of command: [String]) throws(PlatformError) -> [Substring] {
        let operation: String = "cannot run \(command[0])"
        guard let pipe = Syscall.makePipe() else {
            throw PlatformError(operation: operation, reason: systemReason())
        }
        defer { close(pipe.reading) }
        let child: Int32
        do {
            defer { close(pipe.writing) }
            // In the C locale, both tools escape the characters of a path that are not ASCII.
            child = try ChildProcess.start(
                "/usr/bin/env", command, adding: ["PATH": searchPath, "LC_ALL": "C.UTF-8"], output: .pipe(pipe.writing))
        }
        let output: [UInt8]? = Syscall.readAll(pipe.reading, bytesMax: Self.outputBytesMax)
        let readFailure: Int32 = errno
        if output == nil { kill(child, SIGKILL) }
        var status: Int32 = 0
        while unsafe waitpid(child, &status, 0) < 0, errno == EINTR {}
        guard let output else { throw PlatformError(operation: operation, reason: systemReason(readFailure)) }
        let code: Int32 = ChildProcess.exitCode(ofStatus: status)
        // Both exit with 1 if nothing matches.
        guard code <= 1 else { throw PlatformError(operation: operation, reason: "it exited with code \(code)") }
        return String(decoding: output, as: UTF8.self).split(separator: "\n")
    }
}
