/// The process behind an `RPCAddress`, for a server that runs on this machine.
///
/// A paused process accepts connections and never responds, so over the network it looks like a slow one until a timeout.
package struct ServerProcess: Hashable, Sendable {
    /// Asks the operating system at each call. Nil if the process is unknown.
    package var isPaused: (@Sendable () -> Bool)?

    /// Two addresses of one server are equal, whatever their owners know about its process.
    package static func == (_: Self, _: Self) -> Bool { true }
    package func hash(into _: inout Hasher) {}
}
