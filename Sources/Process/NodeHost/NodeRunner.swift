import ChainClient
package import Configuration
package import Logging
import Platform
import Primitives
import RPCServer

/// The node of a process. It can be stopped and started again while its clients stay connected.
package actor NodeRunner {
    /// What the program adds to a node.
    package struct Program: Sendable {
        let features: [NodeFeature]
        let connectOrigin: OriginConnector?

        package init(features: [NodeFeature], connectOrigin: OriginConnector? = nil) {
            (self.features, self.connectOrigin) = (features, connectOrigin)
        }
    }

    private let readSettings: @Sendable () throws -> NodeConfiguration
    private let program: Program
    private let neighbours: (any LaunchedNetwork)?
    private let log: Logger
    private var node: RunningNode?
    private var restart: Task<Void, Never>?

    /// - Parameter neighbours: The launcher's view of this node's network. Nil if no launcher has started the node.
    package init(
        settings: @escaping @Sendable () throws -> NodeConfiguration, program: Program,
        neighbours: (any LaunchedNetwork)?, log: Logger
    ) {
        (readSettings, self.program, self.neighbours, self.log) = (settings, program, neighbours, log)
    }

    package func start() async throws { try await start(serving: nil) }

    private func start(serving server: RPCServer?) async throws {
        let setup: RunningNode.Setup = RunningNode.Setup(program: program, runner: self, server: server)
        let settings: NodeConfiguration = try readSettings()
        let progress: ProgressFile = .init(directory: settings.dataDirectory, log: log)
        // Opening the disk removes the line again.
        if let size = FileVersion(of: settings.genesisPath)?.size, size >= GenesisFile.largeBytes {
            try FileManager.default.createDirectory(atPath: settings.dataDirectory, withIntermediateDirectories: true)
            let line: String = "\(GenesisFile.progressPrefix) of \(size.counted("byte"))"
            log.notice("\(line)")
            progress.write(line)
        }
        node = try await RunningNode.start(settings, setup, neighbours: neighbours, log: log)
    }

    package func stop() async {
        await restart?.value
        await node.take()?.stop()
    }

    /// Stops the node, does `work`, and starts it from its files as they are then. If that fails, the process ends.
    ///
    /// - Parameter reason: What clients are told meanwhile.
    /// - Returns: Nil if the node is starting or stopping already.
    package func restart<Value: Sendable>(because reason: String, during work: @escaping @Sendable () async -> Value)
        async -> Value?
    {
        guard let old = node.take() else { return nil }
        // A task of its own, so that a client that hangs up does not interrupt it.
        let task: Task<Value, Never> = Task.detached { [self] in
            log.notice("restarting: \(reason)")
            let server: RPCServer? = await old.stop(suspendingClients: reason)
            let value: Value = await work()
            // Closing its database would change the files while the work copies them.
            withExtendedLifetime(old) {}
            do { try await start(serving: server) } catch {
                log.critical("cannot start: \(error.readableDescription)")
                exit(1)
            }
            return value
        }
        restart = Task { _ = await task.value }
        return await task.value
    }
}
