/// The process table of Linux, described in proc(5).
struct ProcFileSystem: ProcessTable {
    private static let fileBytesMax: Int = 64 << 20

    /// Nil if the file is unreadable, as it is when its process has exited or belongs to another user.
    static func bytes(_ name: String) -> [UInt8]? {
        let file: Int32 = unsafe open("/proc/\(name)", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        return Syscall.readAll(file, bytesMax: fileBytesMax)
    }

    static func lines(_ name: String) -> [Substring] {
        String(decoding: bytes(name) ?? [], as: UTF8.self).split(separator: "\n")
    }

    /// The fields of `stat` from the third: state at index 0, parent at 1, threads at 17 and start time at 19.
    static func statistics(of process: Int32) -> [Substring]? {
        // The second field is the name in parentheses, and may itself contain one.
        guard let line = bytes("\(process)/stat"), let end = line.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let fields: [Substring] = line[(end + 1)...].split(separator: UInt8(ascii: " "), maxSplits: 20).map {
            Substring(decoding: $0, as: UTF8.self)
        }
        return fields.count > 19 ? fields : nil
    }

    private static func numbers(in directory: String) -> [Int32] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(directory)")) ?? []).compactMap { Int32($0) }
    }

    private func processes() throws(PlatformError) -> [Int32] {
        let all: [Int32] = Self.numbers(in: "")
        guard !all.isEmpty else { throw PlatformError(operation: "cannot list processes", reason: "/proc is empty") }
        return all.sorted()
    }

    private func commandLine(of process: Int32) -> String {
        String(decoding: Self.bytes("\(process)/cmdline") ?? [], as: UTF8.self).split(separator: "\0")
            .joined(separator: " ")
    }

    func commandLines() throws(PlatformError) -> [Int32: String] {
        Dictionary(try processes().map { ($0, commandLine(of: $0)) }) { first, _ in first }
    }

    func summary(of process: Int32) -> ProcessSummary? {
        guard let parent = Self.statistics(of: process).flatMap({ Int32($0[1]) }) else { return nil }
        let name: Substring = Self.lines("\(process)/comm").first ?? "a program"
        return ProcessSummary(name: String(name), parent: parent, commandLine: commandLine(of: process))
    }

    func standardOutput(of process: Int32) -> OpenFilePath? {
        (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/fd/1")).map {
            OpenFilePath(listed: $0)
        }
    }

    func memory(of process: Int32) -> ProcessMemory? {
        func bytes(_ label: String, in lines: [Substring]) -> UInt64? {
            let fields: [Substring]? = lines.first { $0.hasPrefix(label) }?.split(whereSeparator: \.isWhitespace)
            return fields?.dropFirst().first.flatMap { UInt64($0) }.map { $0 << 10 }
        }
        let status: [Substring] = Self.lines("\(process)/status")
        guard let resident = bytes("VmRSS:", in: status) else { return nil }
        return ProcessMemory(
            resident: resident, proportional: bytes("Pss:", in: Self.lines("\(process)/smaps_rollup")),
            own: bytes("RssAnon:", in: status) ?? resident)
    }

    func sockets(port: Int) throws(PlatformError) -> [ListedSocket] {
        var holders: [String: [Int32]] = [:]
        let table: [Substring] = Self.lines("net/tcp") + Self.lines("net/tcp6")
        for process in try processes() {
            for file in Self.numbers(in: "\(process)/fd") {
                guard
                    let target = try? FileManager.default.destinationOfSymbolicLink(
                        atPath: "/proc/\(process)/fd/\(file)")
                else { continue }
                holders[target, default: []].append(process)
            }
        }
        return Self.sockets(port: port, in: table) { holders["socket:[\($0)]"] ?? [] }
    }

    /// - Parameter table: One line per socket: number, local address, remote address, state, and the inode in field 10.
    static func sockets(port: Int, in table: [Substring], holders: (_ inode: Substring) -> [Int32]) -> [ListedSocket] {
        table.compactMap { line in
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 9, let local = fields[1].split(separator: ":").last, Int(local, radix: 16) == port
            else { return nil }
            let isListening: Bool = fields[3] == "0A"
            return ListedSocket(
                isListening: isListening, isClosing: !isListening && fields[9] == "0", holders: holders(fields[9]))
        }
    }
}
