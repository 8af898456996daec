internal import Crypto
internal import Platform
internal import Primitives
internal import Synchronization

/// Both outputs without a buffer: a line is out when `print` returns, also into a pipe or a file.
///
/// Every address that passes here gets its checksum (EIP-55), so that it can be copied into web3.py. Control
/// characters are escaped, because lines contain text from contracts, files and peers.
public enum Console {
    private static let isOutputReserved: Atomic<Bool> = Atomic(false)
    private static let endsWithOutput: Atomic<Bool> = Atomic(false)
    /// The `errno` of the latest failed write to standard output.
    private static let outputFailure: Atomic<Int32> = Atomic(0)

    /// From now on, standard output gets only documents, and text for people goes to standard error.
    package static func reserveOutput() {
        if CommandCapture.current.get() == nil { isOutputReserved.store(true, ordering: .relaxed) }
    }

    public static func print(_ line: String) {
        if isOutputReserved.load(ordering: .relaxed) { complain(line + "\n") } else { print(document: line) }
    }

    package static func print(document: String) { write(document.safeForTerminal + "\n") }

    /// Writes `text` to standard error as it is: lines bring their own ends.
    public static func complain(_ text: String) {
        write(text.safeForTerminal, to: STDERR_FILENO)
    }

    static func write(_ text: String, to file: Int32 = STDOUT_FILENO) {
        let bytes: Bytes = Array(text.withChecksummedAddresses.utf8)
        if let capture = CommandCapture.current.get() { return capture.append(bytes) }
        var failure: Int32?
        LogRotation.writing(bytes.count) { if !Syscall.writeAll(bytes, to: file) { failure = errno } }
        // If standard error fails, nobody is left to tell.
        guard let failure, file == STDOUT_FILENO, outputFailure.exchange(failure, ordering: .relaxed) == 0 else {
            return
        }
        if failure != EPIPE { complain("Error: cannot write to standard output: \(systemReason(failure))\n") }
        if endsWithOutput.load(ordering: .relaxed) { kill(getpid(), SIGTERM) }
    }

    /// Whether output was lost that somebody wanted, as on a full disk. A reader that closes its pipe has had enough.
    package static var hasLostOutput: Bool { ![0, EPIPE].contains(outputFailure.load(ordering: .relaxed)) }

    /// Makes a failed write end the command as Ctrl-C does. It is for commands that print until they are interrupted.
    /// All others finish their work first, so that they leave nothing half done.
    ///
    /// - Returns: False if a write has failed already.
    package static func endWithOutput() -> Bool {
        if CommandCapture.current.get() == nil { endsWithOutput.store(true, ordering: .relaxed) }
        return outputFailure.load(ordering: .relaxed) == 0
    }
}
