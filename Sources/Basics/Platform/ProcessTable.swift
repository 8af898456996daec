/// Looks up the processes of this machine that the user may inspect.
///
/// A look-up returns nil or nothing if there is no such process, and throws if the system could not be asked.
package protocol ProcessTable: Sendable {
    /// The arguments of each process, joined by spaces.
    func commandLines() throws(PlatformError) -> [Int32: String]
    func summary(of process: Int32) throws(PlatformError) -> ProcessSummary?
    func standardOutput(of process: Int32) throws(PlatformError) -> OpenFilePath?
    func memory(of process: Int32) throws(PlatformError) -> ProcessMemory?
    /// The TCP sockets with this local port.
    func sockets(port: Int) throws(PlatformError) -> [ListedSocket]
}

package struct ProcessSummary: Equatable, Sendable {
    /// The executable's name, which the system may shorten.
    package let name: String
    package let parent: Int32
    /// The arguments, joined by spaces.
    package let commandLine: String
}

package struct OpenFilePath: Equatable, Sendable {
    /// Where the file is now, or where it was when it was deleted.
    package let path: String
    package let isDeleted: Bool

    /// - Parameter listed: The path as the system lists it. Linux appends a mark to that of a deleted file.
    init(listed: String, hasLinks: Bool = true) {
        let mark: String = " (deleted)"
        path = listed.hasSuffix(mark) ? String(listed.dropLast(mark.count)) : listed
        isDeleted = listed.hasSuffix(mark) || !hasLinks
    }
}

/// The memory use of a process, in bytes.
package struct ProcessMemory: Sendable {
    /// Shared pages count in full.
    package let resident: UInt64
    /// Shared pages are divided among their users; nil if the system does not report it.
    package let proportional: UInt64?
    /// What one more process would add: pages that no file backs. It is `resident` if the system does not report it.
    package let own: UInt64
}

package struct ListedSocket: Equatable, Sendable {
    package let isListening: Bool
    /// Its process has closed it, and the system keeps the port for a while (TIME_WAIT).
    package let isClosing: Bool
    /// The visible processes that have it open.
    package let holders: [Int32]
}
