import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Coordination
import JSON
import NodeAPI
import Primitives
import ShardAgents
import Synchronization
import Waiting

// Keeps the index level with the root, and builds it anew after a start or a rollback.
extension ShardRouter {
    /// For a node of the root that has stalled.
    private static let idleInterval: Duration = .seconds(1.5)
    private static let failurePause: Duration = .milliseconds(200)

    /// What a rebuild has so far, and the logs that subscribers were told before it.
    private struct Rebuild {
        var index: RouterIndex
        let era: UInt64
        let earlier: [RouterBlock]
    }

    func followChains() async {
        var rebuild: Rebuild?
        // The router stops with its network, so a node that is behind never means a new chain.
        var cursor: ChainCursor = .init(laggingReadsMax: .max)
        follower.follow([root])
        await follower.run { _ in
            defer { indexChanges.notify() }
            var problem: String?
            do { try await catchUp(&cursor, &rebuild) } catch { problem = error.readableDescription }
            let isNew: Bool = state.withLock { state in
                defer { state.problems.index = problem }
                return state.problems.index != problem
            }
            if isNew, let problem, !Task.isCancelled { log("cannot index the next block: \(problem)") }
            return problem.map { .failed($0, retryAfter: Self.failurePause) }
                ?? StepOutcome(wakingOn: .block, orAfter: Self.idleInterval)
        }
    }

    private func catchUp(_ cursor: inout ChainCursor, _ rebuild: inout Rebuild?) async throws {
        if state.withLock(\.hasIsolatedMessages) == nil {
            let isAmended: Bool = try await root.genesis().rules.hasIsolatedMessages
            state.withLock { $0.hasIsolatedMessages = isAmended }
        }
        let update: ChainUpdate? = try await cursor.poll(root)
        if let update { cursor.advance(by: update) }
        guard let tip = cursor.head, !cursor.isNodeBehind else { return }
        let (era, head): (UInt64, Height) = (cursor.era, tip.height)
        state.withLock { $0.rootHead = head }
        // A new era rolls the shards back even if the root keeps all its blocks.
        if update?.isFromStart == true || era != rebuild?.era ?? state.withLock(\.era) {
            let earlier: [RouterBlock]? = state.withLock { $0.index.take()?.blocks }
            rebuild = Rebuild(index: RouterIndex(rules), era: era, earlier: earlier ?? rebuild?.earlier ?? [])
            try pool.enter(era: era, keepsTransactions: cursor.recovery?.keepsTransactions ?? true)
        }
        while case let known = rebuild.map({ Self.next(of: $0.index) }) ?? peek(Self.next), let known,
            known.height <= head
        {
            // Reads ignore a cancellation, and a long chain takes minutes to index.
            try Task.checkCancellation()
            let (summary, final) = try await read(block: known.height, after: known.heights)
            guard try await root.contains(tip) else { return }
            // Older blocks do not matter to the balancer, and recovering their senders would slow a rebuild down.
            let isRecent: Bool = summary.height + 2 * ShardStatistics.epochBlocks > head
            let hashes: [Hash32] = final.joined().flatMap(\.hashes)
            let senders: [Hash32: Address] = pool.senders(of: hashes)
            func sender(of transaction: Transaction) -> Address? {
                senders[transaction.hash] ?? (isRecent ? try? transaction.recoverSender() : nil)
            }
            if rebuild != nil {
                rebuild?.index.append(summary, final: final, sender: sender)
            } else {
                let block: RouterBlock? = state.withLock { state in
                    state.noteClock(of: summary)
                    state.index?.append(summary, final: final, sender: sender)
                    return state.index?.blocks.last
                }
                if let block { await announce(block) }
            }
            try pool.remove(Array(senders.keys))
        }
        guard let done = rebuild.take() else { return }
        let kept: Int = zip(done.earlier, done.index.blocks).prefix { $0.summary.hash == $1.summary.hash }.count
        let new: [RouterBlock] = done.earlier.isEmpty ? [] : Array(done.index.blocks[kept...])
        feed.retract(done.earlier[kept...])
        state.withLock { ($0.index, $0.era, $0.clockJump.shards) = (done.index, era, []) }
        for block in new { await announce(block) }
        log("indexed \(Height(done.index.blocks.count).counted("block")) of era \(era)")
    }

    /// Whether the shard's ranger has followed the root's latest rollback. Until then its nonces, balances and pool are
    /// those of discarded blocks.
    func hasFollowedRoot(_ number: UInt8) async throws(ChainError) -> Bool {
        let (chain, (era, known)) = (shard(number), state.withLock { ($0.era, $0.followed[number]) })
        if era == 0 || (known?.era == era && known?.ranger == chain.address) { return true }
        guard try await ChainLineage(ancestors: [root], child: chain).followedRootEra() >= era else { return false }
        state.withLock { $0.followed[number] = (chain.address, era) }
        return true
    }

    private static func next(of index: RouterIndex) -> (height: Height, heights: [Height])? {
        (Height(index.blocks.count), index.blocks.last?.heights ?? index.rules.numbers.map { _ in 0 })
    }

    private func announce(_ block: RouterBlock) async {
        // Subscribers to heads miss this one if the root does not respond. They notice the gap, as after a reconnect.
        feed.announce(block, header: feed.wantsHeads ? try? await json(of: block, transactions: nil) : nil)
    }

    private func read(
        block height: Height, after known: [Height]
    ) async throws(ChainError) -> (BlockSummary, [[FinalShardBlock]]) {
        guard let summary = try await root.summary(of: .height(height)) else {
            throw .unavailable(reason: "the root's node does not have block \(height) yet")
        }
        var final: [[FinalShardBlock]] = []
        for (number, last) in zip(rules.numbers, known) {
            var (next, hash) = try await root.finalShardBlock(of: rules.chainID(ofShard: number), at: height)
            var blocks: [FinalShardBlock] = []
            // From the checkpoint down, so that each block is checked against a hash that the root vouches for.
            while next > last {
                let (block, receipts) = try await read(block: next, with: hash, of: number)
                blocks.append(FinalShardBlock(block, receipts: receipts))
                (next, hash) = (next - 1, block.header.parentHash)
            }
            final.append(blocks.reversed())
        }
        return (summary, final)
    }

    private func read(
        block height: Height, with hash: Hash32, of number: UInt8
    ) async throws(ChainError) -> (Block, [Receipt]) {
        let block: Block = try await shard(number).sealedBlock(at: height).block
        var receipts: [Receipt] = []
        if !block.transactions.isEmpty {
            for envelope in try await shard(number).request(DebugAPI.rawReceipts(.height(height))) ?? [] {
                guard let receipt = try? Receipt(envelope: envelope) else { break }
                receipts.append(receipt)
            }
        }
        guard block.hash == hash, Receipt.root(of: receipts) == block.header.receiptsRoot else {
            throw .malformed("block \(height) of shard \(number) is not the one that is final")
        }
        return (block, receipts)
    }
}
