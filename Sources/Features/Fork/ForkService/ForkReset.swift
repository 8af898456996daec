import Chain
import ChainClient
package import Configuration
import EthRPC
import JSON
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import ToolProfiles
import Validation

extension ForkSettings {
    /// The file in a node's directory with which it tells `fork replace` what to fork. Without it, nothing is.
    package static let requestName: String = "next-origin.json"
}

/// `anvil_reset` and `hardhat_reset`. To the same block they are rollbacks. Another block, or a pruned one, needs
/// another genesis.
struct ForkReset: Sendable {
    let node: NodeContext
    let origin: NodeOrigin?

    private static let names: [String: ToolProfile] = ["anvil_reset": .anvil, "hardhat_reset": .hardhat]

    func adapting(_ method: RPCMethod) -> RPCMethod {
        guard let tool = Self.names[method.name], case .asking(let rollBack) = method.body else { return method }
        return method.replacing(
            .asking { arguments, writer throws(RPCError) in
                let wanted: ForkSettings? = try arguments.readOptional(0, settings) ?? nil
                do {
                    guard try await replaceGenesis(ifOtherThan: wanted) else {
                        return try await rollBack(arguments, &writer)
                    }
                } catch {
                    throw error as? RPCError ?? .server(error.readableDescription)
                }
                if tool.confirmsWithTrue { writer.bool(true) } else { writer.null() }
            })
    }

    /// Nil if the options ask for no fork.
    private func settings(_ options: JSONValue) throws(JSONMismatch) -> ForkSettings? {
        guard let object = options.object else { throw JSONMismatch("expected an object, found \(options.kind)") }
        // anvil also takes the fields without the object around them.
        let fields: JSONValue = object["forking"] ?? options
        guard fields.object?.members.contains(where: { !$0.value.isNull }) == true || object["forking"]?.object != nil
        else { return nil }
        // Ignoring a misspelled field would delete the chain, and fork another block than was meant.
        let given: [String] = fields.object?.members.filter { !$0.value.isNull }.map(\.name) ?? []
        if let unknown = given.first(where: { $0 != "jsonRpcUrl" && $0 != "blockNumber" }) {
            throw JSONMismatch("expected jsonRpcUrl or blockNumber, found \(unknown.prefix(RPCError.echoedTextMax))")
        }
        var settings: ForkSettings = ForkSettings()
        do { if origin != nil { settings = try ForkSettings(network: node.settings.networkDirectory) } } catch {
            throw JSONMismatch(error.description)
        }
        if let url = fields["jsonRpcUrl"], !url.isNull { settings = settings.moved(to: try textArgument(url)) }
        guard settings.url != nil || settings.isOffline else { throw JSONMismatch("jsonRpcUrl is missing") }
        settings.blockNumber = nil
        if let number = fields["blockNumber"], !number.isNull {
            guard let height = try looseWideQuantity(number).asUInt64.flatMap(Int64.init(exactly:)) else {
                throw JSONMismatch("no such block")
            }
            settings.blockNumber = height
        }
        return settings
    }

    /// - Returns: False if the genesis is the right one already.
    private func replaceGenesis(ifOtherThan wanted: ForkSettings?) async throws -> Bool {
        let directory: String = node.settings.networkDirectory
        let request: String = "\(directory)/\(node.settings.name)/\(ForkSettings.requestName)"
        let isPruned: Bool = node.oldestState > origin?.pinned.pin.number ?? 0
        guard var wanted else {
            if origin != nil || isPruned { try await replaceGenesis(by: nil, through: request) }
            return origin != nil || isPruned
        }
        let current: ForkSettings? = origin == nil || isPruned ? nil : try ForkSettings(network: directory)
        // Test suites reset before each test, and that should not cost a request.
        if let current, wanted.url == current.url, wanted.blockNumber == origin.map({ Int64($0.pinned.pin.number) }) {
            return false
        }
        let block: PinnedBlock = try await PinnedBlock.find(wanted, network: directory).block
        wanted.blockNumber = Int64(block.pin.number)
        guard block.pin != origin?.pinned.pin || isPruned else {
            try wanted.write(to: "\(directory)/\(ForkSettings.fileName)")
            return false
        }
        try await replaceGenesis(by: wanted, through: request)
        return true
    }

    /// A command replaces the chain of all nodes. This one keeps its process, so that its clients stay connected.
    private func replaceGenesis(by settings: ForkSettings?, through request: String) async throws {
        guard let network = node.network, let runner = node.runner else {
            throw OriginUnavailable("only a network that `up` or `anvil` has started can move to another block")
        }
        let command: [String] = ["fork", "replace", "--besides", node.settings.name]
        func run(_ words: [String]) async throws {
            let outcome: NetworkOutcome = try await network.run(words).get()
            guard outcome.exitCode != 0 else { return }
            let reason: String = outcome.text.split(separator: "\n").joined(separator: " ")
            throw OriginUnavailable(
                outcome.exitCode == nil ? "the reset is late" : String(reason.trimmingPrefix("Error: ")))
        }
        if FileManager.default.fileExists(atPath: request) { try FileManager.default.removeItem(atPath: request) }
        try settings?.write(to: request)
        // All that can fail is tried first, while the old chain still runs.
        try await run(command + ["--check"])
        let outcome: Result<NetworkOutcome, FaultRefusal>? = await runner.restart(because: "the network is being reset")
        {
            await network.run(command)
        }
        guard let result = try outcome?.get(), result.exitCode == 0 else {
            throw OriginUnavailable("the reset has failed: \((try outcome?.get())?.text ?? "the node is stopping")")
        }
        try await run(["wait"])
    }
}
