import ArgumentParser
import ChainAccess
import ChainClient
import Commands
import CourtAgents
import Crypto
import Launcher
import Primitives

/// Selects a network and a bridge on it.
struct DogecoinBridgeOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The bridge, if the chain has several.", valueName: "address"),
        transform: { try Address(hex: $0) })
    var bridge: Address?
    @OptionGroup var network: NetworkOptions

    func with<Value>(_ work: (DogecoinBridge, any NetworkView) async throws -> Value) async throws -> Value {
        try await network.withCourt { chain, network in
            let found: [Address] = if let bridge { [bridge] } else { try await DogecoinDeployment.listed(on: chain) }
            guard let address = found.first else {
                throw TestnetError.operation(
                    "the chain has no Dogecoin bridge", reason: "run \(network.command("dogecoin deploy"))")
            }
            guard found.count == 1 else {
                throw TestnetError.operation(
                    "the chain has several Dogecoin bridges",
                    reason: "select one with --bridge. From the oldest, they are \(found.map(\.hex).enumeration)")
            }
            return try await work(DogecoinBridge(at: address, on: chain), network)
        }
    }
}

extension NetworkOptions {
    /// Runs `work`, and throws if the chain has no court, or has sealed an invalid block before or meanwhile.
    func withCourt<Value>(_ work: (ChainClient, any NetworkView) async throws -> Value) async throws -> Value {
        let network: any NetworkView = try await open()
        try network.requireReachableNodes()
        let chain: ChainClient = network.chainClient()
        try await ChainClient.requireSoundChain(at: chain.addresses)
        try await chain.requireCourt()
        return try await work(chain, network)
    }
}

struct DogecoinPayerOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The development account that pays (default: 0).", valueName: "number"))
    var account: UInt16?
    @Option(
        help: ArgumentHelp(
            "A file with the private key of the paying account: 0x and 64 hex digits.", valueName: "file"))
    var key: String?

    func validate() throws {
        guard account == nil || key == nil else { throw ValidationError("expected --account or --key, found both") }
    }

    func signer(in network: any NetworkView) throws -> AccountKey {
        try network.signer(account: account ?? 0, keyFile: key)
    }
}

struct DogecoinHeaderFiles: ParsableArguments {
    @Argument(help: "Files with headers or blocks: one in hex per line, or a JSON list. - is standard input.")
    var files: [String]

    func read() throws -> [(header: DogecoinHeader, isValid: Bool?)] {
        try files.flatMap { try DogecoinFile(path: $0).headers() }
    }
}
