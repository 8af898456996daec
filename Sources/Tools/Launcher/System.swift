internal import ChainClient
internal import Configuration
internal import Platform

/// Runs `body`, and reports its failure as the launcher's.
func askSystem<Value>(_ body: () throws(PlatformError) -> Value) throws(TestnetError) -> Value {
    do { return try body() } catch { throw .operation(error.operation, reason: error.reason) }
}

/// Small wrappers of the system calls that a launcher needs.
package enum System {
    package static func exists(_ path: String) -> Bool {
        unsafe access(path, F_OK) == 0
    }

    /// Makes the folder at `path` unless it is there.
    package static func makeDirectory(_ path: String, mode: UInt16 = 0o755) throws(TestnetError) {
        guard unsafe mkdir(path, mode_t(mode)) != 0, errno != EEXIST else { return }
        throw .operation("cannot create \(path)", reason: SettingsFile.reason(path))
    }

    /// Makes the folder at `path` and those above it unless they are there.
    package static func makeDirectories(_ path: String) throws(TestnetError) {
        if exists(path) { return }
        if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
            try makeDirectories(String(path[..<slash]))
        }
        try makeDirectory(path)
    }

    /// Deletes a file of this program by its exact name, where a failure changes nothing for the caller.
    package static func removeFile(_ path: String) {
        _ = unsafe unlink(path)
    }

    /// The names in a folder, sorted, without "." and ".."; none where it cannot be read.
    package static func names(in directory: String) -> [String] {
        (try? contents(of: directory)) ?? []
    }

    /// The names in a folder, sorted, without "." and "..".
    static func contents(of directory: String) throws(TestnetError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: directory).sorted() } catch {
            throw .operation("cannot read the directory \(directory)", reason: error.readableDescription)
        }
    }

    /// Answers whether the folder at `path` is gone: one with something in it stays, and a mounted one.
    package static func removeEmptyDirectory(_ path: String) -> Bool { unsafe rmdir(path) == 0 }

    /// Whether `path` is itself a symbolic link.
    static func isLink(_ path: String) -> Bool {
        (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) != nil
    }

    /// False for a symbolic link.
    static func isDirectory(_ path: String) -> Bool {
        var status: stat = .init()
        return unsafe lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    /// `path` from the root, without links. Where there is nothing any more, the path that it had.
    package static func absolute(_ path: String, linksMax: Int = 16) -> String {
        if let resolved = unsafe realpath(path, nil) {
            defer { unsafe free(resolved) }
            return unsafe String(cString: resolved)
        }
        let parts = path.split(separator: "/")
        guard let name = parts.last, path != "." else { return path }
        let above = (path.hasPrefix("/") ? "/" : "") + parts.dropLast().joined(separator: "/")
        let parent = absolute(above.isEmpty ? "." : above, linksMax: linksMax)
        if name == "." { return parent }
        if name == ".." { return "/" + parent.split(separator: "/").dropLast().joined(separator: "/") }
        let place = parent == "/" ? "/\(name)" : "\(parent)/\(name)"
        guard linksMax > 0, let target = try? FileManager.default.destinationOfSymbolicLink(atPath: place) else {
            return place
        }
        return absolute(target.hasPrefix("/") ? target : "\(parent)/\(target)", linksMax: linksMax - 1)
    }

    /// The number of this process.
    package static var processID: Int { Int(getpid()) }

    /// Milliseconds since 1970, by the machine's clock.
    package static func wallMilliseconds() -> UInt64 {
        UInt64(max(0, Date().timeIntervalSince1970 * 1000))
    }

    /// The time of day here, as logs have it: "17:03:12"; with the date where that is another one than today's.
    static func clockTime(_ seconds: UInt64) -> String {
        func text(_ seconds: UInt64, _ format: String) -> String {
            var moment = time_t(clamping: seconds)
            var parts = unsafe tm()
            unsafe localtime_r(&moment, &parts)
            var buffer = [CChar](repeating: 0, count: 32)
            let count = unsafe strftime(&buffer, buffer.count, format, &parts)
            return String(decoding: buffer.prefix(count).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        }
        let isToday = text(seconds, "%F") == text(wallMilliseconds() / 1_000, "%F")
        return text(seconds, isToday ? "%T" : "%F %T")
    }

    /// Whether standard output is a terminal, and its columns and rows.
    static func terminalSize() -> (columns: Int, rows: Int)? {
        guard isatty(STDOUT_FILENO) == 1 else { return nil }
        var size = winsize()
        guard unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return (100, 40) }
        return (Int(size.ws_col), Int(size.ws_row))
    }
}
