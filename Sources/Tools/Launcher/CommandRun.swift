internal import Configuration
internal import Platform
internal import Synchronization

/// Runs commands of `testnet` for a node that was asked to: as processes of their own, which also outlive the node where
/// it is the one that they end. One at a time, as each changes the network.
public final class CommandRun: Sendable {
    private let network: LocalNetwork
    /// The node that is asked: what commands say passes through its folder.
    private let node: String
    private let isRunning = Mutex(false)

    public init(_ network: LocalNetwork, askedOf node: String) {
        (self.network, self.node) = (network, node)
    }

    /// What has come of a command, and its words.
    public struct Outcome: Sendable {
        /// nil while it goes on.
        public let exitCode: Int32?
        public let text: String
    }

    /// Bytes of a command's words that are passed on.
    static let textMax = 16_384

    /// Starts the program with these words on the network, and waits for its end for so long at most.
    public func run(_ words: [String], within deadline: Duration) async throws(TestnetError) -> Outcome {
        let isFree = isRunning.withLock { isRunning in
            defer { isRunning = true }
            return !isRunning
        }
        guard isFree else { throw .busy(directory: network.folder.path) }
        defer { isRunning.withLock { $0 = false } }
        let path = "\(network.folder.directory(of: node))/command"
        System.removeFile(path)
        defer { System.removeFile(path) }
        let id = try Spawn.detached(
            executable: try ThisProgram.path(),
            arguments: words + ["--dir", System.absolute(network.folder.path)], log: path)
        let code = await Spawn.exitCode(of: id, within: deadline)
        return Outcome(exitCode: code, text: Self.text(path))
    }

    private static func text(_ path: String) -> String {
        // A command that has said nothing yet has no file.
        let bytes = (try? SettingsFile.read(path)) ?? []
        return String(decoding: bytes.prefix(textMax), as: UTF8.self)
    }
}

extension LocalNetwork {
    /// The network that launched the node whose key lies at `keyPath`; nil where none did.
    public init?(ofKey keyPath: String, named name: String) {
        let parts = System.absolute(keyPath).split(separator: "/")
        guard parts.count > 2, parts[parts.count - 2] == name else { return nil }
        let folder = NetworkFolder("/" + parts.dropLast(2).joined(separator: "/"))
        guard System.exists(folder.recordPath), let network = try? LocalNetwork(folder),
            network.record.nodes.contains(where: { $0.name == name })
        else { return nil }
        self = network
    }
}
