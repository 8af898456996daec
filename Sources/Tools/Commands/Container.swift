import Launcher
import Platform

/// This program as the first process of a container.
enum Container {
    /// Loopback ends at a container's wall: clients come from outside.
    static let rpcHost = "0.0.0.0"

    /// Whether the container ends with this process, and all others in it.
    static var isOurs: Bool { ProcessInfo.processInfo.processIdentifier == 1 }

    /// Waits for SIGINT or SIGTERM, and stops the network then.
    static func keep(_ folder: NetworkFolder, until signals: StopSignals) async throws(TestnetError) {
        say("the network runs until this container stops; press Ctrl-C or send SIGTERM to stop it")
        let signal = await signals.first()
        say("stopping: \(signal)")
        try await folder.down { say($0) }
    }
}
