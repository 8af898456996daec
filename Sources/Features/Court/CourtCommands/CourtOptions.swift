import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtContracts
import Crypto
import JSON
import Launcher
import Primitives
import Wasm

/// Which chain: that of a network's folder, or of any node.
struct CourtPlaceOptions: ParsableArguments {
    @OptionGroup var folder: FolderOptions
    @Option(
        name: .customLong("rpc-url"),
        help: ArgumentHelp(
            "The JSON-RPC URL of a node, instead of --dir (default: $\(NetworkOptions.variable)). "
                + "Repeat it to add fallback nodes.", valueName: "url"))
    private var givenURLs: [String] = []

    var rpc: [String] { givenURLs.isEmpty ? [folder.urlFromEnvironment].compactMap(\.self) : givenURLs }

    func validate() throws {
        guard rpc.isEmpty || ([nil, Invocation.usualDirectory].contains(folder.givenDirectory) && folder.child == nil)
        else {
            throw ValidationError(
                givenURLs.isEmpty
                    ? "with \(NetworkOptions.variable) set, --child needs --dir"
                    : "--rpc-url cannot be combined with --dir or --child")
        }
    }

    func nodes() async throws -> [RPCAddress] {
        guard rpc.isEmpty else {
            return try rpc.map { try RPCAddress(option: "rpc-url", $0).authorized(by: RPCToken.fromEnvironment()) }
        }
        let network: any NetworkView = try await folder.network().observed()
        try network.requireReachableNodes()
        return network.record.nodes.map(network.address)
    }

    /// A command line for the same chain.
    func command(_ arguments: String) -> String {
        guard let url = rpc.first else { return Invocation.testnet(arguments, in: folder.folder.path) }
        return Invocation.alone("\(arguments) --rpc-url \(url.withoutURLSecrets ?? url)")
    }

    /// - Throws: If no node responds, the chain has sealed an invalid block, or it has no court.
    func client() async throws -> ChainClient {
        let nodes = try await nodes()
        try await ChainClient.requireSoundChain(at: nodes)
        var options = ChainClient.Options()
        options.reportWait = { Console.complain("\($0)\n") }
        let chain =
            rpc.isEmpty ? try await folder.network().observed().chainClient() : try await ChainClient(nodes, options)
        try await chain.requireCourt()
        return chain
    }
}

/// Which chain, and who pays there.
struct CourtAccountOptions: ParsableArguments {
    /// Each has a development account of its own, so that they do not take each other's nonces.
    enum UsualAccount: UInt16 {
        case giver, solver, challenger, liar
    }

    @OptionGroup var place: CourtPlaceOptions
    @Option(
        help: ArgumentHelp(
            "The development account that pays (default: 0 for a task owner, 1 for a solver, 2 for a challenger, "
                + "3 for a cheating solver).",
            valueName: "number"))
    var account: UInt16?
    @Option(
        help: ArgumentHelp(
            "A file with the private key of the paying account: 0x and 64 hex digits.", valueName: "file"))
    var key: String?

    func validate() throws {
        guard account == nil || key == nil else { throw ValidationError("expected --account or --key, found both") }
    }

    func payer(_ usual: UsualAccount) throws -> AccountKey {
        if let key {
            do throws(ConfigurationError) { return try NodeKeyFile.readAccount(key) } catch {
                throw TestnetError.configuration(error)
            }
        }
        return try wallet().account(UInt32(account ?? usual.rawValue))
    }

    /// The source of the development accounts.
    func wallet() throws -> HDWallet {
        HDWallet(place.rpc.isEmpty ? try place.folder.network().record.mnemonic : RemoteNetwork.mnemonic)
    }

    func market() async throws -> MarketClient { try MarketClient(await place.client(), payer: payer(.giver)) }
}

struct StepLimitOptions: ParsableArguments {
    @Option(
        name: .customLong("max-steps"),
        help: ArgumentHelp("The maximum number of steps to execute.", valueName: "steps"))
    var stepsMax: UInt64 = CourtAgentSettings.defaultStepsMax

    func validate() throws { try require(stepsMax, of: "max-steps", in: 1...CourtMove.stepsMax) }
}

/// A program and its input.
struct QuestionOptions: ParsableArguments {
    @Argument(help: "The program, as a WebAssembly module.")
    var file: String
    @Option(help: ArgumentHelp("The input as hex, starting with 0x (default: empty).", valueName: "hex"))
    var input: String?
    @Option(help: ArgumentHelp("The input as UTF-8 text.", valueName: "text"))
    var inputText: String?
    @Option(help: ArgumentHelp("A file that contains the input.", valueName: "file"))
    var inputFile: String?
    @OptionGroup var limit: StepLimitOptions

    func validate() throws {
        let given = [("--input", input), ("--input-text", inputText), ("--input-file", inputFile)].filter {
            $0.1 != nil
        }
        guard given.count <= 1 else {
            throw ValidationError("expected one input option, found \(given.map(\.0).joined(separator: " and "))")
        }
        do { _ = try Bytes(hex: input ?? "0x") } catch { throw ValidationError("--input: \(error)") }
    }

    func question() throws -> TaskQuestion {
        do {
            let bytes =
                try inputFile.map { try SettingsFile.read($0, bytesMax: WasmLimits.inputBytes) }
                ?? inputText.map { Bytes($0.utf8) } ?? Bytes(hex: input ?? "0x")
            return try TaskQuestion(module: SettingsFile.read(file), named: file, input: bytes)
        } catch let error as ConfigurationError {
            throw TestnetError.configuration(error)
        }
    }
}

struct ResultFormatOptions: ParsableArguments {
    @Flag(help: "Print results as quoted text instead of hex, with control characters escaped. JSON always has hex.")
    var text = false

    var format: ResultFormat { text ? .text : .hex }
}

extension ParsableArguments {
    func require(_ found: UInt64?, of option: String, in range: ClosedRange<UInt64>) throws {
        guard let found, !range.contains(found) else { return }
        throw ValidationError(
            "--\(option): expected \(range.lowerBound.grouped) to \(range.upperBound.grouped), found \(found.grouped)")
    }
}
