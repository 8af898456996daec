internal import Crypto
internal import Platform

/// Both outputs without a buffer: a line is out when `print` returns, also into a pipe or a file.
///
/// Every address that passes here gets its checksum (EIP-55), so that it can be copied into web3.py.
public enum Console {
    public static func print(_ line: String) {
        write(line + "\n")
    }

    /// Writes `text` to standard error as it is: lines bring their own ends.
    public static func complain(_ text: String) {
        write(text, to: STDERR_FILENO)
    }

    static func write(_ text: String, to file: Int32 = STDOUT_FILENO) {
        // If this fails, the reader has gone and nobody is left to tell.
        _ = Syscall.writeAll(Array(text.withChecksummedAddresses.utf8), to: file)
    }
}
