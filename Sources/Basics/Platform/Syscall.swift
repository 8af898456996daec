/// System calls and constants that differ between Linux and macOS. A failed call leaves its reason in `errno`.
package enum Syscall {
    #if canImport(Darwin)
        package static let streamSocket: Int32 = SOCK_STREAM
        package static let datagramSocket: Int32 = SOCK_DGRAM
    #else
        package static let streamSocket: Int32 = Int32(SOCK_STREAM.rawValue)
        package static let datagramSocket: Int32 = Int32(SOCK_DGRAM.rawValue)
    #endif

    /// Makes a file's content and metadata durable, and returns whether that succeeded.
    package static func sync(_ file: Int32) -> Bool {
        #if canImport(Darwin)
            // On macOS, fsync leaves the data in the drive's cache. Not every file system supports F_FULLFSYNC.
            if fcntl(file, F_FULLFSYNC) == 0 { return true }
        #endif
        if fsync(file) == 0 { return true }
        // SMB and VirtualBox shares cannot sync a directory.
        var status: stat = stat()
        return unsafe (errno == EINVAL || errno == ENOTSUP) && fstat(file, &status) == 0
            && status.st_mode & S_IFMT == S_IFDIR
    }

    /// Like `sync`, but may skip metadata that is not needed to read the content.
    package static func syncData(_ file: Int32) -> Bool {
        #if canImport(Darwin)
            sync(file)
        #else
            fdatasync(file) == 0
        #endif
    }

    /// Raises the soft limit of open files towards `count`, as far as the hard limit allows.
    package static func raiseOpenFileLimit(to count: rlim_t) {
        #if canImport(Darwin)
            let resource: Int32 = RLIMIT_NOFILE
            // macOS refuses more, even if the hard limit is higher.
            let wanted: rlim_t = min(count, rlim_t(OPEN_MAX))
        #else
            let resource: __rlimit_resource_t = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
            let wanted: rlim_t = count
        #endif
        var limit: rlimit = rlimit()
        guard unsafe getrlimit(resource, &limit) == 0, limit.rlim_cur < min(limit.rlim_max, wanted) else { return }
        limit.rlim_cur = min(limit.rlim_max, wanted)
        _ = unsafe setrlimit(resource, &limit)
    }

    /// Reads until the end of the file. Nil on failure; `errno` is `EFBIG` if there are more than `bytesMax` bytes.
    package static func readAll(_ file: Int32, bytesMax: Int) -> [UInt8]? {
        var (bytes, chunk): ([UInt8], [UInt8]) = ([], Array(repeating: 0, count: 16 << 10))
        while true {
            let count: Int = unsafe read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return count == 0 ? bytes : nil }
            guard bytes.count + count <= bytesMax else {
                errno = EFBIG
                return nil
            }
            bytes += chunk[..<count]
        }
    }

    /// Writes all bytes, and returns whether that succeeded. It waits if the file is non-blocking and full.
    package static func writeAll(_ bytes: [UInt8], to file: Int32) -> Bool {
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
            let count: Int = unsafe rest.withUnsafeBytes { unsafe write(file, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            if count < 0, errno == EAGAIN {
                var request: pollfd = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
                _ = unsafe poll(&request, 1, -1)
                continue
            }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    package static func isPipe(_ file: Int32) -> Bool {
        var status: stat = stat()
        return unsafe fstat(file, &status) == 0 && status.st_mode & S_IFMT == S_IFIFO
    }

    /// A pipe that child processes do not inherit.
    package static func makePipe() -> (reading: Int32, writing: Int32)? {
        var ends: [Int32] = [0, 0]
        guard unsafe pipe(&ends) == 0 else { return nil }
        for file in ends { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
        return (ends[0], ends[1])
    }
}

/// The operating system's text for an error number.
package func systemReason(_ code: Int32 = errno) -> String {
    unsafe String(cString: strerror(code))
}

/// An operation that the operating system refused.
package struct PlatformError: Error, Equatable {
    /// For example, "cannot start ps".
    package let operation: String
    package let reason: String
}
