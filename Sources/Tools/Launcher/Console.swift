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
        // If this fails, the reader has gone and nobody is left to tell.
        let bytes: Bytes = Array(text.withChecksummedAddresses.utf8)
        if let capture = CommandCapture.current.get() { return capture.append(bytes) }
        LogRotation.writing(bytes.count) { _ = Syscall.writeAll(bytes, to: file) }
    }
}
