internal import Configuration
internal import Platform
internal import Primitives
internal import Waiting

/// A process that ends a temporary network if its owner exits without doing so, for example after SIGKILL.
///
/// Its input is a pipe that only the owner can write to, so the input ends when the owner does. Each line names a further
/// process to stop, or dismisses the watchdog.
package struct Watchdog: Sendable {
    /// The command of the program that calls `run`.
    package static let command: String = "remove-after"
    private static let dismissal: String = "dismissed"
    /// Far more than the lines of any command.
    private static let inputBytesMax: Int = 1 << 20
    /// A process closes its files just before it ends.
    private static let exitPollInterval: Duration = .milliseconds(5)

    /// The owner keeps both ends open, so that a write cannot raise SIGPIPE.
    private let pipe: (reading: Int32, writing: Int32)

    /// The watchdog is always this program, whichever one the nodes run.
    init(for folder: NetworkFolder, _ ending: TemporaryNetwork.Ending) async throws(TestnetError) {
        let owner: ProcessIdentity = try Self.owner()
        let command: [String] = [
            try ThisProgram.path(), Self.command, "\(owner.id)", owner.started, ending.rawValue,
            System.absolute(folder.path),
        ]
        guard let pipe = Syscall.makePipe() else { throw Self.failure(systemReason()) }
        self.pipe = pipe
        // Brownie kills all descendants of anvil. The shell exits at once, so the watchdog is not one of them.
        let shell: Int32 = try Spawn.detached(
            executable: "/bin/sh", arguments: ["-c", "exec 3<&0; \"$@\" <&3 3<&- &", "sh"] + command, log: "/dev/null",
            input: pipe.reading)
        guard await Spawn.exitCode(of: shell, within: Readiness.deadline) == 0 else {
            throw Task.isCancelled ? .waitGivenUp : Self.failure("/bin/sh failed")
        }
    }

    static func owner() throws(TestnetError) -> ProcessIdentity {
        guard let owner = ProcessIdentity(running: Int32(System.processID)) else {
            throw failure("this process is not in the process table")
        }
        return owner
    }

    private static func failure(_ reason: String) -> TestnetError {
        .operation("cannot start the watchdog", reason: reason)
    }

    func watch(_ process: ProcessIdentity) throws(TestnetError) { try send("\(process.id) \(process.started)") }

    /// Makes the watchdog exit without touching anything. Nothing may be sent afterwards.
    func dismiss() throws(TestnetError) {
        defer { for end in [pipe.reading, pipe.writing] { close(end) } }
        try send(Self.dismissal)
    }

    private func send(_ line: String) throws(TestnetError) {
        guard Syscall.writeAll(Bytes("\(line)\n".utf8), to: pipe.writing) else {
            throw .operation("cannot write to the watchdog", reason: systemReason())
        }
    }

    /// The watchdog's side: waits for the end of `owner`, however it ends, and then ends the network.
    package static func run(
        after owner: ProcessIdentity, _ ending: TemporaryNetwork.Ending, _ folder: NetworkFolder
    ) async throws(TestnetError) {
        let input: Bytes? = Syscall.isPipe(STDIN_FILENO) ? Syscall.readAll(STDIN_FILENO, bytesMax: inputBytesMax) : nil
        let lines: [Substring] = String(decoding: input ?? [], as: UTF8.self).split(separator: "\n")
        // Whatever has ended the input, the process table decides.
        guard !lines.contains(dismissal[...]),
            await Poll(every: exitPollInterval).until({ owner.state == .stopped })
        else { return }
        for words in lines.map({ $0.split(separator: " ", maxSplits: 1) }) where words.count == 2 {
            if let id = Int32(words[0]) { ProcessIdentity(id: id, started: String(words[1])).send(SIGKILL) }
        }
        try await TemporaryNetwork(folder).end(ending)
    }
}
