package import Configuration
import RPCServer
import Waiting

/// While it is closed, no node of a local network accepts a transaction or a cheat code from a client.
///
/// It is a lock on a file, so it closes for all nodes at once, and opens if the process that closed it is killed.
package struct WorkGate: Sendable {
    private let path: String

    static let refusal: String = "the network is being reset"
    /// A node that looks at the gate holds the lock for an instant.
    private static let closingTimeout: Duration = .seconds(1)

    package init(_ settings: NodeConfiguration) { self.init(genesisPath: settings.genesisPath) }

    package init(genesisPath: String) {
        path = SettingsPath.resolve("replacement.lock", besides: genesisPath)
    }

    package var isClosed: Bool { AdvisoryLock.isTaken(on: path) }

    package func whileClosed(_ work: () async throws -> Void) async throws {
        if SettingsFile.mode(path) == nil { try SettingsFile.write([], to: path) }
        let lock: AdvisoryLock = try .init(on: path)
        // Another process holds the lock, and its release sends no event.
        guard await Poll(every: .milliseconds(1), atMost: Self.closingTimeout).until({ lock.take() }) else {
            throw RPCError.server(Self.refusal)
        }
        defer { lock.release() }
        try await work()
    }
}
