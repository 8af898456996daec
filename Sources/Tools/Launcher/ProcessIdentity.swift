internal import Platform

/// What a process does as seen from outside.
public enum ProcessState: String, Sendable {
    case running
    /// Stopped by SIGSTOP; it holds its memory and sockets and does nothing.
    case paused
    /// There is no such process.
    case stopped
}

/// One process of this machine, told apart from a later one that got the same number.
public struct ProcessIdentity: Hashable, Sendable {
    public let id: Int32
    /// When the process started, in the kernel's words; on Linux with the boot it belongs to.
    public let started: String

    public init(id: Int32, started: String) {
        (self.id, self.started) = (id, started)
    }

    /// The process that has number `id` now; nil if there is none or it has ended.
    public init?(running id: Int32) {
        guard let look = Self.look(id) else { return nil }
        self.init(id: id, started: look.started)
    }

    /// The state of exactly this process: another one with its number counts as `.stopped`.
    public var state: ProcessState {
        guard let look = Self.look(id), look.started == started else { return .stopped }
        return look.isPaused ? .paused : .running
    }

    /// Sends `signal` to exactly this process. Answers false if it no longer exists.
    @discardableResult
    public func send(_ signal: Int32) -> Bool {
        guard id > 1, state != .stopped else { return false }
        return kill(id, signal) == 0
    }

    private static func look(_ id: Int32) -> ProcessStatus? {
        guard id > 0, let status = ThisMachine.status(of: id) else { return nil }
        guard status.hasExited else { return status }
        // A child that ended stays a zombie until it is waited for; in a long-lived launcher it may be ours.
        _ = waitpid(id, nil, WNOHANG)
        return nil
    }
}
