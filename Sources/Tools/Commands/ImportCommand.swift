import ArgumentParser
import Calls
import ChainClient
import ChainRPC
import ClientProfiles
import Configuration
import Crypto
import EthRPC
import EthereumChain
import Launcher
import Logging
import NodeHost
import Primitives
import RPCServer

/// `node import --trust-seals CHAIN --genesis FILE`: serves an Ethereum chain that others have sealed.
struct ImportCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Replay an Ethereum chain from a file and serve it over read-only JSON-RPC.",
        discussion: """
            The files contain concatenated RLP-encoded blocks, as exported by geth. They can be binary or hex text, \
            and can be gzipped. They can be given in any order and can overlap. Every block is executed, starting at \
            the genesis or at the state given with --state, and must produce the roots in its header. Seals are not \
            verified, so --trust-seals is required. Hard forks from Homestead to Amsterdam are supported. The whole \
            chain is kept in memory. Exits with 1 if a block is invalid, and with 2 if any block could not be checked.
            """)

    @Flag(help: "Trust seals, proof of work and the beacon chain's decisions without verifying them.")
    var trustSeals = false

    @Argument(help: ArgumentHelp("One or more files of concatenated RLP-encoded blocks.", valueName: "chain"))
    var chain: [String]

    @Option(help: ArgumentHelp("The genesis file, in geth's JSON format.", valueName: "file"))
    var genesis: String

    @Option(
        help: ArgumentHelp(
            "A JSON dump of all accounts after some block. Earlier blocks are not executed, and their state "
                + "is not served.",
            valueName: "file"))
    var state: String?

    @Option(
        name: .customLong("listen"),
        help: ArgumentHelp("The address to serve JSON-RPC on.", valueName: "host:port"))
    var rpc = "127.0.0.1:8545"

    @Option(
        help: ArgumentHelp(
            "An additional address for WebSocket. The --listen address also accepts WebSocket.", valueName: "host:port")
    )
    var ws: String?

    @OptionGroup var client: ClientOption

    func validate() throws {
        guard trustSeals else {
            throw ValidationError("the seals of an Ethereum chain cannot be verified; pass --trust-seals to trust them")
        }
        for text in [rpc, ws].compactMap(\.self) where (try? Endpoint(parsing: text)) == nil {
            throw ValidationError("expected host:port, found \(text)")
        }
    }

    func verdict() async throws -> Verdict {
        LoggingSystem.bootstrap { StreamLogHandler(label: $0, stream: ErrorStream()) }
        let log = Logger(label: "import")
        let signals = StopSignals()
        let server: RPCServer
        let isComplete: Bool
        do {
            try requireDigests()
            let replayed: (chain: ImportedChain, isComplete: Bool) = try replay(log)
            let imported: ImportedChain = replayed.chain
            isComplete = replayed.isComplete
            let endpoint = try Endpoint(parsing: rpc)
            var configuration = RPCConfiguration(
                port: endpoint.port, clientVersion: "Firetower/\(Release.version)/import",
                profile: ChainProfile(imported.rules))
            configuration.host = endpoint.host
            configuration.featureMethods = Feature.installed.compactMap(\.methodsWithoutNode)
            if let webSocket = try ws.map({ try Endpoint(parsing: $0) }) {
                (configuration.webSocketHost, configuration.webSocketPort) = (webSocket.host, webSocket.port)
            }
            server = try await RPCServer.start(configuration, chain: imported, node: ImportedNode(imported))
        } catch {
            log.critical("cannot import: \(error.readableDescription)")
            return (error as? ImportProblem)?.refutesChain == true ? .no : .unknown
        }
        log.info("serving JSON-RPC on port \(server.port)")
        let signal = await signals.first()
        log.info("stopping: \(signal)")
        await server.stop()
        return isComplete ? .yes : .unknown
    }

    private func replay(_ log: Logger) throws(ImportProblem) -> (chain: ImportedChain, isComplete: Bool) {
        let clock = ContinuousClock()
        let start = clock.now
        let genesisBlock = try EthereumGenesis(file: genesis, as: client.profile)
        let accounts = try state.map { file throws(ImportProblem) in try StateDump.accounts(in: file) }
        let files = try chain.map { file throws(ImportProblem) in try ChainFile(file, under: genesisBlock.rules) }
        let imported = try ImportedChain(genesisBlock, files, state: accounts)
        let time = (clock.now - start).formattedTime
        log.info("replayed blocks \(imported.firstState + 1) to \(imported.headHeight) in \(time)")
        guard let (height, reason) = files.compactMap(\.firstUnknown).min(by: { $0.height < $1.height }) else {
            return (imported, true)
        }
        log.warning("block \(height) and later blocks were not imported: \(reason)")
        return (imported, false)
    }
}

extension ImportProblem {
    fileprivate var refutesChain: Bool {
        switch self {
        case .invalidBlock, .noParent, .otherBlock: true
        default: false
        }
    }
}
