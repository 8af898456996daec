import ArgumentParser
import ChainClient
import Configuration
import Crypto
import LabRunner
import Launcher
import Logging
import NodeHost
import Primitives

/// `node run --config FILE`: one validator or ranger, in the foreground until it is told to stop.
struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run one node in the foreground until SIGINT or SIGTERM.",
        discussion: """
            The configuration file specifies the key, genesis, data directory and endpoints. \
            `\(Invocation.testnet("prepare"))` creates it.

            \(NodeLimit.help)
            """)

    @OptionGroup var configuration: ConfigurationOption

    func run() async throws { try await Self.run(configuredBy: configuration.file ?? "") }

    static func run(configuredBy file: String) async throws {
        let settings = try NodeConfiguration(starting: file)
        Heap.keepBetweenBlocks()
        LoggingSystem.bootstrap { StreamLogHandler(label: $0, stream: ErrorStream()) }
        var log = Logger(label: settings.name)
        log.logLevel = Logger.Level(rawValue: settings.logLevel.rawValue) ?? .info
        // From here on a signal ends the node in order, also while it is still starting.
        let signals = StopSignals()
        let runner: NodeRunner = NodeRunner(
            settings: { try NodeConfiguration(starting: file) },
            program: NodeRunner.Program(
                features: Feature.installed.compactMap(\.node),
                connectOrigin: Feature.installed.compactMap(\.connectOrigin).first),
            neighbours: try OwnNetwork(of: settings, configuredBy: file).map { HostNeighbours($0, settings) }, log: log)
        let start = Task {
            try requireDigests()
            try await runner.start()
        }
        let end = Task {
            let signal = await signals.first()
            start.cancel()
            return signal
        }
        do {
            try await start.value
        } catch is CancellationError {
            let signal = await end.value
            return log.info("stopped while starting: \(signal)")
        } catch {
            log.critical("cannot start: \(error.readableDescription)")
            throw Verdict.no
        }
        let signal = await end.value
        log.info("stopping: \(signal)")
        await runner.stop()
        log.info("stopped")
    }
}

extension NodeConfiguration {
    /// The configuration of a node that is about to open its chain, which must be a whole one of this release.
    fileprivate init(starting file: String) throws {
        try ChainReplacement.recover(besideConfiguration: file)
        // A pod's file is read-only, so it is migrated in memory.
        let (settings, folder): (Self, NetworkFolder?) = try Release.acceptingAny {
            let settings: Self = try .init(file: file)
            return (settings, LocalNetwork(ofKey: settings.keyPath, named: settings.name)?.folder)
        }
        _ = try folder?.record()
        self = settings
    }
}

/// Standard error for log lines.
struct ErrorStream: TextOutputStream, Sendable {
    mutating func write(_ text: String) {
        Console.complain(text)
    }
}
