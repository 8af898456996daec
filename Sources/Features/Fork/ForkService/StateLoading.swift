import Calls
import Chain
import ChainClient
import Configuration
import DebugRPC
import EVM
import EthRPC
import EthereumChain
import JSON
import Logging
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// `anvil_loadState` for a dump with a latest block. Validators cannot seal blocks that another chain has hashed, so the
/// network starts again from its own dump with the loaded one laid over it.
struct StateLoading: Sendable {
    let replacer: ChainReplacer

    private static let names: Set<String> = ["anvil_loadState", "hardhat_loadState"]

    private var node: NodeContext { replacer.node }
    private var context: RPCContext { replacer.context }

    func adapting(_ method: RPCMethod) -> RPCMethod {
        guard context.cheatCodes.tool.dumpsBlocks, node.network?.hasOwnProcesses == true,
            node.chain.rules.allowsEmptyRuns
        else { return method }
        switch method.name {
        case RollbackAPI.snapshot.name, RollbackAPI.anvilSnapshot.name:
            return method.wrapped { try await snapshot($0, &$1, $2) }
        case RollbackAPI.revert.name, RollbackAPI.anvilRevert.name:
            return method.wrapped { try await revert($0, &$1, $2) }
        default: return Self.names.contains(method.name) ? method.wrapped { try await load($0, &$1, $2) } : method
        }
    }

    private func load(_ arguments: Arguments, _ writer: inout JSONWriter, _ setAccounts: RPCMethod.AskingBody)
        async throws
    {
        let dump: AnvilDump = try arguments.read(0, AnvilDump.init(argument:))
        guard dump.environment != nil, dump.height != nil else { return try await setAccounts(arguments, &writer) }
        guard context.cheatCodes.tool.rewindsOnLoad || context.filters.isEmpty else {
            node.log.warning("only the accounts of the dump are loaded, not its blocks: a client would lose its filter")
            return try await setAccounts(arguments, &writer)
        }
        if let obstacle = await replacer.obstacle() {
            node.log.warning("only the accounts of the dump are loaded, not its blocks: \(obstacle)")
            return try await setAccounts(arguments, &writer)
        }
        try await context.requireNoProvenFault()
        try await context.eras?.prepareSnapshot()
        let (genesis, pending): (Genesis, PendingWork?) = (
            node.chain.genesis, await context.cheatCodes.overrides?.pendingWork()
        )
        let current: AnvilDump = try .init(StateDumper(context).whole(bytesMax: AnvilDump.fileBytesMax))
        guard try context.cheatCodes.tool.rewindsOnLoad || dump.extends(current) else {
            node.log.warning("only the accounts of the dump are loaded: its blocks do not extend the running chain")
            return try await setAccounts(arguments, &writer)
        }
        var fork: ForkSettings? = genesis.origin == nil ? nil : try .init(network: replacer.directory)
        fork?.blockNumber = genesis.origin.map { Int64($0.pin.number) }
        var changes: [Override.Change] = dump.coinbase(besides: genesis.council).map { [.coinbase($0)] } ?? []
        if let seconds = await context.cheatCodes.overrides?.clock().timestampInterval {
            changes.append(.timestampInterval(seconds: seconds))
        }
        try await replacer.replace(
            forking: fork, loading: dump.merged(over: current, above: genesis.origin?.pin), then: changes
        ) { if let pending { try await requireNoWork(besides: pending) } }
        for envelope in pending?.envelopes ?? [] {
            // The dump may have used its nonce.
            do { _ = try await replacer.call(EthAPI.sendRawTransaction(envelope)) } catch {
                node.log.warning("a pending transaction does not fit the loaded state: \(error.readableDescription)")
            }
        }
        writer.bool(true)
    }

    /// The next chain would lack the transactions and cheat codes that were accepted while it was being prepared.
    private func requireNoWork(besides known: PendingWork) async throws {
        try await context.requireNoProvenFault()
        try await context.eras?.prepareSnapshot()
        guard let now = await context.cheatCodes.overrides?.pendingWork() else { return }
        var (envelopes, changes): (Set<Bytes>, Set<Override.Change>) = (Set(now.envelopes), Set(now.changes))
        var height: Height = known.height + 1
        while let block = try context.chain.block(at: height) {
            envelopes.formUnion(block.transactions.map(\.envelope))
            changes.formUnion(try context.chain.overrides(at: height).filter { !$0.isMining }.map(\.change))
            height = try (context.chain.emptyRun(at: height)?.upperBound ?? height) + 1
        }
        guard now.height >= known.height, envelopes.isSubset(of: known.envelopes), changes.isSubset(of: known.changes)
        else { throw RPCError.server("another request has changed the chain, so nothing was loaded: try again") }
    }

    private func result(of body: RPCMethod.AskingBody, _ arguments: Arguments) async throws -> JSONValue {
        var writer: JSONWriter = .init()
        try await body(arguments, &writer)
        return writer.finishedValue()
    }

    private func snapshot(_ arguments: Arguments, _ writer: inout JSONWriter, _ take: RPCMethod.AskingBody) async throws
    {
        let answer: JSONValue = try await result(of: take, arguments)
        let id: UInt256 = try looseWideQuantity(answer)
        try replacer.earlier.changeSnapshots { $0 + [id] }
        writer.value(answer)
    }

    private func revert(_ arguments: Arguments, _ writer: inout JSONWriter, _ rollBack: RPCMethod.AskingBody)
        async throws
    {
        // The method itself says what is wrong with the argument.
        guard let id = try? arguments.read(0, looseWideQuantity) else { return try await rollBack(arguments, &writer) }
        let earlier: EarlierChains = replacer.earlier
        if let chain = try earlier.numbers().last(where: { try earlier.snapshots(of: $0).contains(id) }),
            try !earlier.snapshots().contains(id)
        {
            try await replacer.return(to: chain)
            return writer.bool(try await replacer.call(RollbackAPI.revert(id)))
        }
        let answer: JSONValue = try await result(of: rollBack, arguments)
        if answer == true { try earlier.changeSnapshots { $0.prefix { $0 != id } + [id] } }
        writer.value(answer)
    }
}

extension StateArchive {
    /// Nil unless the chain continues a state file.
    static func open(for genesis: Genesis, network: String) throws -> StateArchive? {
        try genesis.start.stateFile.map { try StateArchive(at: "\(network)/\(fileName)", id: $0, network: network) }
    }
}

/// On a fork, the accounts of a state file lie over those of the origin.
struct ArchivedValues: Sendable {
    let archive: StateArchive

    func value(of key: OriginKey) throws(OriginUnavailable) -> OriginValue? {
        do throws(ChainReadError) {
            switch key {
            case .account(let address): return try archive.account(address).map { OriginValue($0) }
            case .slot(let address, let slot):
                return try archive.storage(of: address)[slot].map { OriginValue(word: $0) }
            case .blockHash: return nil
            }
        } catch { throw OriginUnavailable(error.inRPCTerms.message) }
    }

    func code(_ hash: Hash32) throws(OriginUnavailable) -> Bytes? {
        do { return try archive.code(hash) } catch { throw OriginUnavailable(error.inRPCTerms.message) }
    }
}
