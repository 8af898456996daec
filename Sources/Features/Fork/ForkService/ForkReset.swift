import Chain
import ChainClient
import Configuration
import EthRPC
import JSON
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// `anvil_reset` and `hardhat_reset`. To the same block they are rollbacks. Another block, a pruned one, or a chain
/// with a loaded state needs another genesis.
struct ForkReset: Sendable {
    let replacer: ChainReplacer

    private static let names: [String: ToolProfile] = ["anvil_reset": .anvil, "hardhat_reset": .hardhat]
    private static let fields: [String] = ["jsonRpcUrl", "blockNumber"]

    private var genesis: Genesis { replacer.node.chain.genesis }
    private var originPath: String { "\(replacer.directory)/\(ForkSettings.fileName)" }

    func adapting(_ method: RPCMethod) -> RPCMethod {
        guard let tool = Self.names[method.name] else { return method }
        return method.wrapped { call in
            let wanted: ForkSettings? =
                try call.arguments.readOptional(0) { options throws(JSONMismatch) in try settings(options, as: tool) }
                ?? nil
            let answer: JSONValue
            if try await replaceGenesis(ifOtherThan: wanted) {
                answer = tool.confirmsWithTrue ? true : .null
            } else {
                answer = try await call.forward()
                try replacer.node.loadNotes.clear()
                try replacer.earlier.removeSnapshots()
            }
            if genesis.rules.hardfork < .london { try replacer.context.cheatCodes.changedGasPrice?.set(nil) }
            return answer
        }
    }

    /// Nil if the options ask for no fork.
    private func settings(_ options: JSONValue, as tool: ToolProfile) throws(JSONMismatch) -> ForkSettings? {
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
        do { if knowsOrigin { settings = try ForkSettings(network: replacer.directory) } } catch {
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

    /// Whether the origin is a development node that was reset since its values were cached.
    private func hasOriginRestarted() async throws -> Bool {
        guard let fetcher = (replacer.node.origin as? NodeOrigin)?.fetcher,
            let known = try PinnedBlock.read(from: fetcher.cache)?.development.instance,
            let client = try fetcher.client()
        else { return false }
        return await DevelopmentOrigin.ask(client).instance ?? known != known
    }

    /// - Returns: False if the genesis is the right one already.
    private func replaceGenesis(ifOtherThan wanted: ForkSettings?) async throws -> Bool {
        let canRollBack: Bool = replacer.node.oldestState <= genesis.height && genesis.start.stateFile == nil
        guard var wanted else {
            let baseFee: UInt256? = try replacer.baseFeeAfterReset()
            if genesis.origin == nil, canRollBack, baseFee == nil || baseFee == genesis.baseFeePerGas { return false }
            if replacer.node.settings.emulation.profile.resetKeepsPendingBaseFee {
                try ReplacementRequest(in: "\(replacer.directory)/\(replacer.node.settings.name)").write(
                    baseFee: baseFee)
            }
            try await replacer.replace(forking: nil)
            return true
        }
        let origin: Origin? = canRollBack ? genesis.origin : nil
        let current: ForkSettings? = genesis.origin == nil ? nil : try .init(network: replacer.directory)
        try await NodeInfoCheck(tool: replacer.node.settings.emulation.profile, network: replacer.directory)
            .run(on: wanted, asksUnknown: wanted.url != current?.url)
        // Test suites reset before each test, and that should not cost a request to a provider.
        if let origin, let current, wanted.url == current.url, wanted.headers == current.headers,
            wanted.blockNumber == Int64(origin.pin.number), try await !hasOriginRestarted()
        {
            return false
        }
        if wanted.url != current?.url { try await OriginClient(wanted)?.requireOtherChain(than: genesis) }
        let (block, fetcher, _) = try await PinnedBlock.find(wanted, network: replacer.directory)
        if genesis.origin == nil, block.clientVersion.contains("Firetower"), let client = try fetcher.client(),
            case .success(let found) = await client.ask(
                [CouncilAPI.genesis().raw], otherErrorsAreFinal: true, retries: 0)[0],
            found.string == genesis.rlp.hex
        {
            throw OriginUnavailable("a fork cannot use its own RPC endpoint as its origin")
        }
        wanted.blockNumber = Int64(block.pin.number)
        if let instance = block.development.instance, wanted.cacheFile == nil,
            try PinnedBlock.read(from: fetcher.cache)?.development.instance ?? instance != instance
        {
            // Other forks may still use the cached values, so this one gets a cache of its own.
            wanted.cacheDirectory = "\(replacer.directory)/origin-caches/\(instance.hex)"
        }
        guard
            wanted.cacheDirectory != current?.cacheDirectory || block.pin != origin?.pin
                || block.chainID != origin?.chainID
        else {
            try wanted.write(to: originPath)
            return false
        }
        try await replacer.replace(forking: wanted)
        return true
    }
}
