internal import Crypto

#if canImport(Glibc)
    internal import Glibc
#else
    internal import Darwin
#endif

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
        var rest = Array(text.withChecksummedAddresses.utf8)[...]
        while !rest.isEmpty {
            #if canImport(Glibc)
                let count = unsafe rest.withUnsafeBytes { unsafe Glibc.write(file, $0.baseAddress, $0.count) }
            #else
                let count = unsafe rest.withUnsafeBytes { unsafe Darwin.write(file, $0.baseAddress, $0.count) }
            #endif
            if count < 0, errno == EINTR { continue }
            if count < 0, errno == EAGAIN {
                // Somebody has made the file non-blocking, and reads more slowly than we write.
                var wish = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
                _ = unsafe poll(&wish, 1, -1)
                continue
            }
            // The reader has gone; there is nobody left to tell.
            guard count > 0 else { return }
            rest = rest.dropFirst(count)
        }
    }
}
