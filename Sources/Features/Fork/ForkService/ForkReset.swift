import Chain
import ChainClient
import Configuration
package import DropInService
import EthRPC
import JSON
import NodeAPI
package import NodeHost
import Platform
import Primitives
import RPCServer
import ToolProfiles
import Validation

package func forkResets(in node: NodeContext) -> any ForkResetting { ForkReset(node: node) }

/// Finds the origin and the block that `anvil_reset` or `hardhat_reset` asks for.
private struct ForkReset: ForkResetting {
    let node: NodeContext

    private static let fields: [String] = ["jsonRpcUrl", "blockNumber"]

    private var genesis: Genesis { node.chain.genesis }
    private var directory: String { node.settings.networkDirectory }
    private var originPath: String { "\(directory)/\(ForkSettings.fileName)" }

    func settings(_ options: JSONValue, as tool: ToolProfile) throws(JSONMismatch) -> ForkSettings? {
        // anvil also takes the fields without the object around them.
        let outer: JSONReader = try .init(options)
        let reader: JSONReader = try outer.object("forking") ?? outer
        if !tool.forksOnAnyResetOptions { try refuseMisspellings(in: reader, isForking: outer.has("forking")) }
        // anvil remembers the URL after a reset has ended the fork.
        let knowsOrigin: Bool =
            genesis.origin != nil || (tool.forksOnAnyResetOptions && FileManager.default.fileExists(atPath: originPath))
        guard
            outer.has("forking") || Self.fields.contains(where: reader.has)
                || (tool.forksOnAnyResetOptions && knowsOrigin)
        else { return nil }
        var settings: ForkSettings = .init()
        do { if knowsOrigin { settings = try ForkSettings(network: directory) } } catch {
            throw JSONMismatch(error.description)
        }
        if let url = try reader.optional("jsonRpcUrl", with: textArgument) { settings = settings.moved(to: url) }
        guard settings.url != nil || settings.isOffline else { throw JSONMismatch("jsonRpcUrl is missing") }
        if let headers = try reader.object("httpHeaders"), !headers.fields.isEmpty {
            settings.headers = try headers.fields.members.map { field throws(JSONMismatch) in
                "\(field.name): \(try headers.required(field.name, .string))"
            }
        }
        settings.blockNumber = try reader.optional("blockNumber") { number throws(JSONMismatch) in
            guard let height = try looseWideQuantity(number).asUInt64.flatMap(Int64.init(exactly:)) else {
                throw JSONMismatch("no such block")
            }
            return height
        }
        return settings
    }

    /// Ignoring a misspelled field would delete the chain, and fork another block than was meant.
    private func refuseMisspellings(in reader: JSONReader, isForking: Bool) throws(JSONMismatch) {
        for name in reader.fields.members.map(\.name) where reader.has(name) && !Self.fields.contains(name) {
            guard !isForking || Self.fields.contains(where: { $0.lowercased() == name.lowercased().filter(\.isLetter) })
            else { continue }
            throw JSONMismatch("expected jsonRpcUrl or blockNumber, found \(name.prefix(RPCError.echoedTextMax))")
        }
    }

    /// Whether the origin may have another state now under the same block hash.
    private func hasDevelopmentOrigin() throws -> Bool {
        guard let fetcher = (node.origin as? NodeOrigin)?.fetcher, try fetcher.client() != nil else { return false }
        return try PinnedBlock.read(from: fetcher.cache)?.isDevelopmentNode == true
    }

    func currentOrigin() throws -> ForkSettings? {
        guard let origin = genesis.origin else { return nil }
        var settings: ForkSettings = try .init(network: directory)
        settings.blockNumber = Int64(origin.pin.number)
        return settings
    }

    func nextOrigin(_ requested: ForkSettings, canRollBack: Bool) async throws -> ForkSettings? {
        var wanted: ForkSettings = requested
        let origin: Origin? = canRollBack ? genesis.origin : nil
        let current: ForkSettings? = genesis.origin == nil ? nil : try .init(network: directory)
        try await NodeInfoCheck(tool: node.settings.emulation.profile, network: directory)
            .run(on: wanted, asksUnknown: wanted.url != current?.url)
        // Test suites reset before each test, and that should not cost a request to a provider.
        if let origin, let current, wanted.url == current.url, wanted.headers == current.headers,
            wanted.blockNumber == Int64(origin.pin.number), try !hasDevelopmentOrigin()
        {
            return nil
        }
        if wanted.url != current?.url { try await OriginClient(wanted)?.requireOtherChain(than: genesis) }
        if !wanted.isOffline { wanted.developmentCache = nil }
        let (block, fetcher, _) = try await PinnedBlock.find(&wanted, network: directory)
        if genesis.origin == nil, block.clientVersion.contains("Firetower"), let client = try fetcher.client(),
            case .success(let found) = await client.ask([CouncilAPI.genesis().raw], retries: 0)[0],
            found.string == genesis.rlp.hex
        {
            throw OriginUnavailable("a fork cannot use its own RPC endpoint as its origin")
        }
        wanted.blockNumber = Int64(block.pin.number)
        guard
            wanted.developmentCache != current?.developmentCache || block.pin != origin?.pin
                || block.chainID != origin?.chainID
        else {
            try wanted.write(to: originPath)
            return nil
        }
        return wanted
    }
}
