import Chain
import ChainClient
package import Configuration
import EthRPC
import JSON
import Logging
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import Synchronization

/// The `ChainTimeline`'s means to replace the chain of all nodes. They keep their processes, so their clients stay connected.
final class ChainReplacer: Sendable {
    let node: NodeContext
    let context: any ChainQueries
    /// Nil unless the node shares a directory with the others.
    private let files: (any ChainFiles)?
    private let isBusy: Atomic<Bool> = Atomic(false)

    private static let callTimeout: Duration = .seconds(60)

    init(_ node: NodeContext, _ context: any ChainQueries, files: (any ChainFiles)?) {
        (self.node, self.context, self.files) = (node, context, files)
    }

    var directory: String { node.settings.networkDirectory }
    var earlier: EarlierChains { EarlierChains(network: directory) }

    /// Why the chain cannot be replaced. Nil if it can.
    func obstacle() async -> String? {
        do { _ = try await replaceableFiles() } catch {
            return (error as? RPCError)?.message ?? error.readableDescription
        }
        return nil
    }

    private func replaceableFiles() async throws -> any ChainFiles {
        guard let files, node.network?.hasOwnProcesses == true, node.runner != nil else {
            throw RPCError.server("only a network that `up` or `anvil` has started can move to another block")
        }
        try files.requireIndependence()
        // A child chain may run from another directory.
        if let custody = try await context.cheatCodes.custodies().first {
            throw RPCError.server("cannot replace the chain: it holds money of \(custody.holders)")
        }
        return files
    }

    /// Tells the user what a load has left out. The load has happened, so this cannot make it fail.
    private func note(_ lines: [String]) {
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
        with next: NextChain, then changes: [Override.Change] = [], confirm: @Sendable () async throws -> Void = {}
    ) async throws {
        let mode: ChainClock.Rhythm = try context.selectedMiningMode(at: context.chain.headHeight)
        note(try await replaceFiles(with: next, after: confirm).map { "loaded state: \($0)" })
        let changes: [Override.Change] = changes + (mode == context.cheatCodes.initialMining ? [] : [.miningMode(mode)])
        if !changes.isEmpty, context.cheatCodes.overrides != nil {
            try await call(CheatCodeAPI.repeatCheatCodes(changes))
        }
    }

    func `return`(to chain: Int) async throws { _ = try await replaceFiles(with: .earlier(chain)) {} }

    /// `context` ends with the old chain, so the new one is asked like any other node.
    func call<Value>(_ request: RPCRequest<Value>) async throws -> Value {
        let endpoint: Endpoint = node.network?.roster.first { $0.name == node.settings.name }?.rpc ?? node.settings.rpc
        let client: RPCClient = .init(endpoint, token: node.settings.rpcToken, timeout: Self.callTimeout)
        defer { client.close() }
        return try await client.call(request)
    }

    /// - Returns: Warnings about the dump.
    private func replaceFiles(with next: NextChain, after confirm: @Sendable () async throws -> Void) async throws
        -> [String]
    {
        guard !isBusy.exchange(true, ordering: .acquiring) else { throw RPCError.server("the network is being reset") }
        defer { isBusy.store(false, ordering: .releasing) }
        // A large state has no deadline. Each wait for an origin or a node has its own.
        RequestTimer.suspend()
        defer { RequestTimer.resume() }
        let files: any ChainFiles = try await replaceableFiles()
        node.log.notice("preparing the next genesis")
        return try await files.replace(with: next) { commit in
            try await WorkGate(node.settings).whileClosed {
                try await confirm()
                try await runWhileStopped(commit)
                try node.loadNotes.clear()
            }
        }
    }

    private func runWhileStopped(_ commit: @escaping @Sendable () async throws -> Void) async throws {
        let failure: String?? = await node.runner?.restart(because: "the network is being reset") { () -> String? in
            do { try await commit() } catch { return error.readableDescription }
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
