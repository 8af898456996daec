/// Facts about the machine and its processes that each system reports in its own way.
package enum ThisMachine {
    /// The range that RFC 6335 reserves for outgoing connections, and that macOS uses.
    private static let dynamicPorts: ClosedRange<Int> = 49_152...65_535

    #if canImport(Darwin)
        package static let processes: any ProcessTable = ProcessTools()
        package static var outgoingPorts: ClosedRange<Int> { dynamicPorts }

        package static var processorName: String? {
            var size: Int = 256
            var buffer: [UInt8] = Array(repeating: 0, count: size)
            guard unsafe sysctlbyname("machdep.cpu.brand_string", &buffer, &size, nil, 0) == 0 else { return nil }
            return String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
        }

        package static var executablePath: String? { Bundle.main.executableURL?.resolvingSymlinksInPath().path }

        /// macOS has no CPU clock for another process.
        package static func processorTime(of process: Int32) -> Duration? { nil }

        package static func status(of process: Int32) -> ProcessStatus? {
            var info: proc_bsdinfo = proc_bsdinfo()
            let size: Int32 = Int32(MemoryLayout<proc_bsdinfo>.size)
            guard unsafe proc_pidinfo(process, PROC_PIDTBSDINFO, 0, &info, size) == size else { return nil }
            return ProcessStatus(
                started: "\(info.pbi_start_tvsec).\(info.pbi_start_tvusec)", isPaused: info.pbi_status == UInt32(SSTOP),
                hasExited: info.pbi_status == UInt32(SZOMB))
        }
    #else
        package static let processes: any ProcessTable = ProcFileSystem()

        /// The ports that the system gives to outgoing connections.
        package static var outgoingPorts: ClosedRange<Int> {
            let line: Substring = ProcFileSystem.lines("sys/net/ipv4/ip_local_port_range").first ?? ""
            let ends: [Int] = line.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
            return ends.count == 2 && ends[0] <= ends[1] ? ends[0]...ends[1] : dynamicPorts
        }

        package static var processorName: String? {
            let line: Substring? = ProcFileSystem.lines("cpuinfo").first { $0.hasPrefix("model name") }
            return line?.split(separator: ":").dropFirst().first.map { String($0.drop { $0 == " " }) }
        }

        /// The path of the running program, even if a build has replaced the file since.
        package static var executablePath: String? {
            guard let path = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") else {
                return nil
            }
            return unsafe access(path, F_OK) == 0 ? path : OpenFilePath(listed: path).path
        }

        /// The CPU time of all threads of a process.
        package static func processorTime(of process: Int32) -> Duration? {
            var (clock, time): (clockid_t, timespec) = (0, timespec())
            guard unsafe clock_getcpuclockid(process, &clock) == 0, unsafe clock_gettime(clock, &time) == 0 else {
                return nil
            }
            return Duration(time)
        }

        private static let boot: Substring = ProcFileSystem.lines("sys/kernel/random/boot_id").first ?? ""

        /// Nil if there is no such process.
        package static func status(of process: Int32) -> ProcessStatus? {
            guard let fields = ProcFileSystem.statistics(of: process) else { return nil }
            // The state is that of the first thread. Locks and sockets are released only when the last one exits.
            let (state, threads): (Substring, Int) = (fields[0], Int(fields[17]) ?? 0)
            return ProcessStatus(
                started: "\(boot)/\(fields[19])", isPaused: state == "T" || state == "t",
                hasExited: (state == "Z" || state == "X") && threads <= 1)
        }
    #endif
}

package struct ProcessStatus: Sendable {
    /// The start time in the system's own format, which distinguishes processes with the same id.
    package let started: String
    package let isPaused: Bool
    /// It is a zombie: its parent has not waited for it yet.
    package let hasExited: Bool
}
