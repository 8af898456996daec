import ArgumentParser
import Chain
import Client
import Configuration
import Crypto
import Primitives
import SystemContracts
import Testnet
import Wasm

/// Which chain: that of a network's folder, or of any node.
struct CourtPlaceOptions: ParsableArguments {
    @OptionGroup var folder: FolderOptions
    @Option(
        help: ArgumentHelp(
            "JSON-RPC of a node, in place of --dir. Repeat it for nodes to fall back on.", valueName: "url"))
    var rpc: [String] = []

    func validate() throws {
        guard rpc.isEmpty || (folder.directory == Invocation.usualDirectory && folder.child == nil) else {
            throw ValidationError("--rpc names the chain: leave out --dir and --child")
        }
    }

    func nodes() throws -> [RPCAddress] {
        guard rpc.isEmpty else { return try rpc.map { try RPCAddress(option: "rpc", $0) } }
        let network = try folder.network()
        guard network.record.nodes.contains(where: network.isRunning) else { throw network.isDown }
        return network.record.nodes.map { RPCAddress($0.rpc) }
    }

    /// The same, unless the chain is proven to be at fault.
    @discardableResult
    func soundNodes() async throws -> [RPCAddress] {
        let nodes = try nodes()
        try await ChainEnd.requireSoundChain(at: nodes)
        return nodes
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
            "The development account that pays (default: 0 for tasks, 1 for a solver, 2 for a challenger, 3 for a liar).",
            valueName: "number"))
    var account: UInt16?
    @Option(
        help: ArgumentHelp("The file that holds another account's secret: 0x and 64 hex digits.", valueName: "file"))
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
        let mnemonic = place.rpc.isEmpty ? try place.folder.network().record.mnemonic : TestnetManifest().mnemonic
        return try HDWallet(mnemonic: mnemonic).account(UInt32(account ?? usual.rawValue))
    }

    func market() async throws -> TaskMarket { try await TaskMarket(place.soundNodes(), key: payer(.giver)) }
}

struct StepLimitOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The most steps that a run may take.", valueName: "steps"))
    var stepsMax: UInt64 = CourtParty.stepsMaxUsual

    func validate() throws { try require(stepsMax, of: "steps-max", in: 1...CourtMove.stepsMax) }
}

/// A program and its input.
struct QuestionOptions: ParsableArguments {
    @Argument(help: "The program: a module of WebAssembly.")
    var file: String
    @Option(help: ArgumentHelp("The input: 0x and hex digits (default: none).", valueName: "hex"))
    var input: String?
    @Option(help: ArgumentHelp("A file whose bytes are the input.", valueName: "file"))
    var inputFile: String?
    @OptionGroup var limit: StepLimitOptions

    func validate() throws {
        guard input == nil || inputFile == nil else {
            throw ValidationError("expected --input or --input-file, found both")
        }
        do { _ = try Bytes(hex: input ?? "0x") } catch { throw ValidationError("--input: \(error)") }
    }

    func question() throws -> TaskQuestion {
        do {
            let bytes =
                try inputFile.map { try SettingsFile.read($0, bytesMax: WasmLimits.inputBytes) }
                ?? Bytes(hex: input ?? "0x")
            return try TaskQuestion(module: SettingsFile.read(file), named: file, input: bytes)
        } catch let error as ConfigurationError {
            throw TestnetError.configuration(error)
        }
    }
}

/// An amount on the command line: "500", "0.25".
struct KLAYArgument: ExpressibleByArgument {
    let peb: UInt256

    init(_ peb: UInt256) { self.peb = peb }

    init?(argument: String) {
        guard let peb = UInt256(inKLAY: "\(argument) KLAY") ?? UInt256(inKLAY: argument) else { return nil }
        self.peb = peb
    }

    var defaultValueDescription: String { peb.inKLAY }
}

extension ParsableArguments {
    func require(_ found: UInt64?, of option: String, in range: ClosedRange<UInt64>) throws {
        guard let found, !range.contains(found) else { return }
        throw ValidationError(
            "--\(option): expected \(range.lowerBound.withCommas) to \(range.upperBound.withCommas), found \(found)")
    }
}
