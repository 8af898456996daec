import Calls
import Chain
import ChainClient
import Configuration
import EVM
import EthRPC
import EthereumChain
import Incidents
import JSON
import Logging
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import StateFiles
import ToolProfiles
import Validation

/// `anvil_loadState`. Validators cannot seal blocks that another chain has hashed, so for a dump with blocks the network
/// starts again from its own dump with the loaded one laid over it.
struct StateLoading: Sendable {
    let replacer: ChainReplacer
    let context: DevelopmentChain
    let dumper: StateDumper
    let eras: (any RollbackService)?
    let network: (any NetworkService)?
    /// Nil in a program without the fork feature.
    let forks: (any ForkResetting)?

    private var node: NodeContext { replacer.node }

    /// Why no load can replace this chain. Nil if one may.
    var lastingObstacle: String? {
        guard node.chain.rules.shards == nil else { return "the network has shards" }
        guard node.network?.hasOwnProcesses == true else { return "the network was not started by `up` or `anvil`" }
        return node.chain.rules.allowsEmptyRuns
            ? nil : "every block of this chain must be sealed, as with an economy or a parent chain"
    }

    func load(_ dump: AnvilDump) async throws {
        let hasHistory: Bool = try dump.hasHistory()
        if hasHistory || (context.cheatCodes.tool.rewindsOnLoad && dump.environment != nil && dump.height != nil) {
            let obstacle: String? = if let lastingObstacle { lastingObstacle } else { await replacer.obstacle() }
            guard let obstacle else { return try await replaceChain(with: dump) }
            if hasHistory {
                throw RPCError.server(
                    "nothing was loaded, because the dump's blocks would replace the chain: \(obstacle). To return to an "
                        + "earlier state, use evm_revert or `firetower snapshot restore`. \(AnvilDump.accountsOnlyAdvice)"
                )
            }
        }
        try await requireNoProvenFault()
        try await context.setAccounts(of: dump, except: try await requireIntactCustody(after: dump))
    }

    /// - Returns: The contracts that must be left as they are.
    private func requireIntactCustody(after dump: AnvilDump) async throws -> Set<Address> {
        let custodies: [Custody] = try await context.cheatCodes.custodies()
        guard !custodies.isEmpty else { return [] }
        let check: LoadGuard = try .init(dump, on: context)
        try await check.check(
            custodies, on: ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID))
        return check.unchanged
    }

    /// A load would carry a forged state into the next chain.
    private func requireNoProvenFault() async throws(RPCError) {
        if let stop = await context.node.watchReport().stopped { throw .server("the chain has halted: \(stop.reason)") }
        guard await network?.othersHaveProvenFault() == true else { return }
        throw .server(
            "the chain has halted: other nodes have proven a fault, so this node's state may be forged; run `recover` first"
        )
    }

    /// A node that has halted before the invalid block still has a valid state.
    func requireValidState() async throws(RPCError) {
        if let stop = await context.node.watchReport().stopped, context.chain.headHeight <= stop.lastGoodHeight {
            return
        }
        try await requireNoProvenFault()
    }

    private func replaceChain(with dump: AnvilDump) async throws {
        guard dump.height != nil else {
            throw RPCError.server("the dump does not name its latest block. \(AnvilDump.accountsOnlyAdvice)")
        }
        let (genesis, pending): (Genesis, PendingWork?) = (node.chain.genesis, try await pendingWork())
        RequestTimer.suspend()
        defer { RequestTimer.resume() }
        node.log.notice("loading a state of \(dump.accounts.count.counted("account"))")
        let current: AnvilDump = try .init(dumper.whole(bytesMax: AnvilDump.fileBytesMax))
        let fork: ForkSettings? = try forks?.currentOrigin()
        var changes: [Override.Change] = dump.coinbase(besides: genesis.council).map { [.coinbase($0)] } ?? []
        if let seconds = await context.cheatCodes.overrides?.clock().timestampInterval {
            changes.append(.timestampInterval(seconds: seconds))
        }
        let kept: [(hash: Hash32, envelope: Bytes)] = try await node.attachingSidecars(to: pending?.envelopes ?? [])
        try await requireStillValid(kept.map(\.hash), after: dump, over: current)
        try await replacer.replace(
            with: .genesis(fork: fork, state: dump.merged(over: current, above: genesis.origin?.pin)), then: changes
        ) { if let pending { try await requireNoWork(besides: pending) } }
        try await submitAgain(kept)
    }

    /// Of all nodes. A cheat code is confirmed only when every quorum has it, so no absent node has one to add.
    private func pendingWork() async throws -> PendingWork? {
        try await requireNoProvenFault()
        try await eras?.prepareSnapshot()
        guard let own = await context.cheatCodes.overrides?.pendingWork() else { return nil }
        return PendingWork(
            height: own.height, block: own.block, changes: own.changes,
            envelopes: try await node.addingTransactionsOfAbsentNodes(to: own.envelopes))
    }

    /// Refuses a dump that has used the nonce of a pending transaction, or leaves its sender too little for it.
    private func requireStillValid(_ pending: [Hash32], after dump: AnvilDump, over current: AnvilDump) async throws {
        guard !pending.isEmpty else { return }
        let included: Set<Hash32> = try dump.transactionHashes()
        let loaded: [Address: GenesisAccount] = Dictionary(dump.accounts.map { ($0.address, $0) }) { $1 }
        let balances: [Address: UInt256] = Dictionary(current.accounts.map { ($0.address, $0.balance) }) { $1 }
        for hash in pending where !included.contains(hash) {
            guard let sent = await context.node.pendingTransaction(hash), let account = loaded[sent.sender] else {
                continue
            }
            let cost: UInt256 = sent.transaction.costMax ?? .max
            let isOutdated: Bool = account.nonce > sent.transaction.nonce
            // With some settings, a pool keeps a transaction that its sender cannot pay for.
            guard isOutdated || (account.balance < cost && cost <= balances[sent.sender] ?? 0) else { continue }
            throw RPCError.server(
                "nothing was loaded, because the pending transaction \(hash) would be lost: in the dump, "
                    + (isOutdated ? "its nonce is used" : "its sender cannot pay for it")
                    + ". Drop it first, with anvil_dropTransaction or anvil_dropAllTransactions")
        }
    }

    /// Only the new chain's pool knows all reasons to refuse one, such as a lower gas limit.
    private func submitAgain(_ transactions: [(hash: Hash32, envelope: Bytes)]) async throws {
        var dropped: [String] = []
        for (hash, envelope) in transactions {
            do { _ = try await replacer.call(EthAPI.sendRawTransaction(envelope)) } catch {
                guard try await replacer.call(EthAPI.transaction(hash)) == nil else { continue }
                dropped.append("\(hash) (\(error.readableDescription))")
                node.log.warning("the pending transaction \(hash) is dropped: \(error.readableDescription)")
            }
        }
        guard let first = dropped.first else { return }
        let rest: String =
            dropped.count == 1 ? "" : ", and \(dropped.count - 1) more in the log of \(node.settings.name)"
        throw RPCError.server("the state was loaded, but it has dropped the pending transaction \(first)\(rest)")
    }

    /// The next chain would lack the transactions and cheat codes that were accepted while it was being prepared.
    private func requireNoWork(besides known: PendingWork) async throws {
        guard let now = try await pendingWork() else { return }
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
}
