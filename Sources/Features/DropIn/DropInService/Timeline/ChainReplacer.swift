import Chain
import ChainClient
package import Configuration
import EthRPC
import JSON
import Logging
import NodeAPI
import NodeHost
import Platform
import Primitives
import RPCServer
import Synchronization

/// The files in a node's directory with which it tells `fork replace` what the next chain continues.
package struct ReplacementRequest: Sendable {
    package let origin: String
    package let state: String

    package init(in directory: String) {
        (origin, state) = ("\(directory)/next-origin.json", "\(directory)/next-state.json")
    }
}

/// Has a command replace the chain of all nodes. They keep their processes, so that their clients stay connected.
final class ChainReplacer: Sendable {
    let node: NodeContext
    let context: any ChainQueries
    private let isBusy: Atomic<Bool> = Atomic(false)

    private static let callTimeout: Duration = .seconds(60)

    init(_ node: NodeContext, _ context: any ChainQueries) { (self.node, self.context) = (node, context) }

    var directory: String { node.settings.networkDirectory }
    var earlier: EarlierChains { EarlierChains(network: directory) }
    private var command: [String] { ["fork", "replace", "--besides", node.settings.name] }

    /// Why the chain cannot be replaced. Nil if it can.
    func obstacle() async -> String? {
        do { try await run(command + ["--check"]) } catch { return error.message }
        return nil
    }

    /// Tells the user what a load has left out. The load has happened, so this cannot make it fail.
    func note(_ lines: [String]) {
        for line in lines { node.log.warning("\(line)") }
        do { try node.loadNotes.add(lines) } catch {
            node.log.error("cannot save the notes about a load: \(error.readableDescription)")
        }
    }

    /// The mining mode stays as it is.
    ///
    /// - Parameters:
    ///   - changes: The first cheat codes of the new chain.
    ///   - confirm: Runs just before the nodes stop, when they accept no more work. If it throws, the old chain continues.
    func replace(
        forking fork: ForkSettings?, loading state: Bytes? = nil, then changes: [Override.Change] = [],
        confirm: () async throws -> Void = {}
    ) async throws {
        let mode: ChainClock.Rhythm = try context.miningMode(at: context.chain.headHeight)
        try await exclusively {
            let request: ReplacementRequest = .init(in: "\(directory)/\(node.settings.name)")
            for path in [request.origin, request.state] where FileManager.default.fileExists(atPath: path) {
                try FileManager.default.removeItem(atPath: path)
            }
            try fork?.write(to: request.origin)
            if let state { try SettingsFile.write(state, to: request.state) }
            node.log.notice("preparing the next genesis")
            let warnings: String = try await run(command + ["--prepare"])
            try await restart(with: command, after: confirm)
            note(warnings.split(separator: "\n").map { "loaded state: \($0)" })
        }
        let changes: [Override.Change] = changes + (mode == context.cheatCodes.initialMining ? [] : [.miningMode(mode)])
        if !changes.isEmpty, context.cheatCodes.overrides != nil {
            try await call(CheatCodeAPI.repeatCheatCodes(changes))
        }
    }

    func `return`(to chain: Int) async throws {
        try await exclusively {
            try await run(command + ["--check"])
            try await restart(with: command + ["--earlier", "\(chain)"])
        }
    }

    /// `context` ends with the old chain, so the new one is asked like any other node.
    func call<Value>(_ request: RPCRequest<Value>) async throws -> Value {
        let endpoint: Endpoint = node.network?.roster.first { $0.name == node.settings.name }?.rpc ?? node.settings.rpc
        let client: RPCClient = .init(endpoint, token: node.settings.rpcToken, timeout: Self.callTimeout)
        defer { client.close() }
        return try await client.call(request)
    }

    private func exclusively(_ work: () async throws -> Void) async throws {
        guard !isBusy.exchange(true, ordering: .acquiring) else { throw RPCError.server("the network is being reset") }
        defer { isBusy.store(false, ordering: .releasing) }
        // The commands fail if they stop making progress.
        RequestTimer.suspend()
        defer { RequestTimer.resume() }
        try await work()
    }

    /// - Returns: The command's output.
    @discardableResult
    private func run(_ words: [String]) async throws(RPCError) -> String {
        guard let network = node.network, node.runner != nil else {
            throw .server("only a network that `up` or `anvil` has started can move to another block")
        }
        let outcome: NetworkOutcome
        do { outcome = try await network.run(words).get() } catch { throw .server(error.readableDescription) }
        guard outcome.exitCode != 0 else { return outcome.text }
        let reason: String = outcome.text.split(separator: "\n").joined(separator: " ")
        throw .server(
            outcome.exitCode == nil ? "the reset makes no progress" : String(reason.trimmingPrefix("Error: ")))
    }

    private func restart(with words: [String], after confirm: () async throws -> Void = {}) async throws {
        try await WorkGate(node.settings).whileClosed {
            try await confirm()
            try await runWhileStopped(words)
            try node.loadNotes.clear()
        }
        try await run(command + ["--wait"])
    }

    private func runWhileStopped(_ words: [String]) async throws {
        let failure: String?? = await node.runner?.restart(because: "the network is being reset") {
            [self] () -> String? in
            do throws(RPCError) { try await run(words) } catch { return error.message }
            return nil
        }
        if let reason = failure ?? .some("the node is stopping") {
            throw RPCError.server("the reset has failed: \(reason)")
        }
    }
}

extension NodeConfiguration {
    /// The files that the nodes share lie beside the genesis.
    package var networkDirectory: String { SettingsPath.resolve(".", besides: genesisPath) }
}
